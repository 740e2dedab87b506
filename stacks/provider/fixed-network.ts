import { KeelsonError } from "../../errors.ts";
import type { Call } from "./resource.ts";
import { controlPlane } from "./resources/control-plane.ts";

/** The network of a control plane on cloud machines, unless it is the default one. */
export interface FixedNetwork {
  readonly cluster: string;
  readonly cidr: string;
  readonly isExisting: boolean;
  /** The ID of an existing network. A preview may not know it. */
  readonly id?: string;
  readonly isPrivate: boolean;
}

/**
 * Rejects a change for which the cloud would replace or disconnect the machines of a running control plane.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT
 */
export function assertSameNetwork(call: Call, before?: FixedNetwork, after?: FixedNetwork): void {
  const cluster = (before ?? after)?.cluster;
  const isRunning = call
    .recorded(controlPlane)
    .some(({ inputs, outputs }) => inputs.cluster.name === cluster && outputs.kubeconfig !== undefined);
  if (!isRunning) return;
  const reject = (what: string, fix: string): never => {
    const message = `Cannot change ${what} of cluster "${cluster}": its control plane machines hold its data and cannot move`;
    throw new KeelsonError("KEELSON_INVALID_INPUT", message, { fix: `${fix}, or create a new cluster` });
  };
  const wasPrivate = before?.isPrivate === true;
  if (wasPrivate !== (after?.isPrivate === true))
    reject(
      "publicAddresses",
      `Set publicAddresses: ${wasPrivate ? "false" : "true"} on the control plane's machines`,
    );
  const isUnknown = before?.isExisting === true && after?.isExisting === true && after.id === undefined;
  // Only keelson's own networks are changed by their range.
  const [was, wanted] = [before, after].map((each) =>
    each?.isExisting ? each.id : (each?.cidr ?? "10.0.0.0/16"),
  );
  if (was !== wanted && !isUnknown)
    reject("the network", `Restore network.${before?.isExisting ? "id" : "cidr"} to "${was}"`);
}
