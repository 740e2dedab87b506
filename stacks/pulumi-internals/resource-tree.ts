import * as pulumi from "@pulumi/pulumi";
import { parseUrn } from "./urn.ts";

interface ResourceInternals {
  readonly __pulumiType?: string;
  readonly __name?: string;
  readonly __parentResource?: pulumi.Resource;
  readonly __childResources?: ReadonlySet<pulumi.Resource>;
}

interface OutputInternals {
  readonly allResources?: () => Promise<ReadonlySet<pulumi.Resource>>;
}

/** The resources that the program has declared so far below one, or below the stack. */
export function descendantsOf(
  resource: pulumi.Resource | undefined = pulumi.runtime.getStackResource(),
): readonly pulumi.Resource[] {
  const children = [...((resource as ResourceInternals | undefined)?.__childResources ?? [])];
  return children.flatMap((child) => [child, ...descendantsOf(child)]);
}

/** What its URN would tell only once it is registered. */
export function typeAndNameOf(resource: pulumi.Resource): readonly [string, string] {
  const { __pulumiType: type = "", __name: name = "" } = resource as unknown as ResourceInternals;
  return [type, name];
}

export function parentOf(resource: pulumi.Resource): pulumi.Resource | undefined {
  return (resource as ResourceInternals).__parentResource;
}

/** Whether a resource with this parent has the same types above it as a URN. */
export function isBelow(urn: string, parent: pulumi.Resource | undefined): boolean {
  return parseUrn(urn).scope.endsWith(`::${typesDownTo(parent)}`);
}

/** The resources from whose outputs a value is made. */
export async function resourcesBehind(output: pulumi.Output<unknown>): Promise<readonly pulumi.Resource[]> {
  return [...((await (output as OutputInternals).allResources?.()) ?? [])];
}

function typesDownTo(resource: pulumi.Resource | undefined): string {
  if (resource === undefined) return "";
  const [type] = typeAndNameOf(resource);
  return type === "pulumi:pulumi:Stack" ? "" : `${typesDownTo(parentOf(resource))}${type}$`;
}
