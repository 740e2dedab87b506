import { compareVersions } from "../../../clusters/kubernetes-versions.ts";
import type {
  ClusterChange,
  ClusterGateRequest,
  ClusterGateResult,
} from "../../../fleet/driver/cluster-waves.ts";
import {
  type ClusterChecks,
  isUnchecked,
  waitUntilClusterHealthy,
} from "../../../fleet/health/cluster-gate.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { text } from "../../../internal/kube/model/fields.ts";
import { Node } from "../../../internal/kube/model/kinds.ts";
import { pause } from "../../../internal/waiting/pause.ts";
import { promiseOf } from "../../pulumi-internals/promise-of.ts";
import { connectRecorded } from "../../state/connect-recorded.ts";
import { type Member, type Members, settle } from "./members.ts";
import type { RecordedCluster } from "./recorded-clusters.ts";
import type { ClientAccess } from "../../../fleet/store/stack-records.ts";

/** How long a gate waits for this run's changes to machines or apps. They may depend on a cluster that waits for it. */
const patienceMs = 60_000;

export interface UpgradeSetup extends Pick<ClusterChange, "due" | "unverified"> {
  readonly members: Members;
  readonly recorded: ReadonlyMap<string, RecordedCluster | undefined>;
  readonly checks: () => Promise<ClusterChecks>;
  readonly deadlineSeconds: number;
  /** Gives a cluster's resources the new version. */
  readonly release: (cluster: string) => void;
  readonly onStatus: (line: string) => void;
}

/** A Kubernetes upgrade as a change for `changeInWaves`. Pulumi does the work, and this waits for it. */
export class ClusterUpgrade implements ClusterChange {
  readonly name = "the upgrade";
  readonly due: ReadonlySet<string>;
  readonly unverified: ReadonlySet<string>;
  readonly #setup: UpgradeSetup;
  readonly #released = new Set<string>();
  /** The clusters that Pulumi is working on. */
  readonly #busy = new Set<string>();

  constructor(setup: UpgradeSetup) {
    this.#setup = setup;
    this.due = setup.due;
    this.unverified = setup.unverified;
  }

  readonly apply = async (cluster: string): Promise<void> => {
    const member = this.#member(cluster);
    // The version cannot be withdrawn. A cluster that got it first would be upgraded after its timeout, without a gate.
    await this.#waitForInputs(member);
    this.#released.add(cluster);
    this.#setup.release(cluster);
    await this.#waitForUpdate(member);
  };

  readonly verify = async (cluster: string, request: ClusterGateRequest): Promise<ClusterGateResult> => {
    const { members, recorded, checks } = this.#setup;
    const member = this.#member(cluster);
    if (isUnchecked((await checks()).ignore, cluster)) return { state: "verified" };
    const { inputs, access } = member.declared();
    const { host = "" } = member;
    // The resources of a hosted cluster wait for the upgrade of its host cluster.
    const waitsForHost = this.due.has(host) && !this.#released.has(host);
    if (request.isBefore || waitsForHost) {
      // This run may start its machines.
      if (!waitsForHost) await atMost(patienceMs, promiseOf(inputs), request.signal);
      return withClient(recorded.get(cluster)?.access, (client) => this.#gate(cluster, client, request));
    }
    await this.#waitForInputs(member);
    await this.#waitForUpdate(member);
    // This run may have the fix for an app.
    await atMost(patienceMs, members.appsSettled(cluster), request.signal);
    return withClient(await promiseOf(access), async (client) => {
      const isChanged = this.due.has(cluster) || this.unverified.has(cluster);
      const behind = isChanged ? await findOlderVersion(client, member, request.signal) : undefined;
      if (behind === undefined) return this.#gate(cluster, client, request);
      return { state: "skipped", reason: `this run has not upgraded cluster "${cluster}", where ${behind}` };
    });
  };

  async #gate(name: string, client: KubeClient, request: ClusterGateRequest): Promise<ClusterGateResult> {
    const { checks, onStatus } = this.#setup;
    const onWaiting = (reasons: readonly string[]): void => {
      onStatus(`${name}: ${reasons[0] ?? "healthy, and waiting for the soak time"}`);
    };
    return waitUntilClusterHealthy({ name, client }, await checks(), { ...request, onWaiting });
  }

  /** An upgrade has its own timeouts, and may wait for a maintenance window. Only its start has a deadline here. */
  async #waitForInputs({ name, declared }: Member): Promise<void> {
    const { inputs } = declared();
    const { deadlineSeconds } = this.#setup;
    for (let wasIdle = false; !(await atMost(deadlineSeconds * 500, promiseOf(inputs)));) {
      if (wasIdle && this.#busy.size === 0) throw stillWaiting(name, deadlineSeconds);
      wasIdle = this.#busy.size === 0;
    }
  }

  async #waitForUpdate({ name, declared }: Member): Promise<void> {
    this.#busy.add(name);
    const hasSucceeded = await settle(declared().resources);
    this.#busy.delete(name);
    if (!hasSucceeded)
      throw new KeelsonError("KEELSON_COMMAND_FAILED", "its update has failed", {
        fix: "Pulumi shows the cause on the cluster's resources",
      });
  }

  #member(cluster: string): Member {
    const member = this.#setup.members.clusters.get(cluster);
    if (member !== undefined) return member;
    throw new KeelsonError("KEELSON_INTERNAL", `Cannot upgrade cluster "${cluster}": it is not declared`);
  }
}

function stillWaiting(cluster: string, seconds: number): KeelsonError {
  return new KeelsonError(
    "KEELSON_TIMEOUT",
    `its resources are still waiting for others after ${seconds} s`,
    {
      fix: `If cluster "${cluster}" depends on another cluster, put that one into an earlier wave`,
    },
  );
}

/** Resolves with whether the work has ended in time. */
async function atMost(ms: number, work: Promise<unknown>, signal?: AbortSignal): Promise<boolean> {
  const ended = new AbortController();
  const timer = pause(ms, signal === undefined ? ended.signal : AbortSignal.any([signal, ended.signal]));
  const hasEnded = await Promise.race([Promise.allSettled([work]).then(() => true), timer.then(() => false)]);
  ended.abort();
  return hasEnded;
}

async function withClient(
  access: ClientAccess | undefined,
  work: (client: KubeClient) => Promise<ClusterGateResult>,
): Promise<ClusterGateResult> {
  if (access?.kubeconfig === undefined) return { state: "silent" };
  const client = await connectRecorded(access);
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

/** Pulumi reports success for the resources that `--target` leaves out, so only the cluster can tell. */
async function findOlderVersion(
  client: KubeClient,
  { kubernetes, declared }: Member,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (kubernetes === undefined) return undefined;
  const api = new KubeApi(client, signal);
  const { nodeNames } = declared();
  const nodes = (await api.list(Node)).filter(({ metadata }) => nodeNames.includes(metadata.name));
  const running = [
    ["the API server", (await api.version()).gitVersion],
    ...nodes.map((node) => [`node "${node.metadata.name}"`, text(node, "status.nodeInfo.kubeletVersion")]),
  ];
  // A managed cluster reports a version such as v1.35.2-eks-4f2a1c, and its cloud may have upgraded it further.
  const isBehind = (version: string): boolean =>
    compareVersions(/\d+\.\d+\.\d+/u.exec(version)?.[0] ?? "0", kubernetes) < 0;
  return running.find(([, version = ""]) => isBehind(version))?.join(" runs ");
}
