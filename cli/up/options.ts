import type { Command } from "commander";
import { jsonOption, repeatable, retryReleaseOption, yesOption } from "../shared-options.ts";
import { type StackArguments, stackOptions } from "../stack/options.ts";

export interface UpArguments extends StackArguments {
  /** Whether to skip the preview and the confirmation. */
  readonly yes: boolean;
  readonly json: boolean;
  /** Files and folders whose changes start another update. @default [] */
  readonly watch?: readonly string[];
  /** The apps to update. @default - the whole stack */
  readonly only?: readonly string[];
  /** The apps whose rejected releases are delivered again. @default [] */
  readonly retryRelease?: readonly string[];
  readonly pulumiOptions: readonly string[];
}

export function addUp(parent: Command, run: (args: UpArguments) => Promise<void>): void {
  stackOptions(parent.command("up"))
    .description("Run pulumi up and show the progress of each host")
    .argument("[options...]", "Options after -- are passed to pulumi")
    .addOption(yesOption("Skip the preview and the confirmation"))
    .addOption(
      repeatable(
        "--watch <path>",
        "Update again, without confirmation, whenever this file or folder changes",
      ),
    )
    .addOption(
      repeatable(
        "--only <app>",
        "Render and update only this app, with the resources from which its values come",
        "the whole stack",
      ),
    )
    .addOption(retryReleaseOption())
    .addOption(jsonOption("Print one JSON event per line"))
    .action((pulumiOptions: readonly string[], values: UpArguments) => run({ ...values, pulumiOptions }));
}
