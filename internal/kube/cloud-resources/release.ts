import { KeelsonError } from "../../errors.ts";
import { waitFor } from "../../waiting/wait.ts";
import { KubeApi } from "../api.ts";
import type { KubeClient } from "../client.ts";
import type { Kind } from "../model/kinds.ts";
import type { KubeObject } from "../model/object.ts";
import { lastWarning } from "../unready-pods.ts";
import { type CreationRule, withCreationBlocked } from "./block-creation.ts";

/** One kind of cloud resource that a controller creates for Kubernetes objects. */
export interface CloudResources {
  /** In the plural: `volumes`. */
  readonly noun: string;
  /** Matches the objects for which the controller would create more. */
  readonly creation: CreationRule;
  /** What the user can do if the controller does not finish. */
  readonly fix: string;
  readonly find: (signal: AbortSignal) => Promise<Found>;
}

export interface Found {
  readonly released: readonly ReleasedResource[];
  /** Descriptions of those that must outlive the cluster. */
  readonly kept: readonly string[];
}

/** A cloud resource that is deleted with its cluster. */
export interface ReleasedResource {
  readonly name: string;
  /** The object that the controller reports its errors on. */
  readonly object: KubeObject;
  /** The objects to delete, in order, so that the controller deletes the resource. */
  readonly holders: readonly Holder[];
}

/** An object that keeps a cloud resource in use. */
export interface Holder {
  readonly kind: Kind;
  readonly object: KubeObject;
}

export interface ReleaseOptions {
  readonly signal: AbortSignal;
  readonly onProgress: (line: string) => void;
}

const deadlineMs = 10 * 60_000;
const maxDiagnosed = 5;

/**
 * Deletes the objects that hold cloud resources, and waits until the controller has deleted those.
 *
 * @returns descriptions of the resources that are kept
 * @throws KeelsonError KEELSON_TIMEOUT with what remains, and with the controller's last warnings
 */
export async function releaseAll(
  client: KubeClient,
  resources: CloudResources,
  { signal, onProgress }: ReleaseOptions,
): Promise<readonly string[]> {
  let found = await resources.find(signal);
  if (found.released.length === 0) return found.kept;
  const deleteAndWait = (): Promise<readonly string[]> =>
    waitFor({
      what: `the cloud to delete the cluster's ${resources.noun}`,
      deadlineMs,
      signal,
      onWaiting: onProgress,
      diagnose: (soon) => diagnose(new KubeApi(client, soon), found.released),
      probe: async (until) => {
        found = await resources.find(until);
        await deleteHolders(new KubeApi(client, until), found.released);
        return found.released.length === 0 ? found.kept : undefined;
      },
    }).catch((error: unknown) => {
      if (!KeelsonError.is(error) || error.code !== "KEELSON_TIMEOUT") throw error;
      throw new KeelsonError(error.code, error.message, { fix: resources.fix });
    });
  return withCreationBlocked(client, resources.creation, signal, deleteAndWait);
}

async function deleteHolders(api: KubeApi, resources: readonly ReleasedResource[]): Promise<void> {
  // A pod may hold several volumes.
  const kinds = new Map(
    resources.flatMap(({ holders }) => holders).map(({ kind, object }) => [object, kind]),
  );
  for (const [{ metadata }, kind] of kinds)
    if (metadata.deletionTimestamp === undefined) await api.delete(kind, metadata);
}

async function diagnose(api: KubeApi, released: readonly ReleasedResource[]): Promise<string> {
  const lines = await Promise.all(
    released.slice(0, maxDiagnosed).map(async ({ name, object }) => {
      const warning = await lastWarning(api, { "involvedObject.uid": object.metadata.uid ?? "" });
      return `${name} still exists${warning === undefined ? "" : `: ${warning}`}`;
    }),
  );
  return [
    ...lines,
    ...(released.length > maxDiagnosed ? [`${released.length - maxDiagnosed} more`] : []),
  ].join("; ");
}
