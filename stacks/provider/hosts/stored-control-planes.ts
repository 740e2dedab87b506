import type { Cluster } from "../../../clusters/cluster.ts";
import type { Call, Stored } from "../core/resource.ts";
import type { HostRecord } from "./hosts.ts";

/** What a control plane shares of its inputs. */
export interface SharedControlPlane {
  readonly cluster: Cluster;
  readonly hosts: HostRecord;
}

/** The control planes in the state. Each has the name of its cluster. */
export function storedControlPlanes({ stored }: Call): readonly Stored<SharedControlPlane>[] {
  return stored.ofType("keelson:index:ControlPlane");
}

/** A cluster's control plane in the state; undefined if the cluster has never been up. */
export function startedControlPlane(call: Call, cluster: string): Stored<SharedControlPlane> | undefined {
  return storedControlPlanes(call).find(
    ({ name, outputs }) => name === cluster && outputs.kubeconfig !== undefined,
  );
}
