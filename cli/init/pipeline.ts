import { parseDocument } from "yaml";
import { documentText } from "../../internal/validation/yaml-text.ts";
import { hasBackups, type PackageManager, type templates } from "./options.ts";
import { lockFiles } from "./package-manager.ts";
import { type ProjectFile, readTemplate } from "./template.ts";

const paths = { github: ".github/workflows/clusters.yml", gitlab: ".gitlab-ci.yml" } as const;

/**
 * The files of a CI pipeline. The template has the jobs of every kind of project, and the unneeded ones are removed.
 */
export function pipelineFiles(
  ci: keyof typeof paths,
  template: keyof typeof templates,
  packageManager: PackageManager,
): readonly ProjectFile[] {
  if (template === "constructs") return [[paths[ci], readPipeline(`${ci}.constructs.yml`, packageManager)]];
  const isFleet = template === "fleet";
  const text = readPipeline(`${ci}.yml`, packageManager);
  // Only a project with a lock file uses a release store.
  const pipeline = parseDocument(isFleet ? text : text.replaceAll(/^.*KEELSON_STORE.*\n/gm, ""));
  for (const job of [
    ...(isFleet ? ["up"] : ["release", "approve"]),
    ...(hasBackups(template) ? [] : ["backups"]),
  ])
    pipeline.deleteIn(ci === "github" ? ["jobs", job] : [job]);
  const scripts = ["preview.sh", ...(isFleet ? ["release.sh"] : [])];
  return [
    [paths[ci], documentText(pipeline, { lineWidth: 0 })],
    ...scripts.map((name): ProjectFile => [`ci/${name}`, readTemplate(name)]),
  ];
}

/** Only the installation depends on the package manager, because npm runs the scripts of any project. */
function readPipeline(name: string, packageManager: PackageManager): string {
  if (packageManager === "npm") return readTemplate(name);
  return readTemplate(name)
    .replaceAll("npm ci", `corepack enable && ${packageManager} install --frozen-lockfile`)
    .replaceAll(", cache: npm", "")
    .replaceAll(lockFiles.npm, lockFiles[packageManager]);
}
