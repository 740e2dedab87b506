import assert from "node:assert/strict";
import { join } from "node:path";
import { text } from "../../../internal/kube/model/fields.ts";
import { resolve } from "../../../internal/toolchain/resolve.ts";
import { EngineProject, type EngineOptions, type EngineResult } from "../../support/engine/project.ts";
import type { AppSettings } from "../../support/engine/refactored-program.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { ControlledCluster } from "../../support/kube/controlled-cluster.ts";
import { bundledProgram } from "../../support/model/bundle-program.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

type Apps = Readonly<Record<string, AppSettings>>;

const root = join(import.meta.dirname, "../../..");
const up = "up --yes";
const destroy = "destroy --yes";
const unchanged = "preview --expect-no-changes";

describeLong("Refactored Workloads, with the real engine, API server and controllers", () => {
  const projects: EngineProject[] = [];
  let cluster: ControlledCluster;
  let count = 0;
  let namespace: string;

  before(async () => {
    cluster = await ControlledCluster.start(["pvc-protection"]);
  });

  after(async () => {
    await cluster.stop();
    for (const project of projects) await project.remove();
  });

  beforeEach(() => {
    namespace = `shop-${++count}`;
  });

  /** A stack in a backend of its own, whose Workloads share the test's Namespace. */
  async function openStack(name = "prod") {
    const library = await bundledProgram(root, join(root, "test/support/engine/refactored-program.ts"));
    const env = { CLUSTER: cluster.server.kubeconfig, NAMESPACE: namespace };
    const project = await EngineProject.create({ program: `import ${JSON.stringify(library)};`, env });
    projects.push(project);
    await project.must(name, ["stack", "init"]);
    const run = (words: string, apps: Apps = {}, more: EngineOptions = {}): Promise<EngineResult> =>
      project.run(name, words.split(" "), { ...more, env: { TEST_APPS: JSON.stringify(apps), ...more.env } });
    const expecting =
      (succeeds: boolean) =>
      async (...args: Parameters<typeof run>) => {
        const { code, preview, output } = await run(...args);
        assert.equal(code === 0, succeeds, output);
        return preview + output;
      };
    return { run, must: expecting(true), fails: expecting(false) };
  }

  async function kubectl(words: string): Promise<string> {
    const binary = join((await resolve("kubectl")).directory, "kubectl");
    const flags = [
      `--kubeconfig=${cluster.server.kubeconfigPath}`,
      "--cache-dir=",
      `--namespace=${namespace}`,
    ];
    return succeed(await runCommand(binary, [...flags, ...words.split(" ")])).stdout;
  }

  /** The UIDs of the apps' objects and pods. */
  function identities(): Promise<string> {
    const kinds = "deployments,statefulsets,services,jobs,pods,pvc,networkpolicies,serviceaccounts,pdb";
    return kubectl(`get ${kinds} --no-headers -o custom-columns=:kind,:metadata.name,:metadata.uid`);
  }

  const names = (kinds: string): Promise<string> => kubectl(`get ${kinds} -o name`);
  const whole: Apps = { shop: { services: ["web", "api", "db"] } };
  const rest: AppSettings = { services: ["web"] };
  const moved: AppSettings = { services: ["api", "db"], joins: true };

  it("keeps every object and pod while Workloads are split, merged and renamed, in either order", async () => {
    const stack = await openStack();
    await stack.must(up, whole);
    const original = await identities();
    const steps: readonly Apps[] = [
      { shop: rest, backend: { ...moved, after: "shop" } },
      whole,
      { backend: moved, shop: { ...rest, after: "backend" } },
      { shop: { services: ["db"] }, backend: { services: ["api", "web"], joins: true } },
      { store: { services: ["web", "api", "db"] } },
    ];

    for (const apps of steps) {
      const output = await stack.must(up, apps);

      assert.match(output, /Deployment \S+ \(moves here from workload "\w+"\)/);
      assert.doesNotMatch(output, /Deletes|Restarts|Runs /);
      assert.equal(await identities(), original, output);
      await stack.must(unchanged, apps);
    }

    await stack.must(up, { store: { services: ["db"] } });
    assert.equal(await names("deployments,statefulsets"), "statefulset.apps/db\n");
  });

  it("removes what the new Workload does not declare, and deletes an object whose move is abandoned", async () => {
    const stack = await openStack();
    const api = { services: ["api"], joins: true } as const;
    await stack.must(up, { shop: { services: ["web", "api"], env: { OLD: "true" } } });

    await stack.must(up, { shop: rest, backend: api });
    assert.doesNotMatch(await kubectl("get deployment api -o jsonpath={.spec}"), /OLD/);

    const back = {
      shop: { services: ["web", "api"] },
      backend: { services: ["other"], joins: true },
    } as const;
    await stack.must(`${up} --target **AppliedSet::edge/backend`, back);
    assert.match(await names("deployments"), /api/);
    await stack.must(up, { ...back, shop: rest });
    assert.equal(await names("deployments"), "deployment.apps/other\ndeployment.apps/web\n");
  });

  it("refuses an object that two Workloads declare, and a removal before the move", async () => {
    const stack = await openStack();
    const split = { shop: rest, backend: { services: ["api"], joins: true, after: "shop" } } as const;
    await stack.must(up, split);
    const original = await identities();
    const merged = { shop: { services: ["web", "api"] } };

    assert.match(await stack.fails(up, { ...split, ...merged }), /workload "backend" declares it too/);
    const early = await stack.fails(
      `${up} ${skipPreview({ because: "the update must refuse by itself" })} --target **AppliedSet::edge/backend`,
      merged,
    );

    assert.match(early, /has moved to workload "shop", which has not applied it yet/);
    assert.equal(await identities(), original);
  });

  it("takes objects back from a Workload whose creation was killed", async () => {
    const stack = await openStack();
    const merged = { shop: { services: ["web", "db"] } };
    const owner = () => kubectl("get statefulset db -o jsonpath={.metadata.uid}/{.metadata.labels}");
    await stack.must(up, merged);
    const original = await owner();
    const kill = new AbortController();
    // The new service's pods keep the run waiting.
    cluster.onPods = async (pods) => {
      const isWaiting = pods.some(
        ({ metadata }) => metadata.namespace === namespace && metadata.name.startsWith("other"),
      );
      if (isWaiting && !kill.signal.aborted && (await owner()) !== original) kill.abort();
    };
    const split = { shop: rest, backend: { services: ["db", "other"], joins: true, after: "shop" } } as const;
    assert.equal((await stack.run(up, split, { kill: kill.signal })).code, null);
    await stack.must("cancel --yes");

    await stack.must(up, merged);

    assert.equal(await owner(), original);
  });

  it("tells two stacks of the same name apart, also after a killed first run", async () => {
    const [first, second] = [await openStack("dev"), await openStack("dev")];
    const kill = new AbortController();
    cluster.onPods = (pods) => {
      if (pods.some((pod) => text(pod, "metadata.namespace") === namespace)) kill.abort();
      return Promise.resolve();
    };
    assert.equal((await first.run(up, whole, { kill: kill.signal })).code, null);
    await first.must("cancel --yes");

    assert.match(await second.fails(up, { shop: rest }), /another stack that is also named "platform\/dev"/);
    await first.must(up, whole);
    const original = await identities();
    assert.match(await second.fails("preview", { shop: rest }), /KEELSON_TAKE_OVER=true pulumi up/);

    await second.must(up, whole, { env: { KEELSON_TAKE_OVER: "true" } });
    await second.must(unchanged, whole);
    assert.match(await first.must(destroy), /nothing is deleted/);
    assert.equal(await identities(), original);
  });

  it("names the data that a destroy leaves, and deletes it with consent", async () => {
    const stack = await openStack();
    const db = { services: ["db"] };
    await stack.must(up, { shop: db });
    const left = /PersistentVolumeClaim shop-\d+\/data-db-0:?( it)? stays in the cluster/;

    assert.match(await stack.must("preview"), left);
    assert.match(await stack.must(destroy), left);
    assert.equal(await names("statefulsets,pvc"), "persistentvolumeclaim/data-db-0\n");

    await stack.must(up, { shop: { ...db, set: { whenDeleted: "Delete" } } });
    await stack.must(destroy);
    assert.doesNotMatch(await names("namespaces"), new RegExp(namespace));
  });

  it("keeps the claims of a StatefulSet whose Namespace another Workload may delete", async () => {
    const stack = await openStack();
    const db = { services: ["db"], joins: true, after: "shop" } as const;
    await stack.must(up, { shop: { ...rest, set: { whenDeleted: "Delete" } }, db });

    await stack.must(destroy);

    assert.equal(await names("pvc"), "persistentvolumeclaim/data-db-0\n");
    assert.equal(await kubectl(`get namespace ${namespace} -o jsonpath={.status.phase}`), "Active");
  });

  it("deletes no other stack's app with a Namespace, whatever the consent", async () => {
    const [shop, billing] = [await openStack("shop"), await openStack("billing")];
    await shop.must(up, { shop: { services: ["db"], set: { whenDeleted: "Delete" } } });
    await billing.must(up, { billing: { ...rest, joins: true } });

    assert.match(await shop.must(destroy), /stays in the cluster[^]*of stack "platform\/billing"/);

    assert.equal(await names("deployments,statefulsets,pvc"), "deployment.apps/web\n");
    await billing.must(unchanged, { billing: { ...rest, joins: true } });
  });

  it("shows a variable that kubectl has added, and removes it by choice", async () => {
    const stack = await openStack();
    const variables = () => kubectl("get deployment web -o jsonpath={.spec}");
    await stack.must(up, { shop: rest });
    await kubectl("set env deployment/web SKIP_PAYMENTS=true");

    assert.match(await stack.must(unchanged, { shop: rest }), /added with kubectl: .*SKIP_PAYMENTS/);
    await stack.must("config set keelson:addedFields remove");
    await stack.must(up, { shop: rest });
    assert.doesNotMatch(await variables(), /SKIP_PAYMENTS/);

    await kubectl("set env deployment/web SKIP_PAYMENTS=typed-by-hand");
    const drift = await stack.fails(unchanged, { shop: rest });
    assert.match(drift, /Restarts the pods .*SKIP_PAYMENTS/);
    assert.doesNotMatch(drift, /typed-by-hand/);
    await stack.must(up, { shop: rest });
    assert.doesNotMatch(await variables(), /SKIP_PAYMENTS/);
    await stack.must(unchanged, { shop: rest });
  });
});
