import type { KubeObject, ReleaseStore } from "../../delivery/index.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { readAccess, type RecordedAccess } from "../../fleet/store/stack-records.ts";
import { unpackAccess } from "./app-location.ts";
import { type PackedObjects, unpackManifests } from "./manifests.ts";

/** The inputs of an AppliedSet that lead to its cluster and its objects. Without `manifests`, those are in the release store. */
export interface SetSources extends Partial<PackedObjects> {
  /** The cluster's name, for messages. */
  readonly cluster: string;
  /** The cluster's permanent ID in the program. Unknown in the preview of a new cluster. */
  readonly clusterId?: string;
  /** The cluster's credentials, from `packAccess`. A secret. Older keelson versions kept them in the release store. */
  readonly access?: string;
  /** The digest of the desired release. Unknown in a preview if any of its values is unknown. */
  readonly release?: string;
  /** The URL of the release store, for an app with a lock file. It contains no secrets. */
  readonly store?: string;
  /** The project and stack, such as `shop/prod`. The first keelson version did not record it. */
  readonly stack?: string;
}

/** Opens the release store with this URL. */
export type OpenStore = (reference: string) => Promise<Pick<ReleaseStore, "get" | "readRecord">>;

/** The objects of a set's desired release. */
export async function objectsOfSet(set: SetSources, open: OpenStore): Promise<readonly KubeObject[]> {
  const { store = "", release = "" } = set;
  return objectsInState(set) ?? (await open(store)).get(release);
}

/** The objects among a set's inputs. Undefined if they are in the release store. */
export function objectsInState({
  manifests,
  secretValues,
}: Partial<PackedObjects>): KubeObject[] | undefined {
  return manifests === undefined ? undefined : unpackManifests({ manifests, secretValues });
}

/**
 * The credentials of a set's cluster.
 *
 * @throws KeelsonError KEELSON_RELEASE_MISSING if an older keelson version left them on another computer
 */
export async function accessOfSet(set: SetSources, open: OpenStore): Promise<RecordedAccess> {
  const { access, cluster, store = "" } = set;
  const found = access === undefined ? await readAccess(await open(store), set) : unpackAccess(access);
  if (found !== undefined) return found;
  throw new KeelsonError(
    "KEELSON_RELEASE_MISSING",
    `Cannot connect to cluster "${cluster}": the kubeconfig that an older keelson version saved is missing from the release store "${store}"`,
    {
      fix: "Run `pulumi up` once with the Workload in the program, which saves the kubeconfig in the stack's state",
    },
  );
}
