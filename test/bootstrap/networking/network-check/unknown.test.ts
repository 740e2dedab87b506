import assert from "node:assert/strict";
import { checkNetwork } from "../../../../bootstrap/networking/network-check/check-network.ts";
import { withTimeoutScale } from "../../../../internal/waiting/timeout-scale.ts";
import { cluster, clusterHost, operationOn } from "../../../support/bootstrap/bootstrap.ts";
import type { Answer } from "../../../support/kube/api-server.ts";
import { FakeCluster, fakeNode, fakePod } from "../../../support/kube/fake-cluster.ts";
import { fakePool, FakeRunner } from "../../../support/ssh/fake-runner.ts";

interface Scene {
  /** The API server's answer to the creation of one resource. */
  readonly refuses?: readonly [resource: string, status: number, reason: string, message: string];
  readonly conditions?: readonly { type: string; status: string; lastTransitionTime?: string }[];
  readonly pod?: object;
  /** Whether the node is lost once the pod exists. */
  readonly dies?: boolean;
  readonly podSelector?: object;
  readonly isBlocked?: boolean;
}

const ready = { type: "Ready", status: "True" };
const running = { phase: "Running", podIP: "10.244.0.5" };

describe("the network check of a cordoned node", () => {
  let api: FakeCluster;

  afterEach(() => api.stop());

  function apply(path: string, body: object, { refuses, dies, pod = running }: Scene): Answer {
    if (refuses && path.includes(`/${refuses[0]}/`))
      return { status: refuses[1], body: { reason: refuses[2], message: refuses[3] } };
    if (!path.includes("/pods/")) return { body };
    const created = { ...fakePod("probe", "w1"), ...body, status: pod };
    api.pods.set("probe", created);
    if (dies) api.nodes.set("w1", fakeNode("w1", { ready: false }));
    return { body };
  }

  async function warningsOf(scene: Scene): Promise<readonly string[]> {
    const { conditions = [ready], podSelector, isBlocked } = scene;
    api = await FakeCluster.start([
      { ...fakeNode("w1", { spec: { unschedulable: true } }), status: { conditions } },
    ]);
    api.lists["networkpolicies"] = podSelector ? [{ metadata: { name: "deny" }, spec: { podSelector } }] : [];
    api.answer = ({ method, path, body }) => {
      if (path.endsWith("/coredns")) return { body: { spec: { template: {} } } };
      return method === "PATCH" ? apply(path, body as object, scene) : undefined;
    };
    const runner = new FakeRunner("w1").when(
      ["true", ""],
      [
        "sh -s",
        `joined\n${["0", "1"].map((number) => `${number} ${isBlocked ? "un" : ""}answered\n`).join("")}`,
      ],
    );
    const warnings: string[] = [];
    const { operation } = operationOn([], {
      pool: fakePool(runner),
      onWarning: ({ message }) => warnings.push(message),
    });
    runner.dialer = api.dial;
    const hosts = [{ ...clusterHost("worker"), connection: { address: "127.0.0.1" } }];
    await checkNetwork(operation, {
      cluster,
      hosts,
      access: { kubeconfig: api.kubeconfig, controlPlane: hosts },
      waits: !isBlocked,
    });
    return warnings;
  }

  const obstacles: Readonly<Record<string, readonly [Scene, RegExp]>> = {
    "a policy forbids NodePorts": [{ refuses: ["services", 422, "Invalid", "no NodePorts"] }, /no NodePorts/],
    "a quota refuses the pod": [{ refuses: ["pods", 403, "Forbidden", "exceeded quota"] }, /exceeded quota/],
    "a webhook is down": [{ refuses: ["jobs", 500, "InternalError", "failed calling webhook"] }, /webhook/],
    "a NetworkPolicy selects the pod": [{ podSelector: {}, isBlocked: true }, /NetworkPolicy "deny"/],
    "the node is lost": [{ conditions: [{ ...ready, status: "Unknown" }] }, /w1: .*does not report/],
    "the node is lost meanwhile": [{ dies: true, pod: { phase: "Pending" } }, /w1: .*does not report/],
    "the node has long been NotReady": [
      { conditions: [{ ...ready, status: "False", lastTransitionTime: "2020-01-01T00:00:00Z" }] },
      /NotReady/,
    ],
    "the disk is full": [{ conditions: [ready, { type: "DiskPressure", status: "True" }] }, /disk pressure/],
    "the kubelet rejects the pod": [{ pod: { phase: "Failed", reason: "OutOfcpu" } }, /OutOfcpu/],
    "the pod is being deleted": [{ pod: { phase: "Failed" } }, /was stopped/],
    "the image is missing": [
      { pod: { containerStatuses: [{ state: { waiting: { reason: "ErrImagePull" } } }] } },
      /ErrImagePull/,
    ],
  };
  for (const [what, [scene, reason]] of Object.entries(obstacles)) {
    it(`gives one warning if ${what}`, async () => {
      const warnings = await warningsOf(scene);

      assert.equal(warnings.length, 1);
      assert.match(warnings.join(), /partly unknown/);
      assert.match(warnings.join(), reason);
    });
  }

  it("passes under a NetworkPolicy that allows the traffic", async () => {
    assert.deepEqual(await warningsOf({ podSelector: {} }), []);
  });

  it("fails if packets are lost and a NetworkPolicy selects only other pods", async () => {
    const scene = { podSelector: { matchLabels: { app: "web" } }, isBlocked: true };

    await assert.rejects(
      withTimeoutScale({ timeoutScale: 0.05 }, () => warningsOf(scene)),
      /KEELSON_NETWORK_BLOCKED/,
    );
  });
});
