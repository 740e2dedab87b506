import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { integer, itemsAt, text } from "../../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { composeImage, writeArchive } from "../../../internal/toolchain/oci.ts";
import { settings } from "../../../internal/toolchain/settings.ts";
import { baseLayer } from "../../../internal/toolchain/source-build/base-layer.ts";
import { describeFile } from "../../../internal/toolchain/verify.ts";
import { SingleNodeLab } from "../../support/apps/single-node-lab.ts";
import { EngineProject } from "../../support/engine/project.ts";
import { createAgeKey } from "../../support/gitops/age.ts";
import { FluxProcesses } from "../../support/gitops/flux-processes.ts";
import type { FluxRelease } from "../../support/gitops/flux-program.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";
import { describeLong } from "../../support/harness/long.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";

const image = "keelson.dev/shell:1";
const [password, rotated, digestKey] = [1, 2, 3].map(() => randomBytes(16).toString("hex")) as [
  string,
  string,
  string,
];
const slowly = "busybox sleep 8";

describeLong("Flux with an export", () => {
  const lab = new SingleNodeLab("flux", { storage: true });
  const tree = useFileTrees();
  let project: EngineProject;
  let flux: FluxProcesses;
  let release: FluxRelease;
  let output = "";

  before(async function () {
    this.timeout(3_600_000);
    [output, flux] = [tree({}), new FluxProcesses(tree({}))];
    const [archive, key] = [join(tree({}), "shell.tar"), await createAgeKey(tree({}))];
    const layer = await baseLayer(settings({ origin: "build" }));
    await writeArchive(
      { [image]: composeImage([layer], { User: "1000", Env: ["PATH=/usr/bin"] }, "amd64") },
      archive,
    );
    await lab.start([await describeFile(archive)]);
    await flux.start(lab, ["--feature-gates=CancelHealthCheckOnNewRevision=true"]);
    await kubectl(
      "create",
      "secret",
      "generic",
      "sops-age",
      "-n",
      "flux-system",
      `--from-file=age.agekey=${key.path}`,
    );
    const program = `import "${join(import.meta.dirname, "../../support/gitops/flux-program.ts")}";`;
    project = await EngineProject.create({ program });
    await project.must("prod", ["stack", "init"]);
    await project.must("prod", [
      "config",
      "set-all",
      `--secret=password=${password}`,
      `--secret=digestKey=${digestKey}`,
    ]);
    release = {
      image,
      kubeconfig: lab.kubeconfigPath,
      recipient: key.recipient,
      version: "1",
      migration: slowly,
      volume: "uploads",
      hasScratch: true,
      isAutoscaled: false,
      isWorkerLast: false,
      hasShop: true,
      isStatusPushed: true,
    };
  });
  afterEach(async function () {
    if (this.currentTest?.state === "failed")
      console.log(`${await kubectl("get", "kustomizations,ocirepositories", "-A")}\n${await flux.log()}`);
  });
  after(async () => {
    await flux.stop();
    await project.remove();
  });

  const kubectl = async (...args: readonly string[]): Promise<string> =>
    succeed(await lab.kubectl(...args)).stdout.trim();
  const list = (...args: readonly string[]): Promise<readonly KubeObject[]> =>
    lab.list(...args, "-n", "shop");
  const names = async (kind: string): Promise<readonly string[]> =>
    (await list(kind)).map(({ metadata }) => metadata.name);
  const run = (name: string, script: string): Promise<string> =>
    kubectl("exec", "-n", "shop", name, "--", "sh", "-c", script);
  const lastingUids = async (): Promise<readonly unknown[]> =>
    (await list("deployments,services,serviceaccounts,secrets")).flatMap(({ metadata: { name, uid } }) =>
      name.includes("migrate") ? [] : [uid],
    );
  /** How many pods the Job controller has created so far. */
  const migrations = async (): Promise<number> =>
    (await list("events", "--field-selector=involvedObject.kind=Job,reason=SuccessfulCreate")).length;
  const podsOf = async (name: string): Promise<readonly KubeObject[]> =>
    (await list("pods")).filter(
      ({ metadata }) =>
        metadata.deletionTimestamp === undefined &&
        new RegExp(`^${name}-\\w+-\\w+$`, "u").test(metadata.name),
    );

  function environment(changes: Partial<FluxRelease> = {}): Record<string, string> {
    release = { ...release, ...changes };
    return { TEST_RELEASE: JSON.stringify(release) };
  }

  async function keelsonExport(...args: readonly string[]): Promise<string> {
    const backend = `file://${join(project.folder, "../backend")}`;
    const env = { ...environment(), PULUMI_BACKEND_URL: backend, PULUMI_CONFIG_PASSPHRASE: "test" };
    const words = [
      "--conditions=keelson-source",
      "cli/main.ts",
      "export",
      ...args,
      "-C",
      project.folder,
      "-s",
      "prod",
    ];
    return succeed(await runCommand(process.execPath, words, { env })).stdout;
  }

  function exportRelease(changes: Partial<FluxRelease>): Promise<string> {
    environment(changes);
    return keelsonExport("flux", "--source=OCIRepository/apps", "--interval=1h", "-o", output);
  }

  async function applied(revision: string): Promise<void> {
    await eventually(async () => {
      const all = await lab.list("kustomizations", "-n", "flux-system");
      const behind = all.filter((each) => text(each, "status.lastAppliedRevision") !== revision);
      assert.deepEqual(
        behind.map(({ metadata }) => metadata.name),
        [],
      );
      assert.ok(all.length > 1);
    }, 300);
  }

  async function deploy(changes: Partial<FluxRelease>): Promise<void> {
    await exportRelease(changes);
    await applied(await flux.push(output));
  }

  /** Asserts that the newest Job has completed, and that every pod of the web service started later and answers so. */
  async function assertMigratedFirst(answer: string): Promise<void> {
    const job = (await list("jobs", "--sort-by=.metadata.creationTimestamp")).at(-1);
    const pods = await podsOf("web");
    const completed = Date.parse(text(job, "status.completionTime"));
    assert.ok(completed - Date.parse(text(job, "status.startTime")) >= 8000);
    assert.equal(pods.length, 3);
    for (const { metadata } of pods) {
      assert.ok(
        Date.parse(metadata.creationTimestamp ?? "") >= completed,
        `${metadata.name} came before the migration`,
      );
      assert.equal(await run(metadata.name, "busybox wget -qO- 127.0.0.1:8080"), answer);
    }
  }

  it("gets an app that Pulumi has deployed only once Pulumi has forgotten it", async () => {
    const up = ["up", "--yes"];
    await project.must("prod", up, { env: environment() });

    const refused = await project.run("prod", up, { env: environment({ isStatusPushed: false }) });
    const [, urn = ""] =
      /pulumi state delete --target-dependents '(.*)'/u.exec(refused.output) ?? assert.fail(refused.output);
    await project.must("prod", ["state", "delete", "--target-dependents", "--yes", urn]);
    await project.must("prod", up, { env: environment() });

    assert.notEqual(refused.code, 0);
    assert.equal((await lab.list("deployments", "-n", "status")).length, 1);
    assert.doesNotMatch(await kubectl("get", "namespaces"), /shop/u);
  });

  it("runs the migration first, decrypts the secret, and takes over the running app", async () => {
    const [pod] = await lab.list("pods", "-n", "status");

    await exportRelease({});
    const revision = await flux.push(output);
    await kubectl("apply", "-k", join(output, "edge/platform-prod"));
    await applied(revision);

    await assertMigratedFirst(`1 ${password}`);
    assert.equal(await migrations(), 1);
    assert.deepEqual(
      (await lab.list("pods", "-n", "status")).map(({ metadata }) => metadata.uid),
      [pod?.metadata.uid],
    );
    assert.match(await exportRelease({}), /is up to date/u);
  });

  it("repairs drift without running the migration again", async () => {
    await kubectl("delete", "service", "web", "-n", "shop");
    await kubectl("scale", "deployment", "web", "-n", "shop", "--replicas=1");

    // This stands for the end of the interval. A short one would keep a small computer busy.
    await kubectl(
      "annotate",
      "kustomizations",
      "--all",
      "-n",
      "flux-system",
      "reconcile.fluxcd.io/requestedAt=now",
    );

    await eventually(async () => {
      assert.deepEqual(await names("services"), ["web"]);
      assert.equal(integer((await list("deployments"))[0], "status.availableReplicas"), 3);
      assert.equal(integer((await list("deployments"))[0], "spec.replicas"), 3);
    }, 180);

    assert.equal(await migrations(), 1);
  });

  it("migrates a second release first, while objects change steps, autoscaling starts and a volume is renamed", async () => {
    await run("deployment/worker", "echo precious >/data/file");
    const uids = await lastingUids();

    await deploy({
      version: "2",
      volume: "files",
      isAutoscaled: true,
      isWorkerLast: true,
      hasScratch: false,
    });

    await assertMigratedFirst(`2 ${password}`);
    assert.equal(await migrations(), 2);
    assert.deepEqual(await lastingUids(), uids);
    assert.deepEqual(await names("pvc"), ["files", "uploads"]);
    assert.equal((await names("configmaps")).filter((name) => name.startsWith("settings")).length, 1);
  });

  it("replaces a Job whose secret is rotated, and still has the renamed volume's data", async () => {
    const jobs = await names("jobs");
    await project.must("prod", ["config", "set", "--secret", "password", rotated]);

    await deploy({ oldClaim: "uploads" });

    await assertMigratedFirst(`2 ${rotated}`);
    assert.deepEqual([await names("jobs"), await migrations()], [jobs, 3]);
    assert.equal(
      await run((await podsOf("worker"))[0]?.metadata.name ?? "", "busybox cat /old/file"),
      "precious",
    );
  });

  it("keeps the old version and its configuration when a migration fails", async () => {
    const [pods, configMaps] = [await podsOf("web"), await names("configmaps")];

    await exportRelease({ version: "3", migration: "exit 1" });
    await flux.push(output);

    await eventually(async () => {
      const conditions = (await lab.list("kustomizations", "-n", "flux-system")).flatMap((each) =>
        itemsAt(each, "status.conditions"),
      );
      assert.match(JSON.stringify(conditions), /web-migrate-\w+ status: 'Failed'/u);
    }, 180);
    assert.deepEqual(
      (await podsOf("web")).map(({ metadata }) => metadata.uid),
      pods.map(({ metadata }) => metadata.uid),
    );
    const left = await names("configmaps");
    assert.ok(configMaps.every((name) => left.includes(name)));
  });

  it("prunes nothing while the new pods do not become ready", async () => {
    const configMaps = await names("configmaps");

    await exportRelease({ version: "broken", migration: undefined, isWorkerLast: false });
    await flux.push(output);

    await eventually(async () => {
      const statuses = (await podsOf("web")).flatMap((pod) => itemsAt(pod, "status.containerStatuses"));
      assert.ok(statuses.some((status) => (integer(status, "restartCount") ?? 0) > 0));
    }, 180);
    const left = await names("configmaps");
    assert.ok(configMaps.every((name) => left.includes(name)));
  });

  it("deletes nothing when the steps disappear, and leaves the replicas to the autoscaler", async () => {
    const uids = await lastingUids();
    await kubectl(
      "patch",
      "deployment/web",
      "-n",
      "shop",
      "--subresource=scale",
      "--field-manager=autoscaler",
      "--type=merge",
      '--patch={"spec":{"replicas":4}}',
    );

    await deploy({ version: "4", migration: undefined, isWorkerLast: false });

    assert.deepEqual(await lastingUids(), uids);
    assert.equal(integer((await list("deployments"))[0], "spec.replicas"), 4);
    assert.equal((await lab.list("kustomizations", "-n", "flux-system")).length, 5);
  });

  it("removes a removed app, except for its claims and their Namespace", async () => {
    await deploy({ hasShop: false });

    assert.deepEqual(await names("deployments,services,secrets"), []);
    const [claims, [namespace]] = [
      await list("pvc"),
      await lab.list("namespaces", "--field-selector=metadata.name=shop"),
    ];
    assert.deepEqual(
      [...claims, namespace].map((each) => [each?.metadata.name, each?.metadata.deletionTimestamp]),
      [
        ["files", undefined],
        ["uploads", undefined],
        ["shop", undefined],
      ],
    );
  });

  it("has pushed no plain secret to the registry", async () => {
    assert.notDeepEqual(await findSecret(release.recipient, [flux.storage]), []);
    for (const secret of [password, rotated, digestKey])
      assert.deepEqual(await findSecret(secret, [flux.storage, output]), []);
  });

  it("can be swapped for Argo CD, whose files name the output's path in the repository", async () => {
    const folder = join(tree({ ".git/HEAD": "" }), "deploy/clusters");
    const args = ["argocd", "--repo=https://git.example.com/apps.git", "-o", folder];

    assert.match(await keelsonExport(...args, "--preview"), /Would change \d+ files/u);
    assert.ok(!existsSync(folder));
    await keelsonExport(...args);

    const root = await kubectl("kustomize", join(folder, "edge/platform-prod"));
    assert.match(root, /path: deploy\/clusters\/edge\/platform-prod\/applications/u);
  });
});
