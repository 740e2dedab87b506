import assert from "node:assert/strict";
import { appendFile, copyFile, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gatherFacts } from "../../../bootstrap/inspection/facts/gather.ts";
import { residue } from "../../../bootstrap/nodes/reset/residue.ts";
import type { Machine } from "../../../internal/machines/driver.ts";
import { localMachines } from "../../../internal/machines/index.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { revisionOf } from "../../../scripts/release/tags.ts";
import { ask } from "../../support/apps/app-answers.ts";
import { dataTemplate, useHelm, writeChart } from "../../support/charts/charts.ts";
import { hasCommit } from "../../support/package/commit-sources.ts";
import { earlierRelease } from "../../support/package/earlier-release.ts";
import { type EngineOptions, EngineProject } from "../../support/engine/project.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipBecause, skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const commit = revisionOf("0.3.0");
const fleet = "migration";
/** Each engine's Workload has the engine's name, and answers on this port. */
const ports = { objects: 30_080, set: 30_081 };
const up = ["up", "--yes"];

/** The upgrade notes name Canal, CoreDNS, kube-proxy and the pods of constructs. Those of a chart must stay. */
const isReplaced = (pod: string): boolean =>
  /^(kube-system (canal|coredns|kube-proxy)|(objects|set) web)-/.test(pod);

/** A new password would change the checksum, and so replace the pod. */
const database = {
  "templates/all.yaml": `{{- $password := randAlphaNum 24 }}
${dataTemplate("Secret", "db", "data", "password: {{ b64enc $password }}")}---
apiVersion: apps/v1
kind: Deployment
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata:
      labels: { app: db }
      annotations: { checksum: {{ sha256sum $password | quote }} }
    spec:
      securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: db
          image: keelson.dev/demo:1
          envFrom: [{ secretRef: { name: db } }]
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
`,
};

/**
 * Migrates a stack whose commit kept its apps in a release store on one computer. Every command after the migration has
 * a new, empty home folder.
 */
describeLong(`A stack on bare metal created by keelson 0.3.0`, () => {
  const pool = new SshPool();
  const cleanups: (() => Promise<void>)[] = [];
  let cp1: Machine;
  let w1: Machine;
  let project: EngineProject;
  let laptop: EngineOptions;
  let original: Awaited<ReturnType<typeof observe>>;
  let migrated: typeof original;

  const sh = async (machine: Machine, command: string): Promise<string> =>
    (await pool.get(machine.name, machine).run(command)).stdout;
  const kubectl = (words: string): Promise<string> =>
    sh(cp1, `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);
  const columns = async (what: string, ...paths: readonly string[]): Promise<readonly string[]> => {
    const fields = [".metadata.namespace", ".metadata.name", ...paths].map((path) => `{${path}}`).join(" ");
    const text = await kubectl(`get ${what} -A -o jsonpath='{range .items[*]}${fields}{"\\n"}{end}'`);
    return text.trim().split("\n");
  };
  const ofApps = (lines: readonly string[]): readonly string[] =>
    lines.filter((line) => /^(objects|set) (?!keelson-)/.test(line));
  const observe = async () => ({
    // Includes the pods of the control plane.
    pods: await columns("pods", ".metadata.uid", ".status.containerStatuses[*].containerID"),
    objects: ofApps(
      await columns("deploy,svc,secret,sa,netpol,pdb", ".kind", ".metadata.uid", ".metadata.generation"),
    ),
    secrets: ofApps(await columns("secrets", ".data")),
    units: await Promise.all(
      [cp1, w1].map((machine) => sh(machine, "systemctl show -p Id -p InvocationID kubelet containerd")),
    ),
  });
  const untilServing = async (): Promise<void> => {
    await kubectl("wait deploy --all -A --for condition=Available --timeout 180s");
    for (const port of Object.values(ports)) {
      await waitFor({
        what: `port ${port} to answer`,
        deadlineMs: 60_000,
        probe: () => ask({ address: w1.address, port }).catch(() => undefined),
      });
    }
  };

  useHelm();

  before(async function () {
    // With an empty cache, this builds the commit's version of Kubernetes.
    this.timeout(3_600_000);
    skipWithoutLocalMachines(this);
    if (!(await hasCommit(commit))) skipBecause(this, `this clone does not reach back to ${commit}`);
    const earlier = await earlierRelease(commit, []);
    const folder = await mkdtemp(join(tmpdir(), "keelson-migration-"));
    for (const each of [earlier.folder, folder]) cleanups.push(() => rm(each, { recursive: true }));
    const boot = (name: string): Promise<Machine> => {
      cleanups.push(() => localMachines().destroy(`${fleet}-${name}`));
      return localMachines().create({ name: `${fleet}-${name}`, fleet });
    };
    [cp1, w1] = await Promise.all([boot("cp1"), boot("w1")]);
    const settings = { cp1: declared(cp1), w1: declared(w1), database: writeChart(folder, database) };
    const env = {
      ...earlier.env,
      PULUMI_BACKEND_URL: `file://${folder}`,
      TEST_SETTINGS: join(folder, "settings.json"),
    };
    await writeFile(env.TEST_SETTINGS, JSON.stringify(settings), { mode: 0o600 });
    const program = await readFile(new URL("../../e2e/programs/migration/index.ts", import.meta.url), "utf8");
    const old = await EngineProject.create({
      program,
      defaults: "compatible",
      env,
      checkout: earlier.folder,
    });
    project = await EngineProject.create({ program, defaults: "compatible", env });
    for (const each of [old, project]) cleanups.push(() => each.remove());
    laptop = { env: { KEELSON_STATE: join(project.folder, "../laptop") } };

    await old.must("prod", ["stack", "init"]);
    await old.must(
      "prod",
      [...up, skipPreview({ because: "the preview of an earlier release cannot be fixed any more" })],
      laptop,
    );
    await copyFile(join(old.folder, "Pulumi.prod.yaml"), join(project.folder, "Pulumi.prod.yaml"));
    await untilServing();
    await kubectl("wait pods --all -A --for condition=Ready --timeout 180s");
    original = await observe();
    assert.equal(ofApps(original.pods).length, 4);
    assert.equal(original.secrets.filter((line) => /password/i.test(line)).length, 4);
  });

  after(async () => {
    await pool.close();
    for (const cleanup of cleanups) await cleanup();
  });

  it("replaces only the pods that the upgrade notes name, restarts no kubelet, and keeps its passwords", async () => {
    await project.must("prod", ["up", "--yes"], laptop);
    await rm(join(project.folder, "../laptop"), { recursive: true });

    migrated = await waitFor({
      what: "the replaced pods to be gone",
      deadlineMs: 120_000,
      probe: async () => {
        const now = await observe();
        const isSettled = now.pods.length === original.pods.length;
        return isSettled && !now.pods.some((pod) => isReplaced(pod) && original.pods.includes(pod))
          ? now
          : undefined;
      },
    });
    const kept = ({ pods }: typeof original) => pods.filter((pod) => !isReplaced(pod));
    const objects = original.objects.map((line) => line.replace(/( web Deployment \S+) 1$/, "$1 2"));
    // containerd restarts for its new version, and its containers keep running.
    const unitsOf = ({ units }: typeof original) =>
      units.map((text) => text.replace(/(?<=Id=containerd\.service\nInvocationID=)\w+/, ""));
    assert.deepEqual(
      { ...migrated, pods: kept(migrated), units: unitsOf(migrated) },
      { ...original, objects, pods: kept(original), units: unitsOf(original) },
    );
    await project.must("prod", ["preview", "--expect-no-changes"]);
  });

  it("keeps all pods and objects when the project selects the recommended defaults", async () => {
    await appendFile(join(project.folder, "Pulumi.yaml"), "config:\n  keelson:defaults: recommended\n");

    const { output } = await project.must("prod", up);

    assert.deepEqual(await observe(), migrated);
    assert.match(output, /AppliedSet edge\/set updated/, "the set must now wait");
    assert.doesNotMatch(output, /\d+ (created|deleted|replaced)/);
  });

  for (const [engine, flags] of Object.entries({ set: [], objects: ["--refresh"] })) {
    it(`repairs the app of the "${engine}" engine from an empty home folder`, async () => {
      const secrets = original.secrets.flatMap((line) => {
        const [namespace, name = ""] = line.split(" ");
        return namespace === engine ? `secret/${name}` : [];
      });
      await kubectl(`delete -n ${engine} --cascade=foreground deploy/web svc/web ${secrets.join(" ")}`);

      await project.must("prod", [...up, ...flags]);

      assert.equal(await kubectl(`get -n ${engine} deploy/web -o jsonpath={.status.readyReplicas}`), "1");
      assert.deepEqual((await observe()).secrets, original.secrets);
      await untilServing();
    });
  }

  it("repairs a host from an empty home folder", async () => {
    await sh(cp1, "systemctl stop kubelet");

    await project.must("prod", up);

    assert.equal(await sh(cp1, "systemctl is-active kubelet"), "active\n");
  });

  it("is destroyed from an empty home folder, which resets its hosts", async () => {
    await project.must("prod", ["destroy", "--yes"]);

    for (const machine of [cp1, w1]) {
      const facts = await gatherFacts(pool.get(machine.name, machine), {
        files: [],
        units: {},
        traces: true,
      });
      assert.deepEqual(residue(facts), []);
    }
  });
});

/** Without a host key, so that a new home folder depends on the one in the state. */
function declared({ address, mirror, privateKey }: Machine): object {
  return { address, mirror, ssh: { privateKey } };
}
