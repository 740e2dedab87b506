import { existsSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import type { ExportedApp, ProgramExport } from "../../delivery/gitops/exported-app.ts";
import { KeelsonError, ProblemsError, throwIfAborted } from "../../internal/errors.ts";
import { valueAt } from "../../internal/kube/model/fields.ts";
import { isJob, ttlField } from "../../internal/kube/model/job.ts";
import { nameOf } from "../../internal/kube/model/object.ts";
import { configSecrets } from "../bundle/config-secrets.ts";
import { type ExportRun, programExport, type Project } from "../bundle/run-program.ts";
import { fileText } from "./file-text.ts";
import type { ExportArguments } from "./options.ts";
import { type FileChange, OutputFolder } from "./output-folder.ts";
import { rejectPlainSecrets } from "./plain-secrets.ts";
import { renderExport } from "./render.ts";
import { Sops } from "./sops.ts";

/** What an export has done, or would do. */
export interface ExportResult {
  readonly changes: readonly FileChange[];
  readonly warnings: readonly string[];
}

/** Runs a stack's program, and brings the output folder up to date. Nothing is written before all files are complete. */
export async function exportStack(
  args: ExportArguments,
  project: Project,
  run: ExportRun,
): Promise<ExportResult> {
  const root = resolve(args.output);
  const base = args.path ?? pathInSource(root, args);
  if (args.tool === "argocd") rejectCredentials(args.repo);
  const stack = `${project.name}/${run.stack}`;
  const name = stack
    .toLowerCase()
    .split(/[^a-z0-9]+/u)
    .filter(Boolean)
    .join("-");
  const folder = new OutputFolder(root, stack, name);
  const report = await programExport(project, run);
  requireComplete(report, stack);
  const files = renderExport(report.apps, args, { name, base });
  const matches = rejectPlainSecrets(files, args.tool, configSecrets(run.config, run.configListing));
  const sops = new Sops(folder.earlier, run.signal);
  const texts = new Map<string, string>();
  for (const { path, content, sops: keys } of files)
    texts.set(path, keys === undefined ? fileText(content) : await sops.encrypt(content, keys, path));
  const changes = folder.plan(texts);
  throwIfAborted(run.signal, "export the program");
  if (!args.preview) folder.write(texts, changes);
  const warnings = new Set([...report.warnings, ...report.apps.flatMap(expiryWarnings), ...matches]);
  return { changes, warnings: [...warnings] };
}

function requireComplete({ apps, unknown }: ProgramExport, stack: string): void {
  const fix =
    "Run `pulumi up` first if it is the output of a new resource. The outputs of clusters and Workloads, and the results of provider functions, must be passed as configuration";
  const problems = unknown.map(
    (where) => ({ code: "KEELSON_INVALID_INPUT", where, message: "the value is not known", fix }) as const,
  );
  if (problems.length > 0) throw new ProblemsError(`export stack "${stack}"`, problems);
  const places = apps.map(({ cluster, workload }) => `${cluster}/${workload}`).sort();
  const repeated = places.find((place, index) => place === places[index + 1]);
  if (apps.length > 0 && repeated === undefined) return;
  const [cause, advice] =
    repeated === undefined
      ? [
          "it has no GitOpsWorkload",
          "Declare the apps for Flux or Argo CD with GitOpsWorkload. A Workload is deployed by `pulumi up`",
        ]
      : [`it declares "${repeated}" twice`, "Give each GitOpsWorkload of a cluster its own name"];
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot export stack "${stack}": ${cause}`, {
    fix: advice,
  });
}

function pathInSource(root: string, args: ExportArguments): string {
  if (args.tool === "flux" && args.source.kind !== "GitRepository") return ".";
  for (let folder = root; ; folder = dirname(folder)) {
    if (existsSync(join(folder, ".git"))) return relative(folder, root).replaceAll(sep, "/");
    if (folder === dirname(folder)) break;
  }
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot export to "${root}": it is not in a git repository`,
    {
      fix: "Choose an --output in the repository that the cluster pulls, or pass the path that it will have there with --path",
    },
  );
}

function rejectCredentials(repo: string): void {
  if (!/^https?:\/\/[^/]*@|^\w+:\/\/[^/@]*:[^/]*@/u.test(repo)) return;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    "Cannot export for Argo CD: the URL in --repo has credentials",
    {
      fix: "Remove them from the URL, and give them to Argo CD with `argocd repo add`",
    },
  );
}

function expiryWarnings({ objects }: ExportedApp): readonly string[] {
  return objects
    .filter((object) => isJob(object) && valueAt(object, ttlField) !== undefined)
    .map(
      (job) =>
        `${nameOf(job)} is exported without its expiry, because it would run again whenever it has expired`,
    );
}
