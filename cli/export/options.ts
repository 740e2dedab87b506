import { type Command, InvalidArgumentError, Option } from "commander";
import type { FluxSettings } from "../../delivery/gitops/flux.ts";
import { flag, outputOption, previewOption } from "../shared-options.ts";
import { type StackArguments, stackOptions } from "../stack/options.ts";

interface SharedArguments extends StackArguments {
  readonly output: string;
  /** The path of the output folder in the repository or artifact. @default - found with git, or its root */
  readonly path?: string;
  readonly namespace: string;
  readonly preview: boolean;
}

export interface FluxArguments
  extends SharedArguments, Pick<FluxSettings, "source" | "interval" | "decryptionSecret"> {
  readonly tool: "flux";
}

export interface ArgoCdArguments extends SharedArguments {
  readonly tool: "argocd";
  readonly repo: string;
  readonly revision: string;
  readonly project: string;
  readonly remote: boolean;
}

export type ExportArguments = FluxArguments | ArgoCdArguments;

const objectName = matching(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/u, 'Use only a-z, 0-9, "-" and ".".');

/** Adds `keelson export`. */
export function addExport(parent: Command, run: (args: ExportArguments) => Promise<void>): void {
  const command = parent
    .command("export")
    .description("Write the program's GitOpsWorkloads as one folder per cluster, for Flux or Argo CD");
  sharedOptions(command.command("flux"), "flux-system")
    .description("Write manifests and Kustomizations for Flux")
    .addOption(
      new Option(
        "--source <kind/name>",
        "The GitRepository, OCIRepository or Bucket that has the output folder",
      )
        .default({ kind: "GitRepository", name: "flux-system" }, "GitRepository/flux-system")
        .argParser(source),
    )
    .option(
      "--interval <duration>",
      "How often Flux repairs drift",
      matching(/^([1-9]\d*[smh])+$/u, 'Use a duration such as "30s" or "5m".'),
      "5m",
    )
    .option("--decryption-secret <name>", "The Secret with Flux's private age key", objectName, "sops-age")
    .action((values: Omit<FluxArguments, "tool">) => run({ ...values, tool: "flux" }));
  sharedOptions(command.command("argocd"), "argocd")
    .description("Write manifests and Applications for Argo CD")
    .requiredOption("--repo <url>", "URL of the repository that has the output folder")
    .option("--revision <name>", "The branch or tag that Argo CD follows", "HEAD")
    .option("--project <name>", "The Argo CD project of the Applications", objectName, "default")
    .addOption(flag("--remote", "Argo CD runs elsewhere, and knows each cluster by its name"))
    .action((values: Omit<ArgoCdArguments, "tool">) => run({ ...values, tool: "argocd" }));
}

function sharedOptions(command: Command, namespace: string): Command {
  return stackOptions(command)
    .addOption(outputOption("folder", "Folder that gets one folder per cluster").makeOptionMandatory())
    .option(
      "--path <path>",
      "Path of that folder in the source (default: its path in its git repository; for other sources, the root)",
      matching(/^(?!\/|(.*\/)?\.\.(\/|$))/u, 'Use a relative path without "..".'),
    )
    .option("--namespace <name>", "Namespace of the tool's own objects", objectName, namespace)
    .addOption(previewOption());
}

function source(value: string): FluxSettings["source"] {
  const [, kind, name] = /^(GitRepository|OCIRepository|Bucket)\/(.+)$/u.exec(value) ?? [];
  if (kind !== undefined && name !== undefined) return { kind, name: objectName(name) };
  throw new InvalidArgumentError("Use GitRepository/<name>, OCIRepository/<name> or Bucket/<name>.");
}

function matching(pattern: RegExp, advice: string): (value: string) => string {
  return (value) => {
    if (pattern.test(value)) return value;
    throw new InvalidArgumentError(advice);
  };
}
