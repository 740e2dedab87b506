import type {
  ApplyClusterServices,
  ApplyControlPlane,
  ApplyWorker,
  InspectHosts,
  Operation,
  PendingWork,
  RemoveWorker,
  ResetHosts,
  CompleteEndpointChange,
} from "../../../bootstrap/core/host/operation.ts";
import type * as hosted from "../../../bootstrap/control-plane/hosted/control-plane.ts";
import type * as images from "../../../bootstrap/host-config/artifacts/load-image.ts";
import type { RunLeases } from "../../../bootstrap/core/lease/run-leases.ts";
import type { checkNetwork } from "../../../bootstrap/networking/network-check/check-network.ts";
import type { Cluster } from "../../../clusters/cluster.ts";
import type * as delivery from "../../../delivery/index.ts";
import type { KeelsonError } from "../../../internal/errors.ts";
import type { SharedReads } from "../../../internal/kube/read-once.ts";
import type { ClientAccess } from "../../../fleet/store/stack-records.ts";
import type { Identity } from "../../../clusters/identity.ts";
import type { withExportedImage } from "../../../internal/machines/container/engine-images.ts";
import type { DriverKind, MachineDriver, MachineSpec } from "../../../internal/machines/driver.ts";
import type { Masker } from "../../../internal/ssh/mask.ts";
import type { PackedObjects } from "../../state/manifests.ts";
import type { RunnerPool } from "../../../internal/ssh/runner.ts";
import type { bundleRevision, Bundles, BundlesOptions } from "../../../internal/toolchain/bundle/bundles.ts";
import type { checkDrains } from "../../../bootstrap/nodes/upgrade/check-drains.ts";

/** Everything outside Pulumi that the resources use. Tests substitute a fake. */
export interface ProviderBackend {
  readonly bootstrap: Bootstrap;
  /** Loads the code for hosted control planes, which most stacks do not need. */
  readonly hosted: () => Promise<typeof hosted>;
  readonly createIdentity: (clusterName: string) => Promise<Identity>;
  /** Creates new CAs and keys for a cluster. */
  readonly rotateIdentity: (identity: Identity) => Promise<Identity>;
  /** Creates an admin kubeconfig, which is a secret. */
  readonly mintKubeconfig: (
    identity: Identity,
    cluster: Pick<Cluster, "name" | "endpoint">,
  ) => Promise<{ readonly kubeconfig: string }>;
  /** The driver of local machines of this kind, or else the one that keelson chooses for the fleet of a new machine. */
  readonly machines: (kind?: DriverKind, spec?: MachineSpec) => MachineDriver | Promise<MachineDriver>;
  readonly withExportedImage: typeof withExportedImage;
  readonly openBundles: (options: BundlesOptions) => Pick<Bundles, "get" | "used">;
  readonly bundleRevision: typeof bundleRevision;
  /** The local folder for pre-upgrade etcd snapshots. @default - no local copy is kept */
  readonly snapshotFolder?: string;
  /** The Leases that keep two runs from changing a cluster at the same time. */
  readonly leases: RunLeases;
  /** `onFirstContact` is called with a message for each host whose key is pinned for the first time. */
  readonly openPool: (masker: Masker, onFirstContact: (line: string) => void) => RunnerPool;
  readonly delivery: Delivery;
}

/** The operations of delivery/index.ts, with access to release stores and clusters. */
export interface Delivery
  extends Pick<typeof delivery, "apply" | "preview" | "remove" | "readHealth">, DeliveryMemory {
  readonly openStore: (
    reference: string,
    options: { readonly signal: AbortSignal },
  ) => Promise<Pick<delivery.ReleaseStore, "get" | "readRecord" | "listRecords">>;
  readonly connect: (access: ClientAccess) => Promise<delivery.KubeClient>;
  /** Whether this run checks a cluster for drift even if its release is unchanged. */
  readonly isWatched: (cluster: string) => boolean;
  /** The Git commit of the program. @default - it is not known */
  readonly readCommit?: () => Promise<string | undefined>;
}

/** What the sets of one run share. */
export interface DeliveryMemory {
  /** The errors of the clusters that were unreachable, so that each costs one timeout to read and one to change. */
  readonly unreachableClusters: Map<string, KeelsonError>;
  /** What reads and previews have learned of each cluster as a whole, by its credentials. */
  readonly clusterReads: Map<string, SharedReads>;
  /** The clusters that did not get their release, by app. */
  readonly skippedClusters: Map<string, Set<string>>;
  /** The first cluster for which a preview has shown an app's changes, by their digest. */
  readonly shownPreviews: Map<string, string>;
  /** The kinds whose CRDs the previewed sets change, by cluster. */
  readonly changingKinds: Map<string, readonly string[]>;
  /** The IDs of the sets whose DeletionGuard was deleted. */
  readonly unguardedSets: Set<string>;
  /** The releases of the sets that were deleted ahead of their replacements, by URN and digest. */
  readonly movingHistories: Map<string, ReadonlyMap<string, PackedObjects>>;
}

/** The memory of a new run. */
export function deliveryMemory(): DeliveryMemory {
  return {
    unreachableClusters: new Map(),
    clusterReads: new Map(),
    skippedClusters: new Map(),
    shownPreviews: new Map(),
    changingKinds: new Map(),
    unguardedSets: new Set(),
    movingHistories: new Map(),
  };
}

/** The operations of bootstrap/index.ts. */
export interface Bootstrap extends Pick<typeof images, "loadImage" | "hostsWithoutImage" | "releaseImage"> {
  readonly inspectHosts: InspectHosts;
  readonly checkDrains: typeof checkDrains;
  readonly applyControlPlane: ApplyControlPlane;
  readonly applyClusterServices: ApplyClusterServices;
  readonly applyWorker: ApplyWorker;
  readonly checkNetwork: typeof checkNetwork;
  readonly removeWorker: RemoveWorker;
  readonly resetHosts: ResetHosts;
  readonly completeEndpointChange: CompleteEndpointChange;
  readonly pendingControlPlane: Pending<ApplyControlPlane>;
  readonly pendingClusterServices: Pending<ApplyClusterServices>;
  readonly pendingWorker: Pending<ApplyWorker>;
}

type Pending<Apply extends (operation: Operation, request: never) => unknown> = (
  operation: Operation,
  request: Parameters<Apply>[1],
) => Promise<PendingWork>;
