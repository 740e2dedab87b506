import { posix } from "node:path";
import { argoCdFiles } from "../../delivery/gitops/argocd.ts";
import type { ExportedApp } from "../../delivery/gitops/exported-app.ts";
import { fluxFiles } from "../../delivery/gitops/flux.ts";
import type { ExportFile } from "../../delivery/gitops/layout.ts";
import { prepareCluster } from "../../delivery/gitops/prepare.ts";
import { compareStrings } from "../../internal/validation/stable-json.ts";
import type { ExportArguments } from "./options.ts";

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
