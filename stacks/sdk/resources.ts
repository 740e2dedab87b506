import * as pulumi from "@pulumi/pulumi";
import type { Cluster } from "../../clusters/cluster.ts";
import type { DeclaredLabels, Restore } from "../../bootstrap/core/host/operation.ts";
import type { Endpoint } from "../../clusters/endpoint.ts";
import type { DriverKind } from "../../internal/machines/driver.ts";
import type { Proxy } from "../../clusters/proxy.ts";
import type { Identity } from "../../clusters/identity.ts";
import type { ControlPlaneSettings } from "../../clusters/settings/control-plane.ts";
import type { Registries } from "../../clusters/settings/registries.ts";
import type { Hooks } from "../../clusters/settings/hooks.ts";
import type { HostedPods } from "../../clusters/settings/hosted.ts";
import type { HostFiles } from "../../clusters/settings/host-files.ts";
import type { HostState } from "../../clusters/settings/host-state.ts";
import type { DrainPolicy } from "../../internal/kube/drain-blockers.ts";
import type { ArtifactRecord } from "../../internal/toolchain/bundle/bundle.ts";
import type { ExtraImage } from "../../internal/toolchain/image-recipes.ts";
import type { CertificateExpiry } from "../provider/cluster-rules/certificate-expiry.ts";
import type { ClusterHostsInputs } from "../provider/cluster-rules/cluster-hosts-inputs.ts";
import type { ControlPlaneInputs } from "../provider/cluster-rules/control-plane-properties.ts";
import type { HostInputs } from "../provider/hosts/hosts.ts";
import type { ClusterIdentityInputs } from "../provider/resources/cluster-identity.ts";
import type { HostedEndpointInputs } from "../provider/resources/hosted-endpoint.ts";
import type { LocalMachineInputs } from "../provider/resources/local-machine.ts";
import type { PublishedPortInputs } from "../provider/resources/published-port.ts";
import type { WorkerNodeInputs } from "../provider/resources/worker-node.ts";
import { usesRecommendedDefaults } from "./project-settings.ts";
import { type ArgsOf, KeelsonResource, withOutputs, withProviderVersion } from "./keelson-resource.ts";

/**
 * How to connect to a host over SSH. Private keys and passwords are stored as Pulumi secrets.
 *
 * @example
 * { address: "10.0.0.11", user: "ubuntu", bastion: { address: "bastion.example.org" } }
 */
export interface ConnectionArgs {
  /** The host name or IP address to connect to. */
  readonly address: pulumi.Input<string>;
  /** The SSH port. @default 22 */
  readonly port?: pulumi.Input<number>;
  /** The user to log in as. A user other than root needs sudo or doas. @default "root" */
  readonly user?: pulumi.Input<string>;
  /** The private key, in OpenSSH or PEM format. @default - the SSH agent of the user who runs the program */
  readonly privateKey?: pulumi.Input<string>;
  /** The passphrase of an encrypted private key. @default - the key is not encrypted */
  readonly passphrase?: pulumi.Input<string>;
  /**
   * The OpenSSH user certificate for the private key. Pass the contents of its `-cert.pub` file.
   * @default - the key is used without a certificate
   */
  readonly certificate?: pulumi.Input<string>;
  /** The password for sudo. @default - sudo or doas must work without a password */
  readonly sudoPassword?: pulumi.Input<string>;
  /**
   * The host's public key, such as `ssh-ed25519 AAAA…`. To allow several keys, give one per line.
   * @default - the key is pinned in the stack's state on the first connection
   */
  readonly hostKey?: pulumi.Input<string>;
  /**
   * What to do if the host's key is not known, as in OpenSSH: "accept-new" pins the key on the first connection, and
   * "yes" rejects the host. A bastion inherits this setting unless it has its own.
   * @default "accept-new"
   */
  readonly strictHostKeyChecking?: pulumi.Input<"yes" | "accept-new">;
  /** The bastion (jump host) to connect through, with its own user, port and key. @default - a direct connection */
  readonly bastion?: ConnectionArgs;
  /**
   * Takes settings that are not given here from the OpenSSH configuration of the user who runs the program, as `ssh
   * <address>` would. They are looked up in every run and never stored.
   * @default false
   */
  readonly sshConfig?: pulumi.Input<boolean>;
}

/** A host in the inputs of a cluster's resources. */
export type HostArgs = ArgsOf<
  HostInputs,
  "nodeAddress",
  HostState<pulumi.Input<string>> & {
    readonly mirror?: pulumi.Input<string>;
    readonly providerId?: pulumi.Input<string | undefined>;
    readonly machineId?: pulumi.Input<string>;
    readonly blockMetadata?: pulumi.Input<true | undefined>;
    readonly starts?: pulumi.Input<number>;
    readonly files?: HostFiles<pulumi.Input<string>>;
    readonly hooks?: Hooks<pulumi.Input<string>>;
    /** `pins` are the keys that earlier runs pinned. */
    readonly connection: ConnectionArgs & { readonly pins?: pulumi.Input<string | undefined> };
  }
>;

export type HostRecordArgs = Readonly<Record<string, HostArgs>>;

/** A cluster whose endpoint may not be known before its machines are. */
export interface ClusterArgs extends Omit<
  Cluster,
  "kubernetes" | "endpoint" | "proxy" | "registries" | "controlPlane"
> {
  readonly kubernetes: pulumi.Input<string>;
  /** The credentials of backup destinations are secrets. */
  readonly controlPlane?: ControlPlaneSettings<pulumi.Input<string>>;
  /** Passwords are secrets. */
  readonly registries?: Registries<pulumi.Input<string>>;
  /** Proxy URLs are secrets. */
  readonly proxy?: Proxy<pulumi.Input<string>>;
  readonly endpoint: Omit<Endpoint<pulumi.Input<string>>, "published"> & {
    readonly published?: pulumi.Input<Endpoint["published"]>;
  };
  /** Images to preload on every node in addition to those of Kubernetes. @default [] */
  readonly extraImages?: readonly ExtraImage[];
}

/** A local machine: a container with only systemd and sshd. */
export class LocalMachine extends KeelsonResource {
  declare readonly address: pulumi.Output<string>;
  declare readonly port: pulumi.Output<number>;
  declare readonly user: pulumi.Output<string>;
  /** A secret. */
  declare readonly privateKey: pulumi.Output<string>;
  declare readonly hostKey: pulumi.Output<string>;
  /** The base URL of the fleet's HTTP mirror. */
  declare readonly mirror: pulumi.Output<string>;
  /** How many times the machine was started. */
  declare readonly starts: pulumi.Output<number>;
  /** Its API server's port on loopback, where `port` then is too. 0 if this computer has a route to `address`. */
  declare readonly apiPort: pulumi.Output<number>;
  declare readonly driver: pulumi.Output<DriverKind>;
  /** The state folder that it belongs to. */
  declare readonly folder: pulumi.Output<string>;

  constructor(name: string, args: LocalMachineInputs, options?: pulumi.CustomResourceOptions) {
    const outputs = [
      "address",
      "port",
      "user",
      "privateKey",
      "hostKey",
      "mirror",
      "starts",
      "apiPort",
      "driver",
      "folder",
    ];
    super("keelson:index:LocalMachine", name, withOutputs(args, outputs), options);
  }
}

export type PublishedPortArgs = ArgsOf<
  PublishedPortInputs,
  "name" | "machine",
  {
    /** Undefined while the Service has no address. */
    readonly target: pulumi.Input<PublishedPortInputs["target"]>;
  }
>;

/** A port on this computer's loopback address that leads into the network of local machines. */
export class PublishedPort extends KeelsonResource {
  /** 0 until it has had a target. */
  declare readonly localPort: pulumi.Output<number>;

  constructor(name: string, args: PublishedPortArgs, options?: pulumi.CustomResourceOptions) {
    super("keelson:index:PublishedPort", name, withOutputs(args, ["localPort"]), options);
  }
}

export interface ClusterIdentityArgs extends Omit<ClusterIdentityInputs, "adopted" | "recover"> {
  readonly adopted?: pulumi.Input<Identity>;
  readonly recover?: Pick<ClusterHostsArgs, "cluster" | "hosts"> &
    Pick<RestoreArgs, "snapshot" | "recoveryKey">;
}

/** A cluster's certificate authorities and keys. */
export class ClusterIdentity extends KeelsonResource {
  declare readonly clusterId: pulumi.Output<string>;
  declare readonly caCertificate: pulumi.Output<string>;
  /** A secret. */
  declare readonly identity: pulumi.Output<Identity>;

  constructor(name: string, args: ClusterIdentityArgs, options?: pulumi.CustomResourceOptions) {
    const outputs = ["clusterId", "caCertificate", "identity"];
    super("keelson:index:ClusterIdentity", name, withOutputs(args, outputs), options);
  }
}

export type ClusterHostsArgs = ArgsOf<
  ClusterHostsInputs,
  "clusterId" | "caCertificate" | "identity",
  {
    /** Without a Kubernetes version, an existing cluster keeps its running one. */
    readonly cluster: Omit<ClusterArgs, "kubernetes"> & Partial<Pick<ClusterArgs, "kubernetes">>;
    readonly hosts: HostRecordArgs;
    readonly leaving: Readonly<Record<string, WorkerRemovalArgs>>;
    readonly generations?: Readonly<Record<string, Generation>>;
    readonly restore?: { readonly snapshot?: string; readonly hosts: HostRecordArgs };
  }
>;

/**
 * Runs the preflight checks of a cluster, and reports all problems of all hosts in one error. Deleting it resets the
 * hosts.
 */
export class ClusterHosts extends KeelsonResource {
  /** The pinned SSH host keys, by host name. Undefined in the state of an older keelson version. */
  declare readonly pins: pulumi.Output<Readonly<Record<string, string>> | undefined>;
  /** The desired Kubernetes version. Undefined in the state of an older keelson version. */
  declare readonly kubernetes: pulumi.Output<string | undefined>;

  constructor(name: string, args: ClusterHostsArgs, options?: pulumi.CustomResourceOptions) {
    const inputs = {
      ...args,
      hosts: hostsWithSecrets(args.hosts),
      identity: pulumi.secret(args.identity),
      ...(args.restore && { restore: { ...args.restore, hosts: hostsWithSecrets(args.restore.hosts) } }),
    };
    super("keelson:index:ClusterHosts", name, withOutputs(inputs, ["pins", "kubernetes"]), options);
  }
}

/** Restores a cluster from an etcd snapshot. It applies only to the run with this ID. */
export interface RestoreArgs extends Pick<Restore, "snapshot" | "lostVolumes"> {
  readonly run: string;
  readonly recoveryKey?: pulumi.Input<string>;
  /** True if the stack does not have the cluster, so that its identity comes from the snapshot. @default false */
  readonly recoversIdentity?: boolean;
}

export type ControlPlaneArgs = ArgsOf<
  ControlPlaneInputs,
  "clusterId" | "identity",
  {
    readonly cluster: ClusterArgs;
    readonly hosts: HostRecordArgs;
    readonly generations?: Readonly<Record<string, Generation>>;
    readonly ahead?: HostRecordArgs;
    readonly restore?: RestoreArgs;
    readonly on?: HostClusterArgs;
    readonly pods?: HostedPods<pulumi.Input<string>>;
  }
>;

/** The cluster on which a hosted control plane runs. */
export interface HostClusterArgs {
  readonly clusterId: pulumi.Input<string>;
  readonly kubeconfig: pulumi.Input<string>;
  /** The run in which it is restored. */
  readonly restored?: string;
  /** Set if keelson bootstraps it. */
  readonly managed?: {
    readonly cluster: Partial<ClusterArgs>;
    readonly controlPlane: HostRecordArgs;
    /** The nodes that cannot pull images. */
    readonly preloaded?: Promise<HostRecordArgs>;
  };
}

export interface HostedEndpointArgs extends Omit<HostedEndpointInputs, "on" | "address"> {
  readonly on: HostClusterArgs;
  readonly address?: pulumi.Input<string>;
}

/** The namespace of a hosted control plane, with the load balancer of its API. Deleting it deletes the cluster's data. */
export class HostedEndpoint extends KeelsonResource {
  /** The IPv4 address of the API. */
  declare readonly ip: pulumi.Output<string>;

  constructor(name: string, args: HostedEndpointArgs, options?: pulumi.CustomResourceOptions) {
    const inputs = { ...args, on: hostClusterWithSecrets(args.on) };
    super("keelson:index:HostedEndpoint", name, withOutputs(inputs, ["ip"]), options);
  }
}

/** All control plane hosts of a cluster, managed as one resource. */
export class ControlPlane extends KeelsonResource {
  /** The admin kubeconfig, which points to the cluster's endpoint. A secret. */
  declare readonly kubeconfig: pulumi.Output<string>;
  /** When the admin certificate expires, in ISO 8601. */
  declare readonly expires: pulumi.Output<string>;
  declare readonly certificates: pulumi.Output<CertificateExpiry>;
  /** The origin and digests of what the hosts run. */
  declare readonly artifacts: pulumi.Output<ArtifactRecord>;
  /** Changes whenever one of its hosts joins. */
  declare readonly joined: pulumi.Output<string | undefined>;

  constructor(name: string, args: ControlPlaneArgs, options?: pulumi.CustomResourceOptions) {
    const inputs = {
      ...args,
      hosts: hostsWithSecrets(args.hosts),
      ahead: hostsWithSecrets(args.ahead ?? {}),
      ...(args.on && { on: hostClusterWithSecrets(args.on) }),
      identity: pulumi.secret(args.identity),
    };
    super(
      "keelson:index:ControlPlane",
      name,
      withOutputs(inputs, ["kubeconfig", "expires", "certificates", "artifacts", "joined"]),
      options,
    );
  }
}

export interface ClusterServicesArgs {
  readonly cluster: ClusterArgs;
  readonly clusterId: pulumi.Input<string>;
  readonly kubeconfig: pulumi.Input<string>;
  readonly controlPlane: HostRecordArgs;
  /** The run in which the cluster is restored. It makes the dependent resources reconcile. */
  readonly restored?: string;
}

/** The cluster's system components: CNI, CoreDNS and kube-proxy. */
export class ClusterServices extends KeelsonResource {
  constructor(
    name: string,
    args: ClusterServicesArgs & { readonly labels?: pulumi.Input<DeclaredLabels | undefined> },
    options?: pulumi.CustomResourceOptions,
  ) {
    const { kubeconfig, controlPlane } = args;
    const inputs = {
      ...args,
      kubeconfig: pulumi.secret(kubeconfig),
      controlPlane: hostsWithSecrets(controlPlane),
      ...(usesRecommendedDefaults() && { requireReachable: true }),
    };
    super("keelson:index:ClusterServices", name, inputs, options);
  }
}

/** Distinguishes successive machines under one host name: a counter, or the cloud's machine ID. */
export type Generation = pulumi.Input<number | string>;

/** How a worker is removed from its cluster. */
export interface WorkerRemovalArgs {
  /** How to drain the node. @default - pods get five minutes to terminate, and nothing is forced */
  readonly drain?: DrainPolicy;
  /** The maximum number of the pool's workers that may be unavailable. @default 1 */
  readonly maxUnavailable?: number;
}

export interface ClusterEndpointArgs extends ClusterServicesArgs {
  /** All hosts of the cluster. */
  readonly hosts: HostRecordArgs;
}

/** Completes a change of the endpoint, after all nodes have been updated. */
export class ClusterEndpoint extends KeelsonResource {
  constructor(name: string, args: ClusterEndpointArgs, options?: pulumi.CustomResourceOptions) {
    super("keelson:index:ClusterEndpoint", name, withHostSecrets(args), options);
  }
}

export interface NetworkCheckArgs extends ClusterEndpointArgs {
  /** The `joined` output of each host's resource, by the host's name. A host is checked when its value changes. */
  readonly joined: pulumi.Input<Readonly<Record<string, string>>>;
}

/** Checks that packets flow between hosts and pods, after a creation, join, upgrade or restore. */
export class NetworkCheck extends KeelsonResource {
  constructor(name: string, args: NetworkCheckArgs, options?: pulumi.CustomResourceOptions) {
    super("keelson:index:NetworkCheck", name, withHostSecrets(args), options);
  }
}

export interface LoadedImageArgs {
  readonly hosts: HostRecordArgs;
  readonly archive?: pulumi.Input<string>;
  /** The container engine that has the image, if there is no archive. */
  readonly engine?: pulumi.Input<string>;
  /** The checksum of the archive, or the ID of the image in the engine. */
  readonly sha256: pulumi.Input<string>;
  readonly image?: pulumi.Input<string>;
}

/** An image from an archive or a container engine, on every node of a LocalCluster. */
export class LoadedImage extends KeelsonResource {
  declare readonly tag: pulumi.Output<string>;
  declare readonly ref: pulumi.Output<string>;

  constructor(name: string, args: LoadedImageArgs, options?: pulumi.CustomResourceOptions) {
    const inputs = { ...args, hosts: hostsWithSecrets(args.hosts) };
    super("keelson:index:LoadedImage", name, withOutputs(inputs, ["tag", "ref"]), options);
  }
}

function withHostSecrets(args: ClusterEndpointArgs): pulumi.Inputs {
  const { kubeconfig, controlPlane, hosts } = args;
  const secrets = { kubeconfig: pulumi.secret(kubeconfig), controlPlane: hostsWithSecrets(controlPlane) };
  return { ...args, ...secrets, hosts: hostsWithSecrets(hosts) };
}

export type WorkerNodeArgs = ArgsOf<
  WorkerNodeInputs,
  "caCertificate",
  ClusterServicesArgs &
    Pick<HostArgs, "machineId"> & {
      readonly host: HostArgs;
      readonly artifacts?: pulumi.Input<ArtifactRecord>;
      readonly generation?: Generation;
    }
>;

/** One host of a pool as a node of the cluster. */
export class WorkerNode extends KeelsonResource {
  /** Changes whenever the host joins. */
  declare readonly joined: pulumi.Output<string | undefined>;

  constructor(name: string, args: WorkerNodeArgs, options?: pulumi.CustomResourceOptions) {
    const { kubeconfig, controlPlane, host } = args;
    const secrets = { kubeconfig: pulumi.secret(kubeconfig), controlPlane: hostsWithSecrets(controlPlane) };
    super(
      "keelson:index:WorkerNode",
      name,
      withOutputs({ ...args, ...secrets, host: hostWithSecrets(host) }, ["joined"]),
      // With --replace, Pulumi does not call Diff, and would remove the node after its replacement has joined.
      { deleteBeforeReplace: true, ...options },
    );
  }
}

/** A separate provider instance that runs a SOCKS proxy to a cluster's API through the cluster's hosts. */
export class ApiProxyProvider extends pulumi.ProviderResource {
  constructor(
    name: string,
    args: { readonly apiProxy: pulumi.Input<string> },
    options?: pulumi.ResourceOptions,
  ) {
    super("keelson", name, args, withProviderVersion(options));
  }
}

/** A kubeconfig that connects through the proxy of its `ApiProxyProvider`. */
export class ApiProxy extends KeelsonResource {
  /** A secret. */
  declare readonly kubeconfig: pulumi.Output<string>;

  constructor(
    name: string,
    args: { readonly kubeconfig: pulumi.Input<string>; readonly proxyUrl: pulumi.Input<string> },
    options?: pulumi.CustomResourceOptions,
  ) {
    super("keelson:index:ApiProxy", name, { ...args }, options);
  }
}

function hostClusterWithSecrets({ kubeconfig, managed, ...plain }: HostClusterArgs): pulumi.Inputs {
  const hosts = managed && {
    ...managed,
    controlPlane: hostsWithSecrets(managed.controlPlane),
    preloaded: managed.preloaded?.then(hostsWithSecrets),
  };
  return { ...plain, kubeconfig: pulumi.secret(kubeconfig), managed: hosts };
}

function hostsWithSecrets(hosts: HostRecordArgs): pulumi.Inputs {
  return Object.fromEntries(Object.entries(hosts).map(([name, host]) => [name, hostWithSecrets(host)]));
}

function hostWithSecrets(host: HostArgs): pulumi.Inputs {
  return { ...host, connection: connectionWithSecrets(host.connection) };
}

/** Marks the private keys and passwords of a connection and its bastions as secrets. */
export function connectionWithSecrets(connection: ConnectionArgs): pulumi.Inputs {
  const { privateKey, passphrase, sudoPassword, bastion, ...open } = connection;
  const secrets = Object.entries({ privateKey, passphrase, sudoPassword }).flatMap(([key, value]) =>
    value === undefined ? [] : [[key, pulumi.secret(value)] as const],
  );
  return {
    ...open,
    ...Object.fromEntries(secrets),
    ...(bastion === undefined ? {} : { bastion: connectionWithSecrets(bastion) }),
  };
}
