import type { OwnerToken } from "../../../clusters/facts.ts";
import type { Identity } from "../../../clusters/identity.ts";

/** Where a simulated host accepts changes, on its node address. The provider reaches it through SSH. */
export const agentPort = 7070;

/** What is on a simulated host's disk. */
export interface HostState {
  owner?: OwnerToken;
  /** Identifies the etcd data. Each initialization creates another value. */
  etcd?: string;
  snapshots: string[];
  installed: string[];
}

export type HostChange =
  | { readonly what: "claim"; readonly owner: OwnerToken }
  | { readonly what: "install"; readonly name: string }
  | { readonly what: "initialize"; readonly ca: Identity["ca"] }
  | { readonly what: "reset" };

/** What every node needs. A control plane host also gets "services". */
export const nodeSoftware = ["containerd", "kubelet"];
