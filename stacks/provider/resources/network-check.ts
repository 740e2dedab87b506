import { anyText, record } from "../../../internal/validation/schema.ts";
import { type Change, changesBetween } from "../core/changes.ts";
import { isRestoreFinished } from "../hosts/diff-rules.ts";
import { clusterAccessOf, clusterOrPlaceholder, type HostRecord, toReachableHosts } from "../hosts/hosts.ts";
import { isOutage } from "../clusters/outages.ts";
import type { Call, Drifting, Resource } from "../core/resource.ts";
import { clusterSchema, hostsSchema, nonEmptyText, resourceInputs } from "../core/schemas.ts";
import { unfinishedKey } from "../core/state.ts";
import { toValue } from "../core/values.ts";
import type { ClusterServicesInputs } from "./cluster-services.ts";

export interface NetworkCheckInputs extends ClusterServicesInputs {
  readonly hosts: HostRecord;
  /** The `joined` output of each host's resource, by the host's name. */
  readonly joined: Readonly<Record<string, string>>;
}

/**
 * Checks that packets flow after a creation, join, upgrade or restore. It is not read before an update, so it costs
 * nothing while its inputs stay the same. A failure leaves it unfinished, so the next update checks again.
 */
export const networkCheck: Resource<NetworkCheckInputs, Drifting> = {
  type: "keelson:index:NetworkCheck",
  outputs: ["pending"],
  secretOutputs: [],
  refreshBeforeUpdate: false,
  diff: {
    ignores: (parts, kind) => !affectsAllHosts(parts, kind) && !isJoin(parts, kind),
    replaces: ([head]) => head === "clusterId",
  },
  inputs: resourceInputs({
    cluster: clusterSchema,
    controlPlane: hostsSchema,
    hosts: hostsSchema,
    joined: record(anyText, anyText),
    clusterId: nonEmptyText,
    kubeconfig: nonEmptyText,
  }),
  id: ({ clusterId = "" }) => clusterId,
  async create(call, inputs) {
    // Without a join, an earlier release has created the cluster, and this run may not have needed its API.
    const isUnchanged = Object.values(inputs.joined).every((time) => time === "");
    return { outputs: await (isUnchanged ? checkIfReachable : check)(call, inputs) };
  },
  update(call, inputs, { inputs: before, outputs }) {
    const changes = changesBetween(toValue(before), toValue(inputs));
    const joins = changes
      .filter(({ parts, kind }) => isJoin(parts, kind))
      .map(({ parts }) => String(parts[1]));
    const isDue = unfinishedKey in outputs || changes.some(({ parts, kind }) => affectsAllHosts(parts, kind));
    if (isDue) return check(call, inputs);
    return (outputs.pending ?? []).length > 0 ? checkIfReachable(call, inputs) : check(call, inputs, joins);
  },
  read: () => Promise.resolve("unchanged"),
  delete: () => Promise.resolve(),
};

/** `extraImages` tells whether MetalLB needs its ports. */
function affectsAllHosts(parts: Change["parts"], kind: Change["kind"]): boolean {
  const [head, next] = parts;
  if (head === "cluster") return ["kubernetes", "network", "extraImages"].includes(String(next));
  return head === "clusterId" || (head === "restored" && !isRestoreFinished(parts, kind));
}

function isJoin([head]: Change["parts"], kind: Change["kind"]): boolean {
  return head === "joined" && kind !== "delete";
}

async function check(
  { backend, operation }: Call,
  { cluster, kubeconfig = "", controlPlane, hosts }: NetworkCheckInputs,
  only?: readonly string[],
): Promise<Drifting> {
  const known = clusterOrPlaceholder(cluster);
  const access = clusterAccessOf(known, kubeconfig, controlPlane);
  const request = { cluster: known, access, hosts: toReachableHosts(hosts), ...(only && { only }) };
  await backend.bootstrap.checkNetwork(operation, request);
  return { pending: [] };
}

/** ClusterServices has already failed the run if the program does not tolerate an outage. */
async function checkIfReachable(call: Call, inputs: NetworkCheckInputs): Promise<Drifting> {
  try {
    return await check(call, inputs);
  } catch (error) {
    if (!isOutage(error)) throw error;
    call.warn(`The network was not checked, so the next update will check it: ${error.message}`);
    return { pending: [{ host: inputs.cluster.name, what: "check the network" }] };
  }
}
