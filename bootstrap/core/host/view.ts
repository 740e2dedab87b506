import { createHash } from "node:crypto";
import type { Cluster, ClusterHost } from "../../../clusters/cluster.ts";
import type { HostFacts } from "../../../clusters/facts.ts";
import type { Identity } from "../../../clusters/identity.ts";
import type { Action, Runner } from "../../../internal/ssh/runner.ts";
import type { Bundle } from "../../../internal/toolchain/bundle/bundle.ts";
import type { NodeFacts } from "./node-facts.ts";
import type { Clock, Intent, StackName } from "./operation.ts";

/** The input to a phase: a host's current facts and its desired state. */
export interface HostView {
  readonly facts: HostFacts;
  readonly host: ClusterHost;
  readonly cluster: Cluster;
  readonly clusterId: string;
  /** The Pulumi stack of this run. @default - none */
  readonly owner?: StackName | undefined;
  /** The host's `generation` in the program, or empty if it has none. @default - the recorded one is kept */
  readonly hostGeneration?: string | undefined;
  readonly caCertificate: string;
  /** For the host's own architecture. */
  readonly bundle: Bundle;
  /** How files reach the host if it cannot download them. @default - each is uploaded to it */
  readonly supply?: { readonly peers: readonly Peer[]; readonly clock?: Clock };
  /** The host's Node. Undefined if there is none, or no API yet. */
  readonly node: NodeFacts | undefined;
}

/** A control plane host that can relay uploaded files. */
export interface Peer {
  readonly runner: Runner;
  /** Its node address. */
  readonly address: string;
}

/** A control-plane host's view: the only one with private keys in it. */
export interface ControlPlaneView extends HostView {
  readonly identity: Identity;
  /** The generation of the cluster's etcd data that a new member gets. */
  readonly generation: number;
  /** The snapshot from which the cluster is initialized. @default - it starts empty */
  readonly snapshot?: { readonly name: string } | undefined;
  /** Where to reach the API while only hosts that are being removed serve it. @default - the endpoint */
  readonly entrance?: Pick<Cluster["endpoint"], "host" | "port">;
  /**
   * Whether a restarted API server verifies kubelets against the cluster CA. @default - unchanged; true for a new
   * server
   */
  readonly verifiesKubelets?: boolean;
  /** The SANs of the API server certificates. */
  readonly apiNames: readonly string[];
  /** The node addresses of all control-plane hosts, by logical name. */
  readonly peers: Readonly<Record<string, string>>;
}

/** One idempotent step. Planning is pure, and an empty plan means that the postcondition holds. */
export interface Phase<View extends HostView = HostView> {
  readonly title: string;
  readonly plan: (view: View) => readonly Change[];
  /** The phases of the same step, identified by title, that must finish first. @default - none */
  readonly after?: (view: View) => readonly Pick<Phase, "title">[];
  /** Whether it changes only the Node, so that the host's facts need not be gathered again. @default - false */
  readonly changesOnlyNode?: (view: View) => boolean;
  /**
   * Whether no later phase depends on its changes, so verification can wait until facts are next gathered. @default
   * false
   */
  readonly isVerifiedLater?: true;
}

/** One change to a host: its description and its work. Only `runPlan` runs the work. */
export interface Change extends Pick<Intent, "kind"> {
  readonly intent: string;
  readonly work: Work;
  /** Whether the host behaves as before, so that the program's hooks need not run. @default false */
  readonly skipsHooks?: true;
  /** For a wait: what has happened if it succeeded and is then needed again. */
  readonly relapse?: string;
}

export interface Work {
  (context: ChangeContext): Promise<void>;
  /** All that the work does, if it comes from `perform`. */
  readonly actions?: readonly Action[];
}

export interface ChangeContext {
  readonly runner: Runner;
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
}

export interface WantedFile {
  readonly path: string;
  readonly content: string;
  /** @default 0o644 */
  readonly mode?: number;
}

/** Whether a file on the host differs from the desired content or mode. */
export function differs(facts: HostFacts, { path, content, mode = 0o644 }: WantedFile): boolean {
  const file = facts.files[path];
  return file?.sha256 !== sha256(content) || file.mode !== mode.toString(8);
}

/** Work that only writes files and runs commands. Consecutive changes of this kind in a phase share one SSH command. */
export function perform(...actions: readonly Action[]): Work {
  const work = ({ runner, signal }: ChangeContext): Promise<void> => runner.runAll(actions, { signal });
  return Object.assign(work, { actions });
}

/** The change that writes the files that differ. Empty if none does. */
export function writeFiles(
  facts: HostFacts,
  intent: string,
  files: readonly WantedFile[],
): readonly Change[] {
  const wrong = files.filter((file) => differs(facts, file));
  return wrong.length === 0 ? [] : [{ intent, work: perform(...wrong) }];
}

export function sha256(content: string): string {
  return createHash("sha256").update(content).digest("hex");
}

/** Whether the host is a container, which shares its kernel, swap and firmware with the underlying machine. */
export function isContainer({ virtualization }: HostFacts): boolean {
  return containers.has(virtualization);
}

const containers = new Set([
  "container-other",
  "docker",
  "lxc",
  "lxc-libvirt",
  "openvz",
  "podman",
  "systemd-nspawn",
]);
