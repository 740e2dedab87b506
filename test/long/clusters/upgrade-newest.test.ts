import assert from "node:assert/strict";
import { defaultKubernetes, etcdImageTag, newestKubernetes } from "../../../clusters/kubernetes-versions.ts";
import { HaFleet } from "../../support/clusters/ha-fleet.ts";
import { ageKubeletClient, assertKubeletClientRenewed } from "../../support/clusters/kubelet-client.ts";
import { previousKubernetes } from "../../support/clusters/previous-kubernetes.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
const planes = ["cp1", "cp2", "cp3"];
/** Its kubeadm defaults to a different etcd than keelson runs. */
const newest = newestKubernetes.at(-1) ?? "";
/** The kubeadm of this version puts an administrator group into the API server's client certificate. Later ones do not. */
const withGroup = "1.35.4";

describe("the upgrade of a control plane and a worker to Kubernetes 1.37, across two minor versions", function () {
  this.timeout(1_500_000);
  let fleet: HaFleet;

  before(async function () {
    skipWithoutLocalMachines(this);
    fleet = await HaFleet.open("upgrade");
    fleet.spec = { kubernetes: withGroup };
    await fleet.boot("cp1", "w1");
    await fleet.apply(["cp1"]);
  });

  after(() => fleet.close());

  const ask = (words: string): Promise<string> => fleet.run("cp1", `${kubectl} ${words}`);

  async function versions(): Promise<string> {
    const fields = String.raw`{range .items[*]}{.status.nodeInfo.kubeletVersion}{.spec.containers[*].image}{"\n"}{end}`;
    const lines = (await ask(`get nodes,pods -A -o jsonpath='${fields}'`)).trim().split("\n");
    return [...new Set(lines.filter((line) => /^v1|kube-(api|proxy|sch|con)/.test(line)))].sort().join(" ");
  }

  it("starts with a patch that renews the API server's client certificate, and kubectl logs still works", async () => {
    await ageKubeletClient(fleet);
    fleet.spec = { kubernetes: previousKubernetes };

    await fleet.apply(["cp1"]);

    await assertKubeletClientRenewed(fleet);
  });

  it("previews exactly the changes that it then applies", async () => {
    fleet.spec = { kubernetes: newest };

    const preview = await fleet.apply(["cp1"], { preview: true });
    const { intents } = await fleet.apply(["cp1"]);

    assert.deepEqual([...intents].sort(), [...preview.intents].sort());
  });

  it("leaves no component on a previous version, and no changes", async () => {
    const names = ["apiserver", "controller-manager", "proxy", "scheduler"];
    const images = names.map((name) => `registry.k8s.io/kube-${name}:v${newest}`);

    assert.equal(await versions(), [...images, `v${newest}`].join(" "));
    assert.deepEqual((await fleet.apply(["cp1"])).intents, []);
  });

  it("refuses a downgrade", async () => {
    fleet.spec = { kubernetes: defaultKubernetes };

    await assert.rejects(
      fleet.apply(["cp1"]),
      new RegExp(`runs Kubernetes ${newest} and cannot be downgraded to ${defaultKubernetes}`),
    );
  });

  it("gives joining control plane hosts the same etcd as the first", async () => {
    fleet.spec = { kubernetes: newest };
    await fleet.boot("cp2", "cp3");

    await fleet.apply(planes);

    assert.match(await ask("get nodes --no-headers"), new RegExp(`^(\\w+ +Ready .*v${newest}\\n){4}$`));
    const manifest = await fleet.run("cp3", "cat /etc/kubernetes/manifests/etcd.yaml");
    assert.ok(manifest.includes(`etcd:${etcdImageTag}`), manifest);
    assert.deepEqual((await fleet.apply(planes)).intents, []);
  });
});

describe("a new cluster of Kubernetes 1.37", function () {
  this.timeout(1_500_000);
  let fleet: HaFleet;

  before(async function () {
    skipWithoutLocalMachines(this);
    fleet = await HaFleet.open("newest");
    await fleet.boot("cp1", "w1");
  });

  after(() => fleet.close());

  it("is created, and its pods keep running while a different containerd build is replaced", async () => {
    fleet.spec = { kubernetes: newest };
    await fleet.apply(["cp1"]);
    const onWorker = (script: string): Promise<string> => fleet.run("w1", `cd /usr/local/bin && ${script}`);
    const running = "sha256sum </proc/$(systemctl show -P MainPID containerd)/exe";
    const before = await onWorker(`${running}; pidof kube-proxy`);
    await onWorker(
      "cp containerd other && echo >>other && mv other containerd && systemctl restart containerd",
    );
    assert.notEqual(await onWorker(`${running}; pidof kube-proxy`), before);

    await fleet.apply(["cp1"]);

    assert.equal(await onWorker(`${running}; pidof kube-proxy`), before);
    assert.deepEqual((await fleet.apply(["cp1"])).intents, []);
  });
});
