/** The state of a host, gathered by one read-only script. Facts are plain data, so they can be stored and compared. */
export interface HostFacts {
  readonly hostname: string;
  readonly machineId: string;
  /** The firmware's UUID. Containers report their host's. Empty if there is none. */
  readonly productUuid: string;
  readonly os: OperatingSystem;
  /** Kernel release, `6.1.0-18-amd64` for example. */
  readonly kernel: string;
  /** The architecture as Go names it (`amd64`, `arm64`), or the output of `uname -m` for any other. */
  readonly arch: string;
  /** The output of `systemd-detect-virt`, such as `none`, `kvm` or `systemd-nspawn`. */
  readonly virtualization: string;
  /** Whether pid 1 is systemd. */
  readonly systemd: boolean;
  readonly cpus: number;
  /** The features of x86-64-v2 that the processor lacks, such as `sse4_2`. Absent if there are none. */
  readonly missingCpuFlags?: readonly string[];
  readonly memoryMiB: number;
  /** The host's clock minus the client's, in milliseconds. */
  readonly clockOffsetMs: number;
  /** The time synchronisation service, such as `chronyd`. Empty if none runs. */
  readonly timeService: string;
  /** Whether cloud-init is still setting the host up. */
  readonly firstBoot: boolean;
  readonly addresses: readonly HostAddress[];
  readonly routes: readonly HostRoute[];
  /** Absent if the host has no IPv6 address, apart from link-local ones. */
  readonly ipv6?: Ipv6Facts;
  readonly cgroupVersion: 1 | 2;
  /** True if the kernel's memory controller is off, as on Raspberry Pi OS. */
  readonly lacksMemoryCgroup?: true;
  /** Whether root has CAP_SYS_RESOURCE; containers often lack it. */
  readonly canRaiseLimits: boolean;
  readonly swap: SwapFacts;
  /** The state of the requested kernel features, by module name. */
  readonly kernelFeatures: Readonly<Record<string, KernelFeature>>;
  /** Present if the cluster uses WireGuard. */
  readonly wireguard?: {
    readonly hasModule: boolean;
    /** Whether the module is not loaded, and the kernel is in FIPS mode. */
    readonly isInFipsMode: boolean;
    /** Whether something other than flannel has the tunnel's port. */
    readonly isPortTaken: boolean;
  };
  /** Current values of the requested sysctls. One that the kernel lacks is absent. */
  readonly sysctls: Readonly<Record<string, { readonly value: string; readonly writable: boolean }>>;
  /** The requested commands that are installed. */
  readonly commands: readonly string[];
  readonly packages: PackageFacts;
  /** VRRP router IDs that the host's own keepalived already uses. */
  readonly routerIds?: readonly number[];
  /** Whether the host can resolve each requested DNS name. */
  readonly resolves?: Readonly<Record<string, boolean>>;
  readonly security: SecurityFacts;
  readonly firewall: FirewallFacts;
  readonly names: NameFacts;
  readonly listening: readonly ListeningPort[];
  readonly disks: readonly DiskFacts[];
  /** The folders that a cluster writes to, by path. Ordinary ones on the system's own disk are left out. */
  readonly folders?: Readonly<Record<string, FolderFacts>>;
  /** The mount points that `containerd`, the `kubelet` and the `backup` service wait for. Absent if there are none. */
  readonly awaitedMounts?: Readonly<Record<string, readonly string[]>>;
  /** The 99th percentile of fsync latency on etcd's disk. Absent unless requested. */
  readonly syncMs?: number;
  /** Files that keelson or kubeadm manages, by path. */
  readonly files: Readonly<Record<string, FileFacts>>;
  /**
   * containerd's registry configuration files, by path. Digests are present only on request, because a file may hold a
   * password.
   */
  readonly registries?: Readonly<Record<string, RegistryFile>>;
  /** The octal modes of the requested files and folders that exist, by path. Absent unless requested. */
  readonly modes?: Readonly<Record<string, string>>;
  /** The files of the `files` setting. Absent unless requested. */
  readonly hostFiles?: OwnedFilesFacts;
  /** Absent unless requested. */
  readonly hostState?: HostStateFacts | undefined;
  /** Names of `after` hooks whose step has run but which have not run themselves. Absent unless requested. */
  readonly dueHooks?: readonly string[];
  /** The requested systemd units, by name. */
  readonly units: Readonly<Record<string, UnitFacts>>;
  /** Names of running transient units that another keelson run started, or one that was killed. */
  readonly running: readonly string[];
  /** The token of the cluster that owns the host. */
  readonly owner?: OwnerToken;
  readonly kubernetes: KubernetesFacts;
  readonly images: ImageFacts;
  /**
   * Leftovers of any cluster: folders, mounts, network links, namespaces and firewall tables. Empty unless requested.
   */
  readonly traces: readonly string[];
}

export interface OperatingSystem {
  /** `ID` of os-release, `debian` for example. */
  readonly id: string;
  readonly versionId: string;
  readonly name: string;
  /** The distribution family. */
  readonly family: "debian" | "redhat" | "suse" | "other";
}

export interface HostAddress {
  readonly interface: string;
  readonly address: string;
  readonly prefixLength: number;
  /** The interface's MTU, in bytes. */
  readonly mtu: number;
}

export interface Ipv6Facts {
  /** The addresses that are neither temporary nor deprecated, with the static ones first. */
  readonly stableAddresses: readonly string[];
  /** The IPv6 node address in the kubelet's flags. Empty if they have only an IPv4 one, and absent without flags. */
  readonly registered?: string;
  readonly isForwarding: boolean;
  /** The sysctl `accept_ra` of each interface for which the kernel itself handles router advertisements. */
  readonly acceptRa: Readonly<Record<string, number>>;
  readonly hasDefaultRoute: boolean;
  /** `addr_gen_mode` or `stable_secret`, if that sysctl gives new interfaces other link-local addresses than EUI-64. */
  readonly linkLocalSysctl?: string;
  /** True if ufw is configured with `IPV6=no`. */
  readonly isOffInUfw?: true;
}

export interface HostRoute {
  /** CIDR, or `default`. */
  readonly destination: string;
  readonly interface: string;
}

/** `loaded` and `loadable` features are modules; a reboot unloads them unless they are listed for loading. */
export type KernelFeature = "builtin" | "loaded" | "loadable" | "missing";

export interface SwapFacts {
  readonly active: readonly string[];
  /** The fstab lines and systemd units that would enable swap at the next boot. */
  readonly configured: readonly string[];
}

export interface PackageFacts {
  /** The package manager that keelson can drive. */
  readonly manager: "apt" | "dnf" | "zypper" | "none";
  /** Whether an earlier installation was interrupted and must be completed first. */
  readonly interrupted: boolean;
  /** Packages whose installation by keelson was interrupted before it was on disk. Absent if there are none. */
  readonly unfinished?: readonly string[];
  /**
   * Processes that hold the package manager's locks, such as `apt-get (812)`. Gathered only while a command is missing.
   */
  readonly holders: readonly string[];
}

export interface SecurityFacts {
  readonly selinux: "enforcing" | "permissive" | "disabled";
  /** Whether SELinux has a policy for containers. */
  readonly containerPolicy: boolean;
  readonly apparmor: boolean;
  /** iptables-legacy tables, which filter packets in addition to nftables. */
  readonly legacyTables: readonly string[];
}

/** The host's own firewall. */
export interface FirewallFacts {
  /** The enabled firewall. */
  readonly manager: "ufw" | "firewalld" | "none";
  /** Its permanent allow rules by zone or policy, such as `tcp 6443` or `any from 10.0.0.0/8`. ufw uses the zone "". */
  readonly open: Readonly<Record<string, readonly string[]>>;
  /** The firewalld zone of each interface. The key "" holds the default zone. */
  readonly zones: Readonly<Record<string, string>>;
  /** The commands that remove the rules keelson added. Absent if it added none. */
  readonly undo?: readonly string[];
  /** The installed script of the node allowlist service. Only plans read it. */
  readonly allowlistScript?: string;
  /** The commands of that service that the firewall refuses at present, each with its message. */
  readonly refusals?: readonly string[];
  /** The chains of other firewalls that drop forwarded packets by default. */
  readonly droppingChains?: readonly DroppingChain[];
  /** Whether firewalld rejects packets whose destination another program has translated. @default false */
  readonly hasStrictForwardPorts?: boolean;
}

export interface DroppingChain {
  /** Its nftables family, table and name: `inet filter forward`. */
  readonly name: string;
  /** Whether Docker has rules in the same table. */
  readonly isDockers: boolean;
  /** The CIDRs that the rules of its table mention. */
  readonly cidrs: readonly string[];
}

/** The host's name resolution. */
export interface NameFacts {
  /** IPv4 addresses of `localhost`. */
  readonly localhost: readonly string[];
  /** The name servers in /etc/resolv.conf. */
  readonly nameservers: readonly string[];
  /** The file that lists systemd-resolved's upstream name servers. Empty without systemd-resolved. */
  readonly upstream: string;
}

export interface ListeningPort {
  readonly port: number;
  /** Command name; empty if it cannot be seen. */
  readonly process: string;
}

export interface DiskFacts {
  readonly path: string;
  readonly device: string;
  readonly sizeMiB: number;
  readonly freeMiB: number;
}

export interface FolderFacts {
  /** Its path without symbolic links. Absent if there is no link on the way. */
  readonly target?: string;
  /** Where its file system is mounted. Absent for `/`, `/var` and `/var/log`. */
  readonly mountPoint?: string;
  /** A mount point above it that is not mounted, although fstab or a unit declares it, or the node has used it. */
  readonly unmounted?: string;
  /** Whether it is on a network volume, is a link to a folder of the operating system, or is behind a broken link. */
  readonly fault?: "network" | "system" | "broken";
  readonly isReadOnly?: true;
  /** True if it is for binaries, and none can run from it. */
  readonly isNoExec?: true;
  /** Whether it holds files of a cluster. */
  readonly hasData: boolean;
}

export interface FileFacts {
  readonly sha256: string;
  /** Octal permissions, `600` for example. */
  readonly mode: string;
}

export interface OwnedFilesFacts {
  /** The files that exist, by path. */
  readonly found: Readonly<Record<string, FileFacts>>;
  /** Paths that keelson manages now or did earlier. A file that it replaced is kept next to each. */
  readonly owned: readonly string[];
}

/** What a host has of the program's packages, kernel modules, sysctls, drop-ins and hooks. An empty list is absent. */
export interface HostStateFacts {
  /** The requested packages that are installed. */
  readonly installedPackages?: readonly string[];
  /** The program's packages that keelson installed. */
  readonly ownedPackages?: readonly string[];
  /** The requested kernel modules that are loaded or built in. */
  readonly loadedModules?: readonly string[];
  /** The program's kernel modules that are loaded at boot. */
  readonly bootModules?: readonly string[];
  /** The values of the requested sysctls that the kernel has. */
  readonly sysctls?: Readonly<Record<string, string>>;
  /** The program's sysctls that are set at boot, as `name = value`. */
  readonly bootSysctls?: readonly string[];
  /** The sysctls whose original values are on record. */
  readonly ownedSysctls?: readonly string[];
  /** True while a change of containerd's drop-ins is unverified and the previous ones are kept for a rollback. */
  readonly hasUnprovenDropIns?: boolean;
  /** The digest of the script that each hook last ran. Absent on a host of a release that did not record them. */
  readonly hookDigests?: Readonly<Record<string, string>>;
  /** How long logind lets a service delay a shutdown. Absent without logind or D-Bus. */
  readonly inhibitDelaySeconds?: number;
  /** True if keelson has raised that delay. */
  readonly hasRaisedInhibitDelay?: true;
  /** The units that keelson masked: those of swap and of nm-cloud-setup. */
  readonly maskedUnits?: readonly string[];
}

export interface RegistryFile extends FileFacts {
  /** Whether keelson wrote it. */
  readonly isOurs: boolean;
}

export interface UnitFacts {
  readonly active: boolean;
  readonly enabled: boolean;
  /** Whether one of its files changed after it started, or systemd needs a daemon-reload. */
  readonly stale: boolean;
}

/** The file `/etc/keelson/owner.json`, which records the cluster that a host belongs to. */
export interface OwnerToken {
  /** The format version of all records that keelson keeps on the host. Missing in format 1. */
  readonly format?: number;
  readonly clusterId: string;
  readonly clusterName: string;
  /** The logical name under which the host is declared. Missing from tokens of the first release. */
  readonly name?: string;
  readonly nodeName: string;
  readonly role: "controlPlane" | "worker";
  /** The Kubernetes version that the host was installed with. */
  readonly kubernetes: string;
  /** The `generation` for which a control plane host was set up. Missing if the program has not set that one. */
  readonly generation?: string;
  /** The Pulumi project and stack that created the cluster. Missing if they are unknown. */
  readonly project?: string;
  readonly stack?: string;
}

export interface KubernetesFacts {
  /** SHA-256 of the DER form of `/etc/kubernetes/pki/ca.crt`, lower-case hex. */
  readonly caSha256?: string;
  /** Whether the kubelet has credentials: both its kubeconfig and the client certificate, which is written later. */
  readonly kubeletConf: boolean;
  readonly bootstrapKubeletConf: boolean;
  readonly adminConf: boolean;
  /** Names of the files in `/etc/kubernetes/manifests`. */
  readonly manifests: readonly string[];
  /** Whether etcd's data directory exists. etcd creates it at every start, so it may hold no cluster. */
  readonly etcdData: boolean;
  /** The marker that says etcd's data is complete. */
  readonly etcdMark?: EtcdMark;
  /** True if the host once finished joining, but its etcd no longer holds cluster data. */
  readonly etcdLost?: true;
  /** The cluster whose initialisation was completed on this host. */
  readonly initialized?: string;
  /** The API server URL in each component's kubeconfig, by path. */
  readonly servers?: Readonly<Record<string, string>>;
  /** The names and addresses in the API server's certificate. */
  readonly apiNames?: readonly string[];
  /** The expiry of each component certificate in ISO 8601, by path. Empty for an unreadable one. */
  readonly certificates?: Readonly<Record<string, string>>;
  /** Paths of the certificates that were not signed by the CA that the host currently has for them. */
  readonly foreign?: readonly string[];
  /** SHA-256 of each CA that the components and the kubelet trust, by the path of the kubeconfig or CA file. */
  readonly trusted?: Readonly<Record<string, readonly string[]>>;
  /** The kubelet's serving certificate. Absent if there is no readable one. */
  readonly serving?: ServingFacts;
  /** The static pod manifests of etcd and the control plane components, by name. Absent unless requested. */
  readonly staticPods?: Readonly<Record<string, StaticPodFacts>>;
  /** The kubelet's configuration. Absent unless requested, and before the host joins. */
  readonly kubelet?: KubeletFacts | undefined;
  /** The `certSans` that were last applied to the API server's certificate. */
  readonly certSans?: readonly string[];
  /** Running processes of another Kubernetes distribution. Absent if there are none. */
  readonly strangers?: readonly string[];
  /**
   * Files of other software at paths that a cluster uses, present now or before the host joined. Absent if there are
   * none.
   */
  readonly former?: readonly string[];
  /** Whether this host's API server reports ready. */
  readonly apiReady: boolean;
  /** Whether this host's kubelet reports healthy. */
  readonly kubeletHealthy: boolean;
}

export interface ServingFacts {
  /** Who signed it, checked against the host's copy of the cluster CA. */
  readonly signer: "cluster" | "kubelet" | "others";
  readonly names: readonly string[];
  /** The expiry, in ISO 8601. */
  readonly ends: string;
  /** False while a kubelet that started before this certificate was written still serves the old one. */
  readonly isRead: boolean;
}

/** A marker file in etcd's data directory, written when the host has finished joining. */
export interface EtcdMark {
  readonly clusterId: string;
  /**
   * When this history of the cluster's data started, in Unix seconds, or 1 for data from before markers existed.
   * Recreating or restoring the cluster raises it, so of two hosts the one with the higher generation has the current
   * data.
   */
  readonly generation: number;
}

export interface KubeletFacts {
  /** The configuration that the kubelet starts with. */
  readonly live: Readonly<Record<string, unknown>>;
  /** The `kubelet` settings that were last applied. */
  readonly noted: Readonly<Record<string, unknown>>;
  /** True while a change is unverified and the previous configuration is kept for a rollback. */
  readonly isUnproven: boolean;
}

/** A control plane component, as its static pod manifest describes it. */
export interface StaticPodFacts {
  /** The container's image, with its tag. Missing from facts of the first release. */
  readonly image?: string;
  /** Flags without leading dashes, each with its values in order. */
  readonly args: Readonly<Record<string, readonly string[]>>;
  readonly volumes: readonly StaticPodVolume[];
  /** The digest of the `patch` setting that was applied. Empty without one. */
  readonly patch: string;
  /** True while a change is unverified and the previous manifest is kept for a rollback. */
  readonly isUnproven: boolean;
}

export interface StaticPodVolume {
  readonly name: string;
  readonly hostPath: string;
  readonly mountPath: string;
  readonly readOnly: boolean;
  /** The hostPath type. Empty means that it is not checked. */
  readonly pathType: string;
}

export interface ImageFacts {
  /** Names in containerd's `k8s.io` namespace; empty while containerd does not run. */
  readonly names: readonly string[];
  /** SHA-256 of the image archives that were imported completely. */
  readonly archives: readonly string[];
}
