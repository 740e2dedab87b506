// The CLI and the provider import this file, so it must not import Pulumi's SDK.

/** The parts of `urn:pulumi:<stack>::<project>::<parent type>$<type>::<name>`. */
export interface Urn {
  readonly urn: string;
  readonly stack: string;
  readonly project: string;
  /** The URN up to the resource's own type: the same for all children of a component. */
  readonly scope: string;
  readonly type: string;
  readonly name: string;
}

/** Splits a URN. Missing parts are empty. */
export function parseUrn(urn: string): Urn {
  const [start = "", project = "", chain = "", ...name] = urn.split("::");
  const typeAt = chain.lastIndexOf("$") + 1;
  return {
    urn,
    stack: start.slice("urn:pulumi:".length),
    project,
    scope: `${start}::${project}::${chain.slice(0, typeAt)}`,
    type: chain.slice(typeAt),
    name: name.join("::"),
  };
}

/** The scope of the children of a component. */
export function scopeBelow(urn: string): string {
  const { scope, type } = parseUrn(urn);
  return `${scope}${type}$`;
}
