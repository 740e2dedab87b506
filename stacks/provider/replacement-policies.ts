import type { AnyResource, Call, Stored } from "./core/resource.ts";
import type { AdminAccessInputs } from "./resources/admin-access.ts";
import type { CloudCleanupInputs } from "./resources/cloud-cleanup.ts";
import type { DeletionGuardInputs } from "./resources/deletion-guard.ts";
import type { WorkerNodeInputs } from "./resources/worker-node.ts";
import { startedControlPlane } from "./hosts/stored-control-planes.ts";

/** The old or the new copy of a resource. */
export interface Copy {
  readonly urn: string;
  readonly resource: AnyResource;
  readonly inputs: unknown;
}

/** Names what deleting a copy would destroy. Two copies with the same subject stand for the same thing. */
type Subject = (copy: Copy) => string;

/** What happens when Pulumi replaces a resource. `subject` is null if deleting the resource destroys nothing. */
export type ReplacementPolicy =
  /** The new copy is applied over what exists, and the old copy only leaves the state. */
  | { readonly onReplace: "reapply"; readonly subject: Subject | null }
  /** The old copy is really deleted, under the resource's own guards, but only before the new one is created. */
  | { readonly onReplace: "recreate"; readonly subject: Subject }
  | {
      readonly onReplace: "refuse";
      readonly subject: Subject | null;
      /** Whether there is anything to lose yet. If not, the resource is reapplied. @default - there always is */
      readonly holds?: (old: Stored<unknown>, call: Call) => boolean;
      readonly loss: string;
      /** What to do instead. */
      readonly instead: string;
    };

/** The subject of a resource whose ID names what it stands for. */
export function subjectWithId(type: string, id: string): string {
  return `${type} ${id}`;
}

const byId: Subject = ({ resource, inputs }) => subjectWithId(resource.type, resource.id(inputs));
/** For an ID that is not unique in a stack. */
const byUrnAndId: Subject = (copy) => `${copy.urn} ${byId(copy)}`;

const harmless: ReplacementPolicy = { onReplace: "reapply", subject: null };
const cleanup: ReplacementPolicy = {
  onReplace: "reapply",
  subject: (copy) => `${byId(copy)} ${(copy.inputs as CloudCleanupInputs).clusterId ?? ""}`,
};
const repairOrRecreate =
  "A plain `pulumi up` repairs the cluster. To start again with an empty one, remove it from the program in one run and add it in the next";

/** Every resource type has an entry. One that is not only reapplied also needs one in stack-facts.ts. */
export const replacementPolicies: Readonly<Record<string, ReplacementPolicy>> = {
  "keelson:index:ClusterIdentity": {
    onReplace: "refuse",
    subject: null,
    loss: "the cluster's CAs and keys, and with them the cluster and its snapshots",
    instead: "To rotate the keys, increment the cluster's keyGeneration",
  },
  "keelson:index:ClusterHosts": {
    onReplace: "refuse",
    subject: byId,
    holds: ({ name }, call) => startedControlPlane(call, name) !== undefined,
    loss: "etcd's data and snapshots, because deleting this resource resets every host",
    instead: repairOrRecreate,
  },
  "keelson:index:ControlPlane": {
    onReplace: "refuse",
    subject: null,
    holds: ({ outputs }) => outputs.kubeconfig !== undefined,
    loss: "the record that the cluster exists, which keeps its hosts from starting with an empty etcd",
    instead: repairOrRecreate,
  },
  "keelson:index:HostedEndpoint": {
    onReplace: "refuse",
    subject: byId,
    holds: ({ outputs }) => outputs.ip !== undefined,
    loss: "the namespace of the hosted control plane, with etcd's volumes",
    instead: repairOrRecreate,
  },
  "keelson:index:LocalMachine": {
    onReplace: "refuse",
    subject: byId,
    holds: ({ outputs }) => outputs.address !== undefined,
    loss: "the machine's disk, with any etcd data and local volumes",
    instead:
      "To reset a worker, replace its WorkerNode. If the machine's name or fleet has changed, restore it: a LocalCluster's default fleet is <project>-<stack>, so set fleet when you rename either",
  },
  "keelson:index:SshKey": {
    onReplace: "refuse",
    subject: null,
    loss: "a key that existing machines or apps still use",
    instead: "To rotate the key, increment the cluster's secretGeneration",
  },
  "keelson:index:WorkerNode": {
    onReplace: "recreate",
    subject: (copy) => `${byUrnAndId(copy)} ${(copy.inputs as WorkerNodeInputs).host.nodeAddress}`,
  },
  "keelson:index:AppliedSet": { onReplace: "reapply", subject: byId },
  "keelson:index:DeletionGuard": {
    onReplace: "reapply",
    // The guard of a set stands for that set, and Pulumi may delete it before the program has declared it again.
    subject: ({ urn, inputs }) => {
      const { set } = inputs as DeletionGuardInputs;
      return set === undefined ? urn : subjectWithId("keelson:index:AppliedSet", set);
    },
  },
  "keelson:index:AdminAccess": {
    onReplace: "reapply",
    subject: ({ resource, inputs }) => `${resource.type} ${(inputs as AdminAccessInputs).server}`,
  },
  "keelson:index:PoolDrain": { onReplace: "reapply", subject: byUrnAndId },
  "keelson:index:CloudCleanup": cleanup,
  "keelson:index:CloudCleanupGuard": cleanup,
  "keelson:index:ClusterServices": harmless,
  "keelson:index:NetworkCheck": harmless,
  "keelson:index:LoadedImage": { onReplace: "reapply", subject: byUrnAndId },
  "keelson:index:PublishedPort": { onReplace: "reapply", subject: byId },
  "keelson:index:ClusterEndpoint": harmless,
  "keelson:index:ClusterGuard": harmless,
  "keelson:index:ApiProxy": harmless,
  "keelson:index:FirstBoot": { onReplace: "reapply", subject: byUrnAndId },
  "keelson:index:ResizeGate": harmless,
  "keelson:index:MemberWait": harmless,
};
