/** The release whose own rendering is in `<version>/rendered.json.br`. */
export const lastRelease = "0.6.0";

/**
 * How today's objects differ from that release's. `at` matches "PROGRAM OWNER KIND NAMESPACE/NAME.PATH added", or
 * "removed" or "changed". A change of a pod template restarts pods, so it must be a correction and needs an upgrade note.
 */
export const renderedChanges: readonly { readonly at: RegExp; readonly reason: string }[] = [];
