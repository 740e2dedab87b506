import { compareVersions } from "./kubernetes-versions.ts";

/** The versions of the container runtime's components, without leading `v`. */
export interface RuntimeVersions {
  /** A patch of the containerd release that keelson ships, such as `2.3.10`. @default - the patch that keelson ships */
  readonly containerd?: string;
  /** A patch of the runc release that keelson ships, such as `1.4.6`. @default - the patch that keelson ships */
  readonly runc?: string;
}

/** The official releases that hosts get, unless a program asks for a later patch. */
export const shippedRuntime: Required<RuntimeVersions> = { containerd: "2.3.9", runc: "1.4.5" };

/** The versions that hosts download: the shipped ones, unless the cluster's minimum is higher. Pure. */
export function runtimeVersions(minimum: RuntimeVersions | undefined): Required<RuntimeVersions> {
  return { ...shippedRuntime, ...highestVersions([shippedRuntime, minimum]) };
}

/** The highest version of each component that one of these names. Pure. */
export function highestVersions(all: readonly (RuntimeVersions | undefined)[]): RuntimeVersions {
  const named = all.flatMap((each) => Object.entries<string | undefined>({ ...each }));
  const defined = named.filter((entry): entry is [string, string] => entry[1] !== undefined);
  return Object.fromEntries(defined.toSorted(([, one], [, other]) => compareVersions(one, other)));
}
