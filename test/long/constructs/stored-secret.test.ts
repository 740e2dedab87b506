import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { StoredSecretProps } from "../../../constructs/index.ts";
import { Pod, Secret } from "../../../internal/kube/model/kinds.ts";
import { EngineProject, type EngineResult } from "../../support/engine/project.ts";
import { ControllerLab } from "../../support/gitops/controller-lab.ts";
import {
  fillStore,
  resolveExternalSecrets,
  startExternalSecrets,
  type StoreEntry,
} from "../../support/gitops/external-secrets.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";
import { describeLong } from "../../support/harness/long.ts";
import { enterOwnNetwork } from "../../support/harness/own-network.ts";
import { skipBecause } from "../../support/harness/skip.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";

const program = `import { StoredSecret, Worker } from "keelson/constructs";
import { ExistingCluster, Workload } from "keelson/stacks";
const { kubeconfig, props } = JSON.parse(process.env.TEST_RELEASE);
const profile = { kubernetes: "1.35", secrets: { by: "external-secrets", store: "vault" } };
new Workload("shop", {
  clusters: [new ExistingCluster("edge", { kubeconfig, profile })],
  set: { timeoutSeconds: Number(process.env.TEST_TIMEOUT) },
  app: (chart) => {
    const env = { PASSWORD: new StoredSecret(chart, "db", props).value("password") };
    new Worker(chart, "web", { image: "example.com/app:1", replicas: 1, env });
  },
});`;

const keys = {
  password: { path: "shop/db", property: "password" },
  token: "shop/token",
  former: { path: "shop/token", version: "v1" },
};
const entries = (password: string): readonly StoreEntry[] => [
  { key: "shop/db", value: JSON.stringify({ user: "shop", password }) },
  { key: "shop/token", value: "the newest token" },
  { key: "shop/token", value: "the former token", version: "v1" },
];

describeLong("StoredSecret with External Secrets Operator", () => {
  const tree = useFileTrees();
  const cleanups: (() => Promise<void>)[] = [];
  let lab: ControllerLab;
  let project: EngineProject;

  before(async function () {
    this.timeout(3_600_000);
    if (process.getuid?.() !== 0) skipBecause(this, "a network namespace needs root");
    await enterOwnNetwork(async () => {
      await ControllerLab.download();
      await resolveExternalSecrets();
    });
    lab = await ControllerLab.start(tree({}));
    cleanups.push(() => lab.stop());
    project = await EngineProject.create({ program });
    cleanups.push(() => project.remove());
    await startExternalSecrets(lab);
    await fillStore(lab, entries("correct horse battery"));
    await project.must("prod", ["stack", "init"]);
  });
  afterEach(async function () {
    if (this.currentTest?.state === "failed")
      console.log((await lab.kubectl("describe", "externalsecrets", "-A")).output, lab.problems());
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  function environment(props: Partial<StoredSecretProps>, timeoutSeconds = 300): Record<string, string> {
    const kubeconfig = readFileSync(lab.kubeconfigPath, "utf8");
    const release = { kubeconfig, props: { keys, refreshSeconds: 2, ...props } };
    return { TEST_RELEASE: JSON.stringify(release), TEST_TIMEOUT: String(timeoutSeconds) };
  }

  const up = ["up", "--yes"];
  const deploy = (props: Partial<StoredSecretProps>): Promise<EngineResult> =>
    project.must("prod", up, { env: environment(props) });
  const pods = async (): Promise<readonly unknown[]> =>
    (await lab.api.list(Pod)).map(({ metadata }) => metadata.uid);

  /** The values of the Secrets that the controller has created. */
  async function secrets(): Promise<readonly Readonly<Record<string, string>>[]> {
    const all = await lab.api.list(Secret, { namespace: "shop" });
    return all
      .filter(({ metadata }) => metadata.name.startsWith("db-"))
      .map(({ data = {} }) =>
        Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)])),
      );
  }

  it("gives the pods a whole secret, a property and a version, and keeps them out of the state", async () => {
    const { output } = await deploy({});

    assert.deepEqual(await secrets(), [
      { password: "correct horse battery", token: "the newest token", former: "the former token" },
    ]);
    assert.deepEqual(await lab.running("shop"), ["1"]);
    assert.doesNotMatch(output, /correct horse/u);
    assert.deepEqual(await findSecret("correct horse battery", [join(project.folder, "..", "backend")]), []);
  });

  it("refreshes the Secret without a restart, and sees no drift in that", async () => {
    const before = await pods();

    await fillStore(lab, entries("rotated"));

    await eventually(async () => {
      assert.equal((await secrets())[0]?.["password"], "rotated");
    });
    await project.must("prod", [...up, "--refresh", "--expect-no-changes"], { env: environment({}) });
    assert.deepEqual(await pods(), before);
  });

  it("replaces the pods for a new revision, and deletes the earlier Secret", async () => {
    const before = await pods();

    await deploy({ revision: "2" });

    await eventually(async () => {
      assert.equal((await secrets()).length, 1);
      assert.equal((await pods()).length, 1);
    });
    assert.notDeepEqual(await pods(), before);
  });

  it("fails the release for a key that the store lacks, keeps the pods, and takes the fix", async () => {
    const [pod] = await pods();

    const env = environment({ keys: { password: "shop/misspelled" } }, 20);
    const { code, output } = await project.run("prod", up, { env });

    assert.notEqual(code, 0);
    assert.match(output, /ExternalSecret shop\/db-.*could not get secret data from provider/u);
    assert.ok((await pods()).includes(pod));
    assert.equal((await secrets()).length, 1);
    await deploy({ revision: "2" });
    await eventually(async () => {
      assert.deepEqual(await pods(), [pod]);
    });
  });
});
