import assert from "node:assert/strict";
import * as bootstrap from "../../../bootstrap/index.ts";
import { completeEndpoint, type EndpointSpec } from "../../../clusters/endpoint.ts";
import { watchApi } from "../kube/api-watch.ts";
import type { LocalFleet } from "./local-fleet.ts";

const kubectl = "/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf";

/** Moves a running cluster through each kind of endpoint, and back to its control plane host's address. */
export function itChangesItsEndpoint(runningFleet: () => LocalFleet): void {
  let fleet: LocalFleet;

  before(() => {
    fleet = runningFleet();
  });

  /** Applies the whole cluster with an endpoint, and returns what was done. */
  async function apply(spec: EndpointSpec | undefined): Promise<readonly string[]> {
    const { operation, intents } = fleet.operation();
    const { controlPlane, worker, identity } = fleet;
    const endpoint = completeEndpoint(spec, { [controlPlane.name]: controlPlane.nodeAddress });
    const hosts = [controlPlane, worker];
    await bootstrap.applyCluster(operation, { cluster: { ...fleet.cluster, endpoint }, identity, hosts });
    return intents;
  }

  async function run(host: "controlPlane" | "worker", command: string): Promise<string> {
    return (await fleet.runner(fleet[host]).run(command)).stdout.trim();
  }

  async function serverOf(host: "controlPlane" | "worker", path: string): Promise<string> {
    return await run(host, `sed -n 's/^ *server: //p' ${path}`);
  }

  /** Checks that the worker's kubelet and admin.conf use the endpoint, and that both nodes are Ready. */
  async function assertServes(server: string): Promise<void> {
    assert.equal(await serverOf("worker", "/etc/kubernetes/kubelet.conf"), server);
    assert.equal(await serverOf("controlPlane", "/etc/kubernetes/admin.conf"), server);
    const nodes = await run("controlPlane", `${kubectl} get nodes --no-headers`);
    assert.equal(nodes.match(/\bReady\b/g)?.length, 2, nodes);
  }

  it("is one host's address at first", async () => {
    await assertServes(`https://${fleet.controlPlane.nodeAddress}:6443`);
    assert.deepEqual(await apply(undefined), []);
  });

  it("moves to node-local load balancers while the API stays available", async () => {
    const watch = watchApi(fleet.controlPlane.nodeAddress);
    const intents = await apply("nodeLocal");
    assert.deepEqual((await watch.end()).failures, []);
    assert.ok(
      intents.includes(`${fleet.worker.name}: start the node-local API load balancer (HAProxy)`),
      intents.join("\n"),
    );
    await assertServes("https://127.0.0.1:7443");
    assert.deepEqual(await apply("nodeLocal"), []);
  });

  it("restarts a node-local load balancer that was killed", async () => {
    const pid = "systemctl show -p MainPID --value keelson-balancer.service";
    const before = await run("worker", pid);
    await run("worker", `kill -9 ${before}`);
    await fleet
      .runner(fleet.worker)
      .run(`until [ "$(${pid})" != 0 ] && [ "$(${pid})" != ${before} ]; do :; done`);
    await assertServes("https://127.0.0.1:7443");
  });

  it("moves to a virtual IP, and removes the load balancers", async () => {
    const address = fleet.controlPlane.nodeAddress.replace(/\d+$/, "200");
    const watch = watchApi(fleet.controlPlane.nodeAddress);
    const intents = await apply({ vip: address });
    assert.deepEqual((await watch.end()).failures, []);
    assert.ok(
      intents.includes(`${fleet.worker.name}: remove the node-local API load balancer (HAProxy)`),
      intents.join("\n"),
    );
    await assertServes(`https://${address}:6443`);
    assert.match(await run("controlPlane", "ip -o -4 address show"), /\.200\/32/);
    assert.deepEqual(await apply({ vip: address }), []);
  });

  it("moves back to node-local load balancers, and removes the virtual IP", async () => {
    const intents = await apply("nodeLocal");
    assert.ok(
      intents.includes(`${fleet.controlPlane.name}: remove the virtual IP (keepalived)`),
      intents.join("\n"),
    );
    await assertServes("https://127.0.0.1:7443");
    assert.doesNotMatch(await run("controlPlane", "ip -o -4 address show"), /\.200\/32/);
    assert.deepEqual(await apply("nodeLocal"), []);
  });

  it("moves to one host's address in the run in which a worker joins", async () => {
    const { worker, identity } = fleet;
    await bootstrap.resetHosts(fleet.operation().operation, {
      clusterId: identity.clusterId,
      hosts: [worker],
    });
    await run("controlPlane", `${kubectl} delete node ${worker.nodeName}`);
    const intents = await apply(undefined);
    assert.ok(intents.includes(`${worker.name}: join the cluster with kubeadm`), intents.join("\n"));
    await assertServes(`https://${fleet.controlPlane.nodeAddress}:6443`);
    // A new Node is Ready before its CNI pod is.
    await run("controlPlane", `${kubectl} -n kube-system rollout status daemonset/canal --timeout=120s`);
    assert.deepEqual(await apply(undefined), []);
  });
}
