import assert from "node:assert/strict";
import { waitForApp } from "../../../scripts/local/clusters.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { killAt } from "../clusters/killable-run.ts";
import { defaultKubernetes } from "../../../clusters/kubernetes-versions.ts";
import { previousKubernetes } from "../clusters/previous-kubernetes.ts";
import { succeed } from "../harness/command.ts";
import type { HardenedStack } from "./hardened-stack.ts";

export const steps = [
  "upgrade",
  "rotate the CAs",
  "take a snapshot",
  "restore the snapshot",
  "replace the worker",
  "replace the control plane host",
  "reboot both hosts",
  "cut the control plane's power",
  "kill a run",
] as const;

export type Step = (typeof steps)[number];

/** A cluster of two hosts that both run pods, and the data that it must have after each step. */
export class LifecycleStory {
  readonly #cluster: HardenedStack;
  #plane = "cp1";
  #worker = "w1";
  #hostsSoFar = 1;
  #checks = 0;
  #secrets: readonly string[] = [];
  #snapshot = { path: "", secrets: this.#secrets };

  constructor(cluster: HardenedStack) {
    this.#cluster = cluster;
  }

  async create(): Promise<void> {
    this.#cluster.isSchedulable = true;
    await this.#cluster.create(this.#hosts(), { hardening: "cis", kubernetes: previousKubernetes });
  }

  take(step: Step): Promise<unknown> {
    const cluster = this.#cluster;
    const actions: Record<Step, () => Promise<unknown>> = {
      upgrade: () => this.#up({ kubernetes: defaultKubernetes }),
      "rotate the CAs": async () => {
        await this.#up({ keyGeneration: (cluster.options.keyGeneration ?? 1) + 1 });
        await this.#up();
      },
      "take a snapshot": async () => {
        this.#snapshot = { path: await cluster.snapshot(), secrets: this.#secrets };
      },
      "restore the snapshot": async () => {
        await cluster.restore(this.#snapshot.path);
        this.#secrets = this.#snapshot.secrets;
      },
      "replace the worker": () => this.#replaceWorker(() => Promise.resolve()),
      "replace the control plane host": () => this.#replacePlane(),
      "reboot both hosts": async () =>
        succeed(await cluster.stack.keelson(["reboot", "--yes"], cluster.settings())),
      "cut the control plane's power": () => this.#cutPower(),
      "kill a run": () =>
        this.#replaceWorker(() =>
          killAt("WorkerNode:join", "run", (env) =>
            cluster.stack.pulumi(["up", "--yes", "--skip-preview"], cluster.settings(), env),
          ),
        ),
    };
    return actions[step]();
  }

  /** New pods start on both nodes, the data is as expected, and the preview is empty. Then it writes more data. */
  async check(): Promise<void> {
    const cluster = this.#cluster;
    this.#checks += 1;
    const name = `step-${String(this.#checks)}`;
    const nodes = [this.#plane, this.#worker];
    for (const node of nodes) await cluster.kubectl(runPod(`${name}-${node}`, node));
    // After several restarts of the API server, a kubelet's watches back off for up to a minute.
    await cluster
      .kubectl("wait pod -l story --for=condition=Ready --timeout=90s")
      .catch(async (cause: unknown) => {
        throw new Error(`A new pod has not started:\n${await cluster.kubectl("describe pod -l story")}`, {
          cause,
        });
      });
    await cluster.kubectl("delete pod -l story --grace-period=1");
    await waitForApp(nodes.map((node) => `http://${cluster.stack.machine(node).address}:30080`));

    assert.deepEqual(await this.#namesOf("nodes"), nodes);
    assert.deepEqual(await this.#namesOf("secrets -l story"), this.#secrets.toSorted());
    await cluster.assertStored([]);
    succeed(await cluster.stack.pulumi(["preview", "--diff", "--expect-no-changes"], cluster.settings()));

    await cluster.kubectl(`create secret generic ${name} --from-literal=step=${name}`);
    await cluster.kubectl(`label secret ${name} story=yes`);
    this.#secrets = [...this.#secrets, name];
  }

  async #namesOf(what: string): Promise<readonly string[]> {
    const names = await this.#cluster.kubectl(`get ${what} -o 'jsonpath={.items[*].metadata.name}'`);
    return names.split(" ").filter(Boolean).toSorted();
  }

  #hosts(): { planes: readonly string[]; workers: readonly string[] } {
    return { planes: [this.#plane], workers: [this.#worker] };
  }

  async #up(options: HardenedStack["options"] = {}): Promise<void> {
    this.#cluster.options = { ...this.#cluster.options, ...options };
    await this.#cluster.stack.up(this.#cluster.settings());
  }

  async #replaceWorker(firstAttempt: () => Promise<void>): Promise<void> {
    const former = this.#worker;
    this.#worker = `w${String((this.#hostsSoFar += 1))}`;
    await this.#cluster.declare(this.#hosts());
    await firstAttempt();
    await this.#up();
    await this.#cluster.stack.destroy(former);
  }

  async #replacePlane(): Promise<void> {
    const former = this.#plane;
    this.#plane = `cp${String((this.#hostsSoFar += 1))}`;
    await this.#cluster.declare(this.#hosts());
    await this.#up();
    await this.#cluster.stack.destroy(former);
  }

  /** No run follows, so the cluster has to come back by itself. Statuses are stale until its system pods have restarted. */
  async #cutPower(): Promise<void> {
    const { stack } = this.#cluster;
    await stack.powerOff(this.#plane);
    await stack.powerOn(this.#plane);
    await waitFor({
      what: "the control plane to come back",
      deadlineMs: 180_000,
      probe: async () => {
        await stack.run(this.#plane, "pidof calico-node kube-proxy kube-controller-manager >/dev/null");
        await waitForApp([`http://${stack.machine(this.#plane).address}:30080`]);
        return this.#cluster.kubectl("wait -A pod --all --for=condition=Ready --timeout=10s");
      },
    });
  }
}

/** The kubectl arguments for a pod that the "restricted" Pod Security level admits. */
function runPod(name: string, nodeName: string): string {
  const securityContext = {
    allowPrivilegeEscalation: false,
    capabilities: { drop: ["ALL"] },
    runAsNonRoot: true,
    runAsUser: 65532,
    seccompProfile: { type: "RuntimeDefault" },
  };
  const image = "keelson.dev/demo:1";
  const readinessProbe = { httpGet: { path: "/readyz", port: 8080 }, periodSeconds: 1 };
  const spec = {
    nodeSelector: { "kubernetes.io/hostname": nodeName },
    containers: [{ name: "demo", image, securityContext, readinessProbe }],
  };
  return `run ${name} -l story=yes --image=${image} --overrides='${JSON.stringify({ spec })}'`;
}
