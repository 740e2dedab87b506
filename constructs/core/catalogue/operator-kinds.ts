import { type Part, podPartsOf } from "../../values/manifest-fields.ts";
import type { Catalogue } from "./catalogue.ts";
import type { Type } from "./type.ts";

/**
 * What is known about a custom resource without its CRD: the schema of its pod templates. Undefined if it has none.
 */
export function podTemplatesType(json: Part, catalogue: Catalogue): Type | undefined {
  const template = catalogue.find("v1", "PodTemplate")?.type.fields().get("template")?.type;
  const paths = podPartsOf(json).map(({ path }) => path.split(".").slice(0, -1));
  return template === undefined || paths.length === 0 ? undefined : containing(paths, template);
}

function containing(paths: readonly (readonly string[])[], leaf: Type): Type {
  if (paths.some((path) => path.length === 0)) return leaf;
  const fields = [...Map.groupBy(paths, ([head = ""]) => head)].map(([name, below]) => {
    const type = containing(
      below.map((path) => path.slice(1)),
      leaf,
    );
    return [name, { required: false, type }] as const;
  });
  return { kind: "object", fields: () => new Map(fields), isOpen: true };
}
