import assert from "node:assert/strict";
import { defaultKubernetes } from "../../../clusters/kubernetes-versions.ts";
import { waitForApp } from "../../../scripts/local/clusters.ts";
import { resolveBundle } from "../../../internal/toolchain/index.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { succeed } from "../../support/harness/command.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { previousKubernetes } from "../../support/clusters/previous-kubernetes.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

const kubectl = "/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf";
const [former, later] = [previousKubernetes, defaultKubernetes];
const client = "/etc/kubernetes/pki/apiserver-kubelet-client";

/** The kubeadm of this version puts an administrator group into the API server's client certificate. Later ones do not. */
const withGroup = "1.35.4";

describe("upgrades of a cluster with old certificates, of which the last is rolled back", function () {
  this.timeout(1_800_000);
  this.bail(true);
  let stack: MetalStack;
  let snapshot: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    for (const version of [withGroup, later]) await resolveBundle(version, { extraImages: ["demo"] });
    stack = await MetalStack.open("rollback");
    await stack.boot("cp1", "w1");
    await stack.up(cluster(withGroup));
  });

  after(() => stack.close());

  function cluster(kubernetes: string): Settings {
    return {
      kubernetes,
      controlPlane: { hosts: stack.hosts("cp1"), backup: {} },
      pools: { general: { hosts: stack.hosts("w1") } },
      release: "1",
    };
  }

  async function assertRuns(version: string): Promise<void> {
    const fields = String.raw`{range .items[*]}{.status.nodeInfo.kubeletVersion}{.spec.containers[*].image}{"\n"}{end}`;
    const listed = await stack.run("cp1", `${kubectl} get nodes,pods -A -o jsonpath='${fields}'`);
    const found = listed.split("\n").filter((line) => /^v1|kube-(api|proxy|sch|con)/.test(line));
    assert.deepEqual(
      found.map((line) => line.split(":").at(-1)),
      Array.from({ length: 7 }, () => `v${version}`),
    );
    await waitForApp([`http://${stack.machine("w1").address}:30080`]);
  }

  /**
   * Gives the cluster the certificate and the RBAC objects that it has 165 days after that kubeadm created it. An upgrade
   * keeps certificates that are less than a day old, so it would not renew those of a new cluster.
   */
  async function age(): Promise<void> {
    await stack.run(
      "cp1",
      `set -e; cd /etc/kubernetes/pki
      echo extendedKeyUsage=clientAuth >/run/client.ext
      openssl req -new -key ${client}.key -subj /O=kubeadm:cluster-admins/CN=kube-apiserver-kubelet-client |
        openssl x509 -req -CA ca.crt -CAkey ca.key -days 200 -extfile /run/client.ext -out ${client}.crt
      ${kubectl} delete clusterrolebinding kubeadm:apiserver-kubelet-client --ignore-not-found`,
    );
  }

  async function assertRenewed(): Promise<void> {
    const subject = await stack.run("cp1", `openssl x509 -in ${client}.crt -noout -subject`);
    assert.doesNotMatch(subject, /cluster-admins/);
    assert.notEqual(await stack.run("cp1", `${kubectl} -n kube-system logs etcd-cp1 --tail 1`), "");
  }

  it("renews the API server's client certificate for a patch, and kubectl logs still works", async () => {
    await age();

    await stack.up(cluster(former));

    await assertRenewed();
  });

  it("reaches the next minor version, and renews that certificate too", async () => {
    await age();
    await stack.run("cp1", `${kubectl} create configmap before-the-upgrade`);

    await stack.up(cluster(later));

    await assertRuns(later);
    await assertRenewed();
    await stack.run("cp1", `${kubectl} create configmap after-the-upgrade`);
    succeed(await stack.keelson(["snapshot", "create"], cluster(later)));
  });

  it("is refused without a restore, and with a snapshot of the later version", async () => {
    const plain = await stack.pulumi(["preview"], cluster(former));
    const latest = await stack.keelson(["restore", "ha", "--preview"], cluster(former));

    assert.match(plain.output, /cannot be downgraded[^]*keelson restore ha SNAPSHOT/);
    assert.notEqual(latest.exitCode, 0);
    snapshot =
      /restore "(\S+)", the latest compatible snapshot/.exec(latest.output)?.[1] ??
      assert.fail(latest.output);
  });

  it("restores the previous version on all nodes, with its data", async () => {
    succeed(await stack.keelson(["restore", "ha", snapshot, "--preview"], cluster(former)));

    succeed(await stack.keelson(["restore", "ha", snapshot, "--yes"], cluster(former)));

    await assertRuns(former);
    await assertRenewed();
    const names = await stack.run("cp1", `${kubectl} get configmaps -o name`);
    assert.match(names, /before-the-upgrade/);
    assert.doesNotMatch(names, /after-the-upgrade/);
    succeed(await stack.pulumi(["preview", "--expect-no-changes"], cluster(former)));
  });
});
