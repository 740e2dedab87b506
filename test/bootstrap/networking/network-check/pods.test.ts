import assert from "node:assert/strict";
import { CheckPods } from "../../../../bootstrap/networking/network-check/pods.ts";
import type { KubeClient, KubeRequest } from "../../../../internal/kube/client.ts";

describe("the pods of a diagnosis", function () {
  this.timeout(60_000);
  const node = { status: { conditions: [{ type: "Ready", status: "True" }] } };
  const pod = (nodeName: string, status: object) => ({
    metadata: { name: nodeName },
    spec: { nodeName },
    status,
  });

  it("name the node that does not start its pod, with the kubelet's warning", async () => {
    const lists = {
      pods: [pod("w1", { phase: "Running", podIP: "10.244.1.9" }), pod("w2", { phase: "Pending" })],
      events: [{ message: "no IP addresses available in range" }],
    };
    const request = ({ path }: KubeRequest) =>
      Promise.resolve({ items: lists[path.split("/").at(-1) as "pods"] });
    const client = { request, find: () => Promise.resolve(node) } as unknown as KubeClient;

    const found = await new CheckPods(client, new AbortController().signal).addresses(
      50_000,
      () => undefined,
      0,
    );

    assert.deepEqual([...found], [["w2", { why: "no IP addresses available in range" }]]);
  });
});
