// What must hold for a cluster after each step of a LifecycleStory.
import assert from "node:assert/strict";
import { defaultKubernetes } from "../../../clusters/kubernetes-versions.ts";
import type { HardenedStack } from "../hardening/hardened-stack.ts";
import { succeed } from "../harness/command.ts";
import { eventually } from "../platform/gateway-requests.ts";

/** Starts a pod on each node, because a Node's status may be stale, or come from a snapshot. */
export async function assertPodsStart(cluster: HardenedStack, prefix: string): Promise<void> {
  try {
    for (const node of nodesOf(cluster)) await cluster.kubectl(runPod(`${prefix}-${node}`, node));
    // After several restarts of the API server, a kubelet's watches back off for up to a minute.
    await cluster.kubectl("wait pod -l story --for=condition=Ready --timeout=90s");
  } catch (error) {
    assert.fail(`${String(error)}\n${await cluster.kubectl("describe pod -l story")}`);
  } finally {
    // A pod without a controller would block the next drain.
    await cluster.kubectl("delete pod -l story --grace-period=1 --timeout=60s");
  }
}

/** The declared nodes are Ready and not cordoned, and every Kubernetes component has the declared version. */
export async function assertNodes(cluster: HardenedStack): Promise<void> {
  const version = `v${cluster.options.kubernetes ?? defaultKubernetes}`;
  const nodes = nodesOf(cluster);
  const components = [
    ...cluster.hosts.planes.flatMap(() => ["apiserver", "controller-manager", "scheduler"]),
    ...nodes.map(() => "proxy"),
  ];
  // A kubelet replaces a mirror pod some time after the static pod, and Kubernetes' pod garbage collector takes up to
  // 80 seconds to remove the kube-proxy pod of a deleted Node.
  await eventually(async () => {
    const rows = await cluster.kubectl("get nodes --no-headers | awk '{ print $1, $2, $5 }'");
    assert.deepEqual(rows.trim().split("\n"), nodes.map((name) => `${name} Ready ${version}`).toSorted());
    const images = await cluster.kubectl(
      "-n kube-system get pods -o 'jsonpath={.items[*].spec.containers[*].image}'",
    );
    assert.deepEqual(
      images.match(/kube-(apiserver|controller-manager|scheduler|proxy):\S+/g)?.toSorted(),
      components.map((name) => `kube-${name}:${version}`).toSorted(),
    );
  }, 120);
}

/** The app answers with the declared release at every node. */
export async function assertAppAnswers(cluster: HardenedStack): Promise<void> {
  await cluster.stack.waitForRollout(cluster.hosts.planes[0] ?? "");
  await eventually(async () => {
    for (const node of nodesOf(cluster)) {
      const url = `http://${cluster.stack.machine(node).address}:30080`;
      const options = { signal: AbortSignal.timeout(3000), headers: { connection: "close" } };
      const response = await fetch(url, options).catch((error: unknown) =>
        assert.fail(`${node}: ${String(error)}`),
      );
      assert.partialDeepStrictEqual(await response.json(), { version: cluster.settings().release });
    }
  }, 60);
}

/** The story has exactly these Secrets, and etcd has plaintext only if the cluster is not hardened. */
export async function assertData(cluster: HardenedStack, secrets: readonly string[]): Promise<void> {
  const values = await cluster.kubectl("get secrets -l story -o 'jsonpath={.items[*].data.step}'");
  assert.deepEqual(
    values
      .split(" ")
      .filter(Boolean)
      .map((value) => atob(value))
      .toSorted(),
    secrets.toSorted(),
  );
  await cluster.assertStored(cluster.options.hardening === undefined ? ["database", "snapshot"] : []);
}

/** A preview, which reads the hosts and the cluster first, has no changes. */
export async function assertNothingPending(cluster: HardenedStack): Promise<void> {
  succeed(await cluster.stack.pulumi(["preview", "--diff", "--expect-no-changes"], cluster.settings()));
}

function nodesOf({ hosts }: HardenedStack): readonly string[] {
  return [...hosts.planes, ...hosts.workers];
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
    tolerations: [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists" }],
    containers: [{ name: "demo", image, securityContext, readinessProbe }],
  };
  return `run ${name} -l story=yes --image=${image} --overrides='${JSON.stringify({ spec })}'`;
}
