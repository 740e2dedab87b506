import assert from "node:assert/strict";
import type { Node, Pod } from "../../../internal/kube/model/kinds.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { askApp } from "../../support/clusters/failover.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { succeed } from "../../support/harness/command.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const role = "node-role.kubernetes.io/control-plane";
const excluded = "node.kubernetes.io/exclude-from-external-load-balancers";

/** A volume of cp1 that a claim holds. */
const volume = JSON.stringify({
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name: "notes" },
  spec: {
    capacity: { storage: "1Gi" },
    accessModes: ["ReadWriteOnce"],
    local: { path: "/srv" },
    claimRef: { namespace: "demo", name: "notes" },
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [
          { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["cp1"] }] },
        ],
      },
    },
  },
});

describe("a control plane that runs apps", function () {
  this.timeout(600_000);
  let stack: MetalStack;
  let server = "cp1";

  before(async function () {
    skipWithoutLocalMachines(this);
    stack = await MetalStack.open("schedulable");
    await stack.boot("cp1", "cp2", "w1");
  });

  after(() => stack.close());

  const cluster = (controlPlane: Partial<Settings["controlPlane"]>, ...workers: string[]): Settings => ({
    controlPlane: { hosts: stack.hosts(server), labels: { tier: "edge" }, ...controlPlane },
    pools: { general: { hosts: stack.hosts(...workers) } },
    platform: { storage: true },
    release: "1",
  });
  const kubectl = (words: string): Promise<string> =>
    stack.run(server, `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);
  const node = async (): Promise<Node> => JSON.parse(await kubectl(`get node ${server} -o json`)) as Node;
  const taints = async (): Promise<readonly string[]> =>
    ((await node()).spec?.taints ?? []).map(({ key }) => key);
  const appNodes = async (): Promise<readonly (string | undefined)[]> => {
    await kubectl("-n demo rollout status deployment/demo --timeout=90s");
    const { items } = JSON.parse(await kubectl("-n demo get pods -o json")) as { items: Pod[] };
    return items.filter(({ metadata }) => !metadata.deletionTimestamp).map(({ spec }) => spec?.nodeName);
  };
  /** The requests in a static pod's manifest, and whether the kubelet reserves anything. */
  const reservations = async (): Promise<string> => {
    const manifests = "/etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/manifests/kube-apiserver.yaml";
    const requests = await stack.run(server, `sed -n 's/^ *\\(cpu\\|memory\\): //p' ${manifests} | xargs`);
    const cpus = await kubectl(
      `get node ${server} -o jsonpath='{.status.capacity.cpu} {.status.allocatable.cpu}'`,
    );
    const [capacity, allocatable] = cpus.trim().split(" ");
    return `${requests.trim()}${capacity === allocatable ? "" : " reserved"}`;
  };
  const refusal = async (settings: Settings): Promise<string> => {
    const { exitCode, output } = await stack.pulumi(["preview"], settings);
    assert.notEqual(exitCode, 0, output);
    return output;
  };

  it("is required for add-ons without workers, before a host is changed", async () => {
    assert.match(
      await refusal(cluster({})),
      /platform\.storage: no node can run its pods[^]*controlPlane\.schedulable/,
    );
  });

  it("serves an app from one server, with resources reserved from the start", async () => {
    const { log } = await stack.up(cluster({ schedulable: true }));

    await askApp(stack.machine("cp1").address, AbortSignal.timeout(10_000));
    const { labels = {} } = (await node()).metadata;
    assert.deepEqual([await taints(), excluded in labels, labels["tier"]], [[], false, "edge"]);
    assert.equal(await reservations(), "250m 384Mi 250m 640Mi reserved");
    assert.doesNotMatch(log, /restart (etcd|the API server|the kubelet)/);
    succeed(
      await stack.pulumi(["preview", "--refresh", "--expect-no-changes"], cluster({ schedulable: true })),
    );
  });

  it("loses the taint again after drift, and keeps the taints of others", async () => {
    await kubectl(`taint node cp1 ${role}:NoSchedule example.org/old:PreferNoSchedule`);

    await stack.up(cluster({ schedulable: true }, "w1"), "--refresh");

    assert.deepEqual(await taints(), ["example.org/old"]);
  });

  it("moves its apps to the workers when it is turned off, unless they have volumes on it", async () => {
    await kubectl(`apply -f - <<'END'\n${volume}\nEND`);
    assert.match(await refusal(cluster({}, "w1")), /turn off controlPlane\.schedulable[^]*claim demo\/notes/);
    await kubectl("delete pv notes");

    await stack.up(cluster({}, "w1"));

    const { metadata, spec } = await node();
    assert.deepEqual(await appNodes(), ["w1", "w1"]);
    assert.deepEqual((await taints()).toSorted(), ["example.org/old", role]);
    assert.deepEqual([metadata.labels?.[excluded], spec?.unschedulable], ["", undefined]);
    assert.equal(await reservations(), "100m 100Mi 250m");
  });

  it("takes over the apps of the last worker when it is turned on", async () => {
    await stack.up(cluster({ schedulable: true }));

    assert.deepEqual(await appNodes(), ["cp1", "cp1"]);
    assert.equal(await reservations(), "250m 384Mi 250m 640Mi reserved");
  });

  it("is drained when its host is replaced, and loses a volume only with consent", async () => {
    await kubectl(`apply -f - <<'END'\n${volume}\nEND`);
    server = "cp2";
    const refused = await stack.pulumi(
      ["up", "--yes", skipPreview({ because: "the update must refuse by itself" })],
      cluster({ schedulable: true }),
    );
    assert.match(refused.output, /claim demo\/notes[^]*controlPlane\.drain\.force/);
    assert.doesNotMatch(await stack.run("cp2", "ls /etc/kubernetes/manifests || true"), /etcd/);

    const { log } = await stack.up(cluster({ schedulable: true, drain: { force: true } }));

    assert.match(log, /drain the Node: evict \d+ pods \(demo\//);
    assert.match(log, /data will be lost because drain\.force is set/);
    assert.deepEqual(await appNodes(), ["cp2", "cp2"]);
    await askApp(stack.machine("cp2").address, AbortSignal.timeout(10_000));
    assert.equal(await reservations(), "250m 384Mi 250m 640Mi reserved");
  });
});
