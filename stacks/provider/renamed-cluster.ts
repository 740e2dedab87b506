import { setTimeout as pause } from "node:timers/promises";
import { openClient } from "../../bootstrap/api/cluster-api.ts";
import { KeelsonError, throwIfAborted } from "../../errors.ts";
import { claimedVolumes, claimOf } from "../../kube/local-volumes.ts";
import { clusterAccessOf, clusterOrPlaceholder } from "./hosts.ts";
import { ownsMachine } from "./machine-owner.ts";
import type { Call, Recorded } from "./resource.ts";
import type { ClusterIdentityInputs, ClusterIdentityOutputs } from "./resources/cluster-identity.ts";
import type { ControlPlaneInputs, ControlPlaneOutputs } from "./resources/control-plane.ts";

type RecordedControlPlane = Recorded<ControlPlaneInputs, ControlPlaneOutputs>;

/** How long to wait for a cluster that the program declares only after an `await`. */
const defaultGraceMs = 10_000;
const maxListedClaims = 5;

/**
 * Rejects a new cluster if the same run deletes a hosted cluster, or the machines of a cluster that has volumes, because
 * that is how Pulumi carries out a rename. Removing a cluster in a run that adds none counts as consent.
 *
 * @throws KeelsonError KEELSON_REMOVAL_REFUSED
 */
export async function assertNotRenamedCluster(
  call: Call,
  name: string,
  graceMs = defaultGraceMs,
): Promise<void> {
  const identities = call.recorded<ClusterIdentityInputs, ClusterIdentityOutputs>({
    type: "keelson:index:ClusterIdentity",
  });
  for (const controlPlane of call.recorded<ControlPlaneInputs, ControlPlaneOutputs>({
    type: "keelson:index:ControlPlane",
  })) {
    // Unlike the control plane, the identity has no dependencies, so it is declared as soon as its cluster is.
    const identity = identities.find(({ outputs }) => outputs.clusterId === controlPlane.inputs.clusterId);
    if (identity === undefined || identity.isDeclared()) continue;
    const loss = await describeLoss(call, controlPlane);
    if (loss === undefined || (await becomesDeclared(identity, graceMs, call.operation.signal))) continue;
    const former = controlPlane.inputs.cluster.name;
    throw new KeelsonError(
      "KEELSON_REMOVAL_REFUSED",
      `Cannot create cluster "${name}": the same run would delete cluster "${former}" with ${loss}`,
      {
        fix: `A cluster cannot be renamed or moved: restore the name "${former}" and its parent. To replace it, declare both clusters, move the data, and remove "${former}" in a later run`,
      },
    );
  }
}

/** What deleting a cluster destroys. Undefined if its hosts stay, or it has no volumes. */
async function describeLoss(call: Call, controlPlane: RecordedControlPlane): Promise<string | undefined> {
  const { cluster, hosts, ahead } = controlPlane.inputs;
  if (cluster.hosted)
    return `all of its objects, which are in namespace "${cluster.hosted.namespace}" of cluster "${cluster.hosted.on}"`;
  if (!Object.values({ ...hosts, ...ahead }).some(ownsMachine)) return undefined;
  const volumes = await describeVolumes(call, controlPlane);
  return volumes && `its machines and ${volumes}`;
}

/** Undefined if the cluster has no volumes. */
async function describeVolumes(
  { operation }: Call,
  { inputs, outputs }: RecordedControlPlane,
): Promise<string | undefined> {
  if (outputs.kubeconfig === undefined) return undefined;
  const client = await openClient(
    operation,
    clusterAccessOf(clusterOrPlaceholder(inputs.cluster), outputs.kubeconfig, inputs.hosts),
  );
  try {
    const claims = (await claimedVolumes(client, operation.signal)).map(claimOf);
    if (claims.length === 0) return undefined;
    return `the volumes of ${claims.slice(0, maxListedClaims).join(", ")}${claims.length > maxListedClaims ? ", …" : ""}`;
  } catch (error) {
    if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED") throw error;
    return "any volumes, which cannot be listed because its API server is unreachable";
  } finally {
    client.close();
  }
}

async function becomesDeclared(
  { isDeclared }: Pick<RecordedControlPlane, "isDeclared">,
  graceMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  for (const end = performance.now() + graceMs; !isDeclared() && performance.now() < end;) {
    throwIfAborted(signal, "wait for the program to declare its clusters");
    await pause(100);
  }
  return isDeclared();
}
