import type { Cluster, ClusterHost } from "../../../clusters/cluster.ts";
import type { HostFacts } from "../../../clusters/facts.ts";
import type { Identity } from "../../../clusters/identity.ts";
import type { DrainPolicy } from "../../../internal/kube/drain-blockers.ts";
import type { Connection, RunnerPool } from "../../../internal/ssh/runner.ts";
import type { Bundle, BundleRequest } from "../../../internal/toolchain/bundle/bundle.ts";
import type { MaintenanceWindow } from "../../../clusters/maintenance-window.ts";

/** A description of one change to one host, as a preview lists it and an update performs it. */
export interface Intent {
  readonly host: string;
  readonly what: string;
  /**
   * "join" if the host joins the cluster, "node" if it follows from the Node, "start" if a stopped service is only
   * started, and "wait" for a node or an unchanged system service that is not ready. Decide on this, never on the text.
   * @default - any other change
   */
  readonly kind?: "join" | "node" | "start" | "wait";
  /** True in a preview if the host does not exist yet and was assumed to be empty. @default false */
  readonly isAssumed?: true;
}

/** A preflight finding that does not block the run but may cause problems later. */
export interface HostWarning {
  readonly host: string;
  /**
   * "backup" if etcd snapshots fail or are overdue, "preflight" for a failed check that no step needs, "policy" for a
   * rule for nodes that is not enforced, "volume" for a local volume that a joining host lacks. @default - any other finding
   */
  readonly kind?: "backup" | "preflight" | "policy" | "volume";
  /** The finding and how to fix it. */
  readonly message: string;
}

/** The Pulumi project and stack that own a host. */
export interface StackName {
  readonly project: string;
  readonly stack: string;
}

/** The context of one run, whether it is a Pulumi step, a script or a test. */
export interface Operation {
  /** The stack to record as the owner of each changed host. @default - the recorded owner is kept */
  readonly owner?: StackName;
  readonly pool: RunnerPool;
  readonly signal: AbortSignal;
  /** If true, the run gathers facts, validates and reports intents, but changes nothing. */
  readonly preview: boolean;
  /** Whether the same update has already timed out, so that it waits only briefly for readiness. @default false */
  readonly isRetry?: boolean;
  /** Receives a progress line with the name of its host or cluster. The caller must mask secrets. */
  readonly log: (host: string, line: string) => void;
  /** Called before each change starts or, in a preview, instead of the change. */
  readonly onIntent: (intent: Intent, phase?: string) => void;
  /** Called when a change that belongs to a phase has finished. */
  readonly onDone?: (intent: Intent) => void;
  /** Called with the title of each phase that is about to change a host. */
  readonly onPhase?: (host: string, title: string) => void;
  /** Called with the reason when a host, the API or a backup `destination` is unreachable, so that its state is unknown. */
  readonly onSilence?: (why: string, destination?: string) => void;
  /** Called with the earliest certificate expiry (ISO 8601) of a control plane host whenever its facts are gathered. */
  readonly onExpiry?: (host: string, ends: string) => void;
  /**
   * Called for a host that has joined, but is unreachable, or was unhealthy and cannot get its changes. The run goes on
   * without it, and the caller must keep its changes pending. @default - such a host fails the run
   */
  readonly onDeferred?: (warning: HostWarning) => void;
  /** Called with each preflight warning. */
  readonly onWarning?: (warning: HostWarning) => void;
  /**
   * A local folder for the pre-upgrade etcd snapshot, used if the cluster has no backup destination outside its hosts.
   * @default - the snapshot stays on its host
   */
  readonly snapshotFolder?: string | undefined;
  /**
   * Provides the binaries and images of a Kubernetes version, in previews too. Without a request, it returns the
   * complete amd64 bundle.
   */
  readonly bundle: (kubernetes: string, request?: BundleRequest) => Promise<Bundle>;
  /** Keeps transfers of artifacts from counting against the deadline of `signal`. @default - there is no such deadline */
  readonly clock?: Clock;
}

/** Lets long-running work suspend a deadline for as long as it makes progress. */
export interface Clock {
  /** Suspends the deadline during this work, unless no progress is reported for minutes. */
  readonly exempt: <T>(work: () => Promise<T>) => Promise<T>;
  readonly progress: () => void;
}

/**
 * A host with its SSH connection. While its address is unknown, `connection` is undefined and the host is assumed to be
 * empty.
 */
export interface ReachableHost extends ClusterHost {
  readonly connection: Connection | undefined;
}

/**
 * Gathers the facts of the given hosts in parallel and runs the preflight checks, including the recorded facts of other
 * hosts.
 *
 * @throws ProblemsError listing every problem of every host. Nothing has been changed.
 */
export type InspectHosts = (
  operation: Operation,
  request: {
    readonly cluster: Cluster;
    readonly identity: Pick<Identity, "clusterId"> & { readonly caCertificate: string };
    readonly hosts: readonly ReachableHost[];
    /** All hosts of the cluster. @default - `hosts` */
    readonly declared?: readonly ClusterHost[];
    /** The names of further workers, whose machines are created later in this run. @default [] */
    readonly joining?: readonly string[];
    /** Facts recorded by earlier runs for hosts that this run does not change. */
    readonly known: Readonly<Record<string, HostFacts>>;
    /** Gets each host's facts as soon as they are read, even if a check then fails. */
    readonly onFacts?: (host: string, facts: HostFacts) => void;
    /** The names of further hosts that are skipped if they are unreachable or unhealthy. @default [] */
    readonly maySilent?: readonly string[];
    /**
     * The names of hosts that an earlier run has checked, and that this run at most reconfigures. They are refused only if
     * the settings do not fit them, and skipped if they are unreachable or unhealthy. @default []
     */
    readonly reconfigured?: readonly string[];
    /** Whether the run restores a snapshot, which may be of an earlier version than the hosts run. @default false */
    readonly isRestore?: boolean;
  },
) => Promise<Readonly<Record<string, HostFacts>>>;

/** Selects the etcd snapshot to restore. */
export interface Restore {
  /** The name of a snapshot on a control plane host, or a local path. @default - the latest snapshot on any host */
  readonly snapshot?: string;
  /**
   * The secret key that decrypts a snapshot which the identity cannot decrypt. @default - the identity's own recovery
   * key
   */
  readonly recoveryKey?: string;
  /** The nodes whose local volumes are lost. Their claims are deleted from the restored cluster. @default - none */
  readonly lostVolumes?: readonly string[];
}

export interface ControlPlaneState {
  /** The admin kubeconfig for the control plane endpoint. It is a secret. */
  readonly kubeconfig: string;
  readonly caCertificate: string;
  /** When the admin certificate expires, in ISO 8601. */
  readonly expires: string;
  /** Describes what could not be cleaned up for removed hosts. @default [] */
  readonly left?: readonly string[];
}

/** Reconciles all control plane hosts. It is idempotent: it resumes, repairs, or does nothing. */
export type ApplyControlPlane = (
  operation: Operation,
  request: {
    readonly cluster: Cluster;
    readonly identity: Identity;
    readonly hosts: readonly ReachableHost[];
    /** The hosts to remove from the control plane. They may be unreachable. @default [] */
    readonly removed?: readonly ReachableHost[];
    /**
     * The names of the hosts that an earlier run has joined, and whose machines this run does not start. If one is
     * unhealthy and its steps fail, it is deferred. @default - the hosts that have a complete control plane
     */
    readonly established?: readonly string[];
    /** The names of the hosts to reset and join again. They keep their local volumes and snapshots. @default [] */
    readonly repairs?: readonly string[];
    /**
     * A value for each host, which it records when it is set up. A host of `repairs` that has its value is not reset again.
     * @default - the records are kept
     */
    readonly generations?: Readonly<Record<string, string>>;
    /**
     * True if the cluster existed before, which forbids initializing a host that lacks its data. @default - detected
     * from the hosts
     */
    readonly exists?: boolean;
    /**
     * Allows creating an empty cluster in place of one that existed before, provided no host still has its data.
     * @default false
     */
    readonly allowNewCluster?: boolean;
    /**
     * Restores the cluster from an etcd snapshot, replacing the data on its hosts. @default - the existing data is kept
     */
    readonly restore?: Restore;
    /**
     * Keeps the previous CAs trusted, because no client has credentials from the new ones yet. @default - they are
     * trusted until the run after the rotation
     */
    readonly keepsFormer?: boolean;
    /**
     * The workers that this run applies next. While a new cluster is initialized, they are prepared, the system
     * services are applied, and they join as early as possible. @default - none
     */
    readonly ahead?: readonly ReachableHost[];
    /**
     * The identity including its retired CAs, which decrypt older snapshots. `identity` is only what hosts hold.
     * @default - `identity`
     */
    readonly fullIdentity?: Identity;
    /**
     * Nodes that are no longer declared, and that this run drains and removes later. A restore keeps them. @default []
     */
    readonly leavingNodes?: readonly string[];
    /** How the nodes of `hosts` and `removed` are drained, by host name. @default - five minutes, and nothing is forced */
    readonly drains?: Readonly<Record<string, DrainPolicy>>;
    /** The maintenance windows in which the upgrade of a kubelet may start. @default - any time */
    readonly windows?: readonly MaintenanceWindow[];
    /** An admin kubeconfig signed by the identity's current CA. @default - a new one is issued */
    readonly admin?: Pick<ControlPlaneState, "kubeconfig" | "expires"> | undefined;
  },
) => Promise<ControlPlaneState>;

/** Access to a cluster's API: the admin kubeconfig, tunnelled through SSH to any reachable control plane host. */
export interface ClusterAccess {
  readonly kubeconfig: string;
  readonly controlPlane: readonly ReachableHost[];
  /** Control plane hosts that this run has yet to remove. They only serve to reach the API. @default [] */
  readonly leaving?: readonly ReachableHost[];
  /** The port on which the API servers listen. @default 6443 */
  readonly apiPort?: number;
  /** True for a hosted control plane, which has no hosts and is reached at its kubeconfig's address. @default false */
  readonly isDirect?: boolean;
}

/** The keys of the labels that a program declares. */
export interface DeclaredLabels {
  /** Those of any host. No kubelet may set them. */
  readonly nodes: readonly string[];
  /** Those that patches add to the control plane's static pods. */
  readonly components: readonly string[];
}

/** Applies the admission policies for nodes, the CNI, CoreDNS and kube-proxy, and waits until they are ready. */
export type ApplyClusterServices = (
  operation: Operation,
  request: {
    readonly cluster: Cluster;
    /** The identity's, which shows whether the cluster was adopted. @default - bootstrap tokens keep their permissions */
    readonly clusterId?: string | undefined;
    readonly access: ClusterAccess;
    /** @default - none */
    readonly labels?: DeclaredLabels | undefined;
  },
) => Promise<void>;

/**
 * Completes an endpoint change after the control plane and all workers have switched. It updates kubeadm's ConfigMaps
 * and the system services, then removes the old load balancer or virtual IP. It resolves with the names of unreachable
 * hosts, which are left unchanged.
 */
export type CompleteEndpointChange = (
  operation: Operation,
  request: {
    readonly cluster: Cluster;
    readonly clusterId: string;
    readonly access: ClusterAccess;
    readonly hosts: readonly ReachableHost[];
  },
) => Promise<readonly string[]>;

/** The soak period that a node waits for before it is upgraded. */
export interface Soak {
  /** The pools that were upgraded earlier. */
  readonly pools: readonly string[];
  /** How long their nodes must stay Ready with the new version. */
  readonly seconds: number;
}

export interface WorkerRequest {
  readonly cluster: Cluster;
  readonly clusterId: string;
  readonly caCertificate: string;
  readonly access: ClusterAccess;
  readonly host: ReachableHost;
  /** The control plane hosts that relay artifacts which the host cannot download. @default - those of `access` */
  readonly peers?: readonly ReachableHost[];
  /**
   * Whether the host is read even if its Node is as wanted, as after a change of keelson's binaries or images.
   * @default false
   */
  readonly mayBeOutdated?: boolean;
  /** How pods are evicted when the node is drained. */
  readonly drain?: DrainPolicy;
  /** The maximum number of unavailable workers in the host's pool. @default 1 */
  readonly maxUnavailable?: number;
  /** The soak period before this worker is upgraded. @default - none */
  readonly soak?: Soak;
  /** The maintenance windows in which an upgrade may start. @default - any time */
  readonly windows?: readonly MaintenanceWindow[];
  /**
   * In a preview, true if the host will be reset first, so it is validated as it will be after the reset. @default
   * false
   */
  readonly afterReset?: boolean;
  /** Whether the host has passed `inspectHosts`, so that networks in the pod range may be a CNI plugin's. @default false */
  readonly isInspected?: boolean;
}

/**
 * Joins or reconciles one worker and waits until it is Ready. It changes the host and its Node, and may upload
 * artifacts to a control plane host for relaying.
 */
export type ApplyWorker = (operation: Operation, request: WorkerRequest) => Promise<void>;

/**
 * Drains the node, resets the host if this cluster owns it, and deletes the Node. The drain needs a reachable API and
 * another schedulable node, and reports blocking pods first. It resolves with descriptions of anything that it could
 * not clean up.
 */
export type RemoveWorker = (operation: Operation, request: WorkerRequest) => Promise<readonly string[]>;

/**
 * Destroys a cluster by resetting, in parallel, all hosts that it owns. Unreachable hosts are skipped after a short
 * timeout and returned in `silent`.
 */
export type ResetHosts = (
  operation: Operation,
  request: { readonly clusterId: string; readonly hosts: readonly ReachableHost[] },
) => Promise<{ readonly reset: readonly string[]; readonly silent: readonly string[] }>;

/**
 * What an apply would change on the live cluster, computed like a preview. A worker's host is read only if its Node is
 * missing, not Ready or different. It is undefined if the cluster is unreachable.
 */
export type PendingWork = readonly Intent[] | undefined;
