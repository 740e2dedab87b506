import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { localMachines } from "../../../internal/machines/index.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";
import { quote } from "../../../internal/shell/quote.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { pulumiStack } from "../../support/engine/pulumi-cli.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { waitForText } from "../../support/harness/wait-for-text.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
const up = ["up", "--yes"];
const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: ["w1"] }];
const volume = {
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name: "orders" },
  spec: {
    capacity: { storage: "1Gi" },
    accessModes: ["ReadWriteOnce"],
    local: { path: "/srv/orders" },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
  },
};

describeLong("the forced replacement of the resources of a running cluster", function () {
  this.timeout(2_400_000);
  const pulumi = pulumiStack("replaced", "test");
  const pool = new SshPool();
  const forgetSettings = (): Promise<void> =>
    rm(join(import.meta.dirname, "../../e2e/programs/replaced/Pulumi.test.yaml"), { force: true });
  let original: readonly string[];

  async function machine(name: string): Promise<{ address: string; privateKey: string; hostKey: string }> {
    const found =
      (await localMachines().inspect(`replaced-${name}`)) ?? assert.fail(`Machine ${name} is gone`);
    const { address, privateKey, hostKey } = found.machine;
    return { address, privateKey, hostKey };
  }

  async function on(name: string, command: string): Promise<string> {
    return (await pool.get(name, await machine(name)).run(command)).stdout;
  }

  const uids = (what: string): Promise<string> =>
    on(
      "cp1",
      `${kubectl} get ${what} -o custom-columns=:metadata.name,:metadata.uid,:metadata.deletionTimestamp`,
    );

  /** Waits for the app to respond, and returns what no replacement may change. */
  async function appAndData(): Promise<readonly string[]> {
    const url = `http://${(await machine("w1")).address}:30080/readyz`;
    await waitForText("the app", /^200$/, () =>
      fetch(url, { method: "HEAD", signal: AbortSignal.timeout(5000) }).then(
        ({ status }) => String(status),
        String,
      ),
    );
    return [
      await uids("-n shop namespaces,deployments,pods,services,pvc,pv"),
      await on("cp1", "sha256sum /etc/kubernetes/pki/ca.crt"),
      await on("w1", "cat /srv/orders/first"),
    ];
  }

  before(async function () {
    skipWithoutLocalMachines(this);
    await forgetSettings();
    succeed(await pulumi(["stack", "init"]));
    succeed(await pulumi(up));
    await on("w1", "mkdir -p /srv/orders && echo paid > /srv/orders/first");
    await on("cp1", `echo ${quote(JSON.stringify(volume))} | ${kubectl} create -f -`);
    original = await appAndData();
  });

  after(async () => {
    await pool.close();
    for (const name of await localMachines().list("replaced")) await localMachines().destroy(name);
    await forgetSettings();
  });

  it("leaves the app and its data intact, or is refused, for each resource in the state", async () => {
    const { stdout } = succeed(await pulumi(["stack", "export"]));
    const { deployment } = JSON.parse(stdout) as { deployment: { resources: { urn: string }[] } };
    const emptyWorker = await uids("node w2");
    const refused: string[] = [];

    for (const { urn } of deployment.resources) {
      const { exitCode, output } = await pulumi([
        ...up,
        skipPreview({ because: "the update must refuse by itself" }),
        "--replace",
        urn,
      ]);

      const name = /\w+::[^:]+$/.exec(urn)?.[0] ?? urn;
      console.log(`      ${name}: ${exitCode === 0 ? "replaced" : "refused"}`);
      if (exitCode !== 0) assert.match(output, /KEELSON_(REMOVAL_REFUSED|DRAIN_BLOCKED)/);
      // Pulumi's summary leaves out default providers.
      else if (!urn.includes("pulumi:providers:")) assert.match(output, /\d+ replaced/);
      assert.deepEqual(await appAndData(), original, output);
      if (exitCode !== 0) refused.push(name);
    }

    assert.deepEqual(refused.sort(), [
      "ClusterHosts::edge",
      "ClusterIdentity::edge",
      "ControlPlane::edge",
      "LocalMachine::cp1",
      "LocalMachine::w1",
      "LocalMachine::w2",
      "WorkerNode::edge-w1",
    ]);
    assert.notEqual(await uids("node w2"), emptyWorker);
  });

  it("is refused in a preview that reads nothing first", async () => {
    for (const [target, code] of [
      ["**:ClusterHosts::edge", /KEELSON_REMOVAL_REFUSED/],
      ["**:WorkerNode::edge-w1", /KEELSON_DRAIN_BLOCKED/],
    ] as const) {
      const { exitCode, output } = await pulumi(["preview", "--run-program", "--target-replace", target]);

      assert.notEqual(exitCode, 0, output);
      assert.match(output, code);
    }
  });

  it("keeps the app if another provider process deletes its old copy", async () => {
    const targets = ["**:providers:keelson::*", "**:AppliedSet::**", "**:DeletionGuard::**"];

    const { output } = succeed(await pulumi([...up, ...targets.flatMap((each) => ["--replace", each])]));

    assert.match(output, /AppliedSet .*deleted original/);
    assert.deepEqual(await appAndData(), original);
  });

  it("leaves a stack that a run with --run-program repairs, and that then has no changes", async () => {
    await on("cp1", `${kubectl} -n kube-system delete deployment coredns`);

    succeed(await pulumi([...up, "--run-program"]));

    assert.match(await uids("-n kube-system deployments"), /coredns/);
    succeed(await pulumi(["preview", "--expect-no-changes"]));
  });
});
