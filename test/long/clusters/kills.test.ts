import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { paths } from "../../../bootstrap/core/host/paths.ts";
import { clusterServicesOf } from "../../../bootstrap/networking/services/index.ts";
import { controlPlanePlan, workerPlan } from "../../../bootstrap/phases/plan/plan.ts";
import { localMachines } from "../../../internal/machines/index.ts";
import { processesIn } from "../../../internal/machines/nspawn/cgroups.ts";
import { defaultLayout } from "../../../internal/machines/folders.ts";
import { machinePaths } from "../../../internal/machines/nspawn/layout.ts";
import { readCgroups } from "../../../internal/machines/nspawn/supervisor.ts";
import { fleetName } from "../../../stacks/components/cluster-types/fleet-name.ts";
import { bundle, cluster } from "../../support/bootstrap/bootstrap.ts";
import { KillableRun, killAt, killProcess, type Start } from "../../support/clusters/killable-run.ts";
import { onMachine } from "../../support/clusters/on-machine.ts";
import { phasesWithWork } from "../../support/bootstrap/phases-with-work.ts";
import { succeed } from "../../support/harness/command.ts";
import { pulumiStack } from "../../support/engine/pulumi-cli.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const project = "one-cluster";
const stack = "kills";
const configuration = join(import.meta.dirname, "../../e2e/programs", project, `Pulumi.${stack}.yaml`);
const fleet = fleetName(project, stack);
const controlPlane = `${fleet}-solo-cp1`;
const worker = `${fleet}-solo-w1`;

/** Damage that triggers a phase which a new host would skip. These stops run in this order, after all the others. */
const damages: Readonly<Record<string, () => Promise<unknown>>> = {
  "WorkerNode:swap": () => onMachine(worker, addSwap),
  "WorkerNode:Node ready": async () => {
    await onMachine(controlPlane, `${kubectl} delete node w1 && ${kubectl} ${deletePods}`);
    await onMachine(worker, "rm -f /etc/cni/net.d/*");
  },
  "WorkerNode:registration": () => onMachine(controlPlane, `${kubectl} delete node w1`),
  "WorkerNode:kubelet running": () => onMachine(worker, "systemctl stop kubelet"),
  "ControlPlane:etcd mark": () => onMachine(controlPlane, `rm ${paths.etcdMark}`),
  "ControlPlane:node settings": () =>
    onMachine(controlPlane, `${kubectl} annotate node cp1 keelson.dev/host-`),
  // A new host may get its timer while the system services are being planned, before the run stops at those.
  "ControlPlane:certificate renewal": () => onMachine(controlPlane, `rm ${paths.renewalScript}`),
  "ControlPlane:swap": () => onMachine(controlPlane, addSwap),
  "ControlPlane:kubelet running": () => onMachine(controlPlane, "systemctl stop kubelet"),
  // No run removes this rule, so the API server cannot come back before the run has reached the phase.
  "ControlPlane:API ready": () => onMachine(controlPlane, `nft '${refuseApi}'`),
};
/** Undoes the damage that a run does not repair. */
const repairs: typeof damages = {
  "ControlPlane:API ready": () => onMachine(controlPlane, "nft delete table inet test"),
};
const refuseApi = [
  "add table inet test",
  "add chain inet test input { type filter hook input priority 0; }",
  "add rule inet test input tcp dport 6443 reject with tcp reset",
].join("; ");
const addSwap = "echo '/swap none swap sw 0 0' >>/etc/fstab";
/** A Node that registers again has no pod network until its CNI pods are recreated. */
const deletePods = "-n kube-system delete pods --field-selector spec.nodeName=w1 --force --grace-period=0";
const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";

const services = clusterServicesOf(cluster, bundle).map(({ title }) => title);
const titles = {
  // The control plane starts to install the system services right after kubeadm init.
  ControlPlane: phasesWithWork(controlPlanePlan, "controlPlane").flatMap((title) =>
    title === "initialize" ? [title, ...services.slice(0, 1)] : [title],
  ),
  ClusterServices: services,
  WorkerNode: phasesWithWork(workerPlan, "worker"),
};
const boundaries = Object.entries(titles).flatMap(([kind, list]) => list.map((title) => `${kind}:${title}`));
/** Earlier runs prepared the worker in parallel, so its machine is recreated here to give every phase work. */
const firstOfWorker = boundaries.find((stop) => stop.startsWith("WorkerNode:"));
const stops = [...boundaries.filter((stop) => !(stop in damages)), ...Object.keys(damages)];

describe("a run that is killed", function () {
  this.timeout(1_200_000);
  const pulumi = pulumiStack(project, stack);
  const atOnce = skipPreview({ because: "the test kills the update at a given step" });
  const up: Start = (env) => pulumi(["up", "--yes", atOnce], { env });
  const upOneByOne: Start = (env) => pulumi(["up", "--yes", atOnce, "--parallel", "1"], { env });

  before(async function () {
    skipWithoutLocalMachines(this);
    // An interrupted run leaves the file, with the salt of another passphrase.
    await rm(configuration, { force: true });
    succeed(await pulumi(["stack", "init"]));
  });

  after(async () => {
    for (const machine of await localMachines().list(fleet)) await localMachines().destroy(machine);
    await rm(configuration, { force: true });
  });

  for (const [index, stop] of stops.entries()) {
    const victim = index % 2 === 0 ? "run" : "provider";
    it(`resumes after killing its ${victim === "run" ? "processes" : "provider"} at ${stop}`, async () => {
      if (stop === firstOfWorker) await localMachines().destroy(worker);
      await damages[stop]?.();

      await killAt(stop, victim, index % 4 < 2 ? up : upOneByOne);

      await repairs[stop]?.();
    });

    if (stop === "ControlPlane:initialize") insideInit();
    if (stop === "WorkerNode:join") insideJoin();
  }

  it("converges after all the kills", async () => {
    succeed(await pulumi(["up", "--yes"]));

    assert.deepEqual(await readyNodes(), ["cp1", "w1"]);
  });

  it("has no changes and no pending operations left", async () => {
    // A Node can be Ready before its CNI pod is.
    await onMachine(controlPlane, `${kubectl} -n kube-system rollout status daemonset/canal --timeout=120s`);

    succeed(await pulumi(["preview", "--expect-no-changes"]));

    const { stdout } = succeed(await pulumi(["stack", "export"]));
    assert.doesNotMatch(stdout, /pending_operations/);
  });

  it("leaves nothing when its cluster is destroyed one resource at a time", async () => {
    succeed(await pulumi(["destroy", "--yes", "--parallel", "1", "--remove"]));

    assert.deepEqual(await localMachines().list(fleet), []);
  });

  function insideInit(): void {
    const initialized = "etc/keelson/initialized";
    const etcd = "etc/kubernetes/manifests/etcd.yaml";

    it("resumes after it and kubeadm were killed right after generating the certificates", async () => {
      const certificate = "etc/kubernetes/pki/apiserver.crt";
      assert.equal(await changeOf(controlPlane, certificate), undefined);
      const run = new KillableRun(up);
      await run.until("certificates", () => changeOf(controlPlane, certificate));
      await Promise.all([killUnit(controlPlane, "keelson-run-kubeadm-init.service"), run.kill()]);

      assert.equal(await changeOf(controlPlane, initialized), undefined);
    });

    it("resumes after a kill and a power loss right after etcd's manifest was written", async () => {
      const before = await changeOf(controlPlane, etcd);
      const run = new KillableRun(up);
      await run.until("etcd's manifest", async () => {
        const now = await changeOf(controlPlane, etcd);
        return now === before ? undefined : now;
      });
      await Promise.all([localMachines().powerOff(controlPlane), run.kill()]);

      assert.equal(await changeOf(controlPlane, initialized), undefined);
    });
  }

  function insideJoin(): void {
    it("resumes after a kill and a power loss while the kubelet started", async () => {
      const run = new KillableRun(up);
      await run.until("the kubelet starts", async () =>
        (await processesOf(worker, "kubelet.service")).length > 0 ? true : undefined,
      );
      await Promise.all([localMachines().powerOff(worker), run.kill()]);

      const { data } = machinePaths(defaultLayout(), fleet, worker);
      assert.ok(readdirSync(join(data, "kubelet/pki")).includes("kubelet-client-current.pem"));
    });
  }

  async function readyNodes(): Promise<string[]> {
    const rows = (await onMachine(controlPlane, `${kubectl} get nodes --no-headers`)).trim().split("\n");
    return rows
      .map((row) => row.split(/\s+/))
      .filter(([, status]) => status === "Ready")
      .map(([name = ""]) => name);
  }
});

/** When a file of a machine was last written, in milliseconds; undefined if there is none. */
async function changeOf(machine: string, path: string): Promise<number | undefined> {
  const { upper } = machinePaths(defaultLayout(), fleet, machine);
  return await stat(join(upper, path)).then(
    ({ mtimeMs }) => mtimeMs,
    () => undefined,
  );
}

/** The host PIDs of the processes in a machine's systemd unit. */
async function processesOf(machine: string, unit: string): Promise<readonly number[]> {
  const cgroups = await readCgroups(machinePaths(defaultLayout(), fleet, machine));
  return await processesIn(cgroups.map((cgroup) => join(cgroup, "payload/system.slice", unit)));
}

async function killUnit(machine: string, unit: string): Promise<void> {
  const pids = await processesOf(machine, unit);
  assert.notEqual(pids.length, 0, `${unit} does not run`);
  for (const pid of pids) killProcess(pid);
}
