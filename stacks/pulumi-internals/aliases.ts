import type * as pulumi from "@pulumi/pulumi";

interface ResourceInternals {
  readonly __aliases?: readonly unknown[];
  readonly __parentResource?: pulumi.Resource;
}

/** Whether a constructed resource or one of its ancestors has an alias, so that the state may have it under another URN. */
export function hasAliases(resource: pulumi.Resource | undefined): boolean {
  if (resource === undefined) return false;
  const { __aliases: aliases = [], __parentResource: parent } = resource as ResourceInternals;
  return aliases.length > 0 || hasAliases(parent);
}
