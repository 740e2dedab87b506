import { parseDocument } from "yaml";
import type { templates } from "./options.ts";
import { type File, read } from "./template.ts";

const paths = { github: ".github/workflows/clusters.yml", gitlab: ".gitlab-ci.yml" } as const;

/** The files of a pipeline. Its template has the jobs of all projects; those that this one does not need are left out. */
export function pipelineFiles(ci: keyof typeof paths, template: keyof typeof templates): readonly File[] {
  if (template === "constructs") return [[paths[ci], read(`${ci}.constructs.yml`)]];
  const isFleet = template === "fleet";
  const pipeline = parseDocument(read(`${ci}.yml`));
  for (const job of isFleet ? ["up"] : ["release", "approve"])
    pipeline.deleteIn(ci === "github" ? ["jobs", job] : [job]);
  const scripts = ["preview.sh", ...(isFleet ? ["release.sh"] : [])];
  return [
    [paths[ci], pipeline.toString({ lineWidth: 0 })],
    ...scripts.map((name): File => [`ci/${name}`, read(name)]),
  ];
}
