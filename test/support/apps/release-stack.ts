import { rm } from "node:fs/promises";
import { join } from "node:path";
import { type CommandResult, pulumiStack } from "../engine/pulumi-cli.ts";
import { succeed } from "../harness/command.ts";

/** Each engine deploys the app to the namespace of its name. */
export const engines = ["objects", "set"] as const;
/** Relative to the repository. */
export const releasesProgram = "test/e2e/programs/releases";

/** A stack that deploys one module of `releasesProgram` with both engines, for the suite that creates this object. */
export class ReleaseStack<Release> {
  readonly #module: string;
  readonly #kubeconfigPath: () => string;

  constructor(module: string, kubeconfigPath: () => string) {
    this.#module = module;
    this.#kubeconfigPath = kubeconfigPath;
    const forget = (): Promise<void> =>
      rm(join(import.meta.dirname, "../../..", releasesProgram, `Pulumi.${module}.yaml`), { force: true });
    before(async () => {
      await forget();
      succeed(await pulumiStack("releases", module)(["stack", "init"]));
    });
    after(async () => {
      await pulumiStack("releases", module)(["stack", "rm", "--yes", "--force"]);
      await forget();
    });
  }

  /** What the program needs for a release. */
  env(release: Release): Readonly<Record<string, string>> {
    return {
      TEST_KUBECONFIG: this.#kubeconfigPath(),
      TEST_RELEASE: JSON.stringify({ module: this.#module, release }),
    };
  }

  run(release: Release, ...args: readonly string[]): Promise<CommandResult> {
    return pulumiStack("releases", this.#module)(args, { env: this.env(release) });
  }

  up(release: Release, ...flags: readonly string[]): Promise<CommandResult> {
    return this.run(release, "up", "--yes", ...flags);
  }
}
