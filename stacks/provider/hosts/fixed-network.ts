import { KeelsonError } from "../../../internal/errors.ts";
import type { Call } from "../core/resource.ts";
import { startedControlPlane } from "./stored-control-planes.ts";

/** The network of a control plane on cloud machines, unless it is the default one. */
export interface FixedNetwork {
  readonly cluster: string;
  readonly cidr: string;
  readonly isExisting: boolean;
  /** The ID of an existing network. A preview may not know it. */
  readonly id?: string;
  /** The existing subnets by zone, and under `any` the one for all other zones. */
  readonly subnets?: Readonly<Record<string, string>>;
  readonly isPrivate: boolean;
}

/**
 * Rejects a change for which the cloud would replace or disconnect the machines of a running control plane.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT
 */
export function assertSameNetwork(call: Call, before?: FixedNetwork, after?: FixedNetwork): void {
  const { cluster = "" } = before ?? after ?? {};
  const usual = { cluster, cidr: "10.0.0.0/16", isExisting: false, isPrivate: false };
  const change = firstChange(before ?? usual, after ?? usual);
  if (change === undefined || startedControlPlane(call, cluster) === undefined) return;
  const [what, fix] = change;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot change ${what} of cluster "${cluster}": its control plane machines hold its data and cannot move`,
    { fix: `${fix}, or create a new cluster` },
  );
}

function firstChange(
  before: FixedNetwork,
  after: FixedNetwork,
): readonly [what: string, fix: string] | undefined {
  const { isPrivate, isExisting, id = "", cidr, subnets = {} } = before;
  if (isPrivate !== after.isPrivate)
    return ["publicAddresses", `Set publicAddresses: ${String(!isPrivate)} on the control plane's machines`];
  if (!isExisting) {
    const isSame = !after.isExisting && after.cidr === cidr;
    return isSame ? undefined : ["the network", `Restore network.cidr to "${cidr}", without network.id`];
  }
  // A preview may not know the new values.
  const differs = (was: string, wanted = was): boolean => was !== wanted;
  if (!after.isExisting || differs(id, after.id)) return ["the network", `Restore network.id to "${id}"`];
  const moved = Object.entries(subnets).find(([zone, subnet]) => differs(subnet, after.subnets?.[zone]));
  return (
    moved && ["the control plane's subnet", `Restore "${moved[1]}", and give the pools subnets of their own`]
  );
}
