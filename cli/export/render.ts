import { posix } from "node:path";
import { argoCdFiles } from "../../delivery/gitops/argocd.ts";
import type { ExportedApp } from "../../delivery/gitops/exported-app.ts";
import { fluxFiles } from "../../delivery/gitops/flux.ts";
import type { ExportFile } from "../../delivery/gitops/layout.ts";
import { hasSecretData, prepareCluster } from "../../delivery/gitops/prepare.ts";
import { type Problem, ProblemsError } from "../../internal/errors.ts";
import { nameOf } from "../../internal/kube/model/object.ts";
import { compareStrings } from "../../internal/validation/stable-json.ts";
import type { ExportArguments } from "./options.ts";

/** Shorter secrets also appear by chance, as "postgres" does. */
const shortestSecret = 12;

/**
 * The files of all clusters, with their paths in the output folder. `name` is that of the stack's folder within each
 * cluster's, and `base` is the path of the output folder in the source.
 */
export function renderExport(
  apps: readonly ExportedApp[],
  args: ExportArguments,
  { name, base }: { readonly name: string; readonly base: string },
): readonly ExportFile[] {
  const sorted = apps.toSorted(
    (a, b) => compareStrings(a.cluster, b.cluster) || compareStrings(a.workload, b.workload),
  );
  return [...Map.groupBy(sorted, ({ cluster }) => cluster)].flatMap(([cluster, own]) => {
    const [prepared, place] = [prepareCluster(own), { name, path: posix.join(base, cluster, name) }];
    const files =
      args.tool === "flux"
        ? fluxFiles(prepared, { ...args, ...place })
        : argoCdFiles(prepared, { ...args, ...place, remote: args.remote ? cluster : undefined });
    return files.map((file) => ({ ...file, path: `${cluster}/${name}/${file.path}` }));
  });
}

/**
 * Refuses files that would show a secret: a Secret that is not encrypted, or one of the stack's secret values elsewhere.
 *
 * @throws ProblemsError
 */
export function rejectPlainSecrets(
  files: readonly ExportFile[],
  tool: ExportArguments["tool"],
  secrets: ReadonlyMap<string, string>,
): void {
  const problems = files.flatMap(({ path, content, sops }): readonly Problem[] => {
    const object = content as Parameters<typeof nameOf>[0];
    const problem = { code: "KEELSON_NOT_SUPPORTED", where: path } as const;
    if (sops === undefined && hasSecretData(object))
      return [
        { ...problem, message: `${nameOf(object)} would be written in plain text`, fix: secretFixes[tool] },
      ];
    const shown = JSON.stringify(sops === undefined ? object : object.metadata);
    return [...secrets]
      .filter(
        ([, value]) => value.length >= shortestSecret && shown.includes(JSON.stringify(value).slice(1, -1)),
      )
      .map(([key]) => ({
        ...problem,
        message: `it would show the secret configuration value "${key}" in plain text`,
        fix: "Put the value into a Secret, with lateSecret(config.requireSecret(…))",
      }));
  });
  if (problems.length > 0) throw new ProblemsError("export the program", problems);
}

const external =
  "keep the values in an external store with StoredSecret, or refer to an existing Secret with SecretRef";
const secretFixes = {
  flux: `Set the GitOpsWorkload's sops property, ${external}`,
  argocd: `Argo CD cannot decrypt SOPS files, so ${external}`,
};
