import { KeelsonError } from "../../../internal/errors.ts";
import type { ReleaseStore, SetHealth, TargetCluster } from "../../../delivery/index.ts";
import { readOffer } from "../../../fleet/store/app-offer.ts";
import { recordKind } from "../../../fleet/store/stack-records.ts";
import type { AppliedSetInputs, PriorSet, SetServices } from "./set-properties.ts";
import { readServices } from "./set-services.ts";

/** What the check reads from. */
export interface ClusterView {
  readonly target: TargetCluster;
  readonly openStore: () => Promise<Pick<ReleaseStore, "readRecord" | "listRecords">>;
  readonly readHealth: () => Promise<SetHealth>;
}

/**
 * Makes sure that a set of an older keelson version is deleted from its own stack's cluster. Its state has no cluster
 * identity, and its kubeconfig is in the release store, where a preview or another stack may have replaced it. The
 * cluster must therefore match what the state recorded.
 *
 * @throws KeelsonError KEELSON_RELEASE_MISSING if it is another cluster, or if that cannot be ruled out
 */
export async function requireOwnCluster({ inputs, outputs }: PriorSet, view: ClusterView): Promise<void> {
  const isSame = await hasSameServices(view.target, inputs, outputs.services ?? {});
  if (isSame === true) return;
  // Only the first keelson version shared one kubeconfig between stacks.
  if (isSame === undefined && inputs.stack !== undefined) return;
  const { release, objects } = await view.readHealth();
  if (objects.length === 0) return;
  const isOther = isSame === false || (outputs.version !== undefined && outputs.version !== release);
  if (!isOther && !(await hasNeighbour(inputs, view))) return;
  const { cluster, inventory } = inputs;
  const set = `${inventory.namespace}/${inventory.name}`;
  const state = isOther
    ? "the kubeconfig in the release store points to a cluster with the same name but different contents"
    : "another stack has the same app on a cluster with the same name, and the kubeconfig in the release store may belong to that stack";
  throw new KeelsonError(
    "KEELSON_RELEASE_MISSING",
    `Cannot remove app "${set}" from cluster "${cluster}": ${state}`,
    {
      fix: "Run `pulumi up` for this stack once with the cluster in its program, which stores the stack's own kubeconfig",
    },
  );
}

/** Whether the Services have the cluster IPs that the state recorded; undefined if there is nothing to compare. */
export async function hasSameServices(
  { client }: TargetCluster,
  { inventory }: Pick<AppliedSetInputs, "inventory">,
  known: SetServices,
): Promise<boolean | undefined> {
  const services = Object.keys(known).map((name) => ({
    apiVersion: "v1",
    kind: "Service",
    metadata: { name },
  }));
  const live = await readServices(client, services, inventory.namespace);
  const compared = Object.entries(known).flatMap(([name, { clusterIp }]) => {
    const found = live[name]?.clusterIp;
    return clusterIp === undefined || found === undefined ? [] : [clusterIp === found];
  });
  return compared.length === 0 ? undefined : compared.includes(true);
}

/** Whether a stack with records of its own has the same set on a cluster of the same name. */
async function hasNeighbour(
  { clusterId, inventory }: AppliedSetInputs,
  { openStore }: ClusterView,
): Promise<boolean> {
  const store = await openStore();
  const names = (await store.listRecords("stacks/")).filter((name) => recordKind(name) === "apps");
  const offers = await Promise.all(names.map(async (name) => readOffer(await store.readRecord(name))));
  return offers
    .flatMap(({ clusters }) => Object.values(clusters))
    .some(
      (offer) =>
        offer.clusterId === clusterId &&
        offer.inventory.name === inventory.name &&
        offer.inventory.namespace === inventory.namespace,
    );
}
