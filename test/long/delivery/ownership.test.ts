import assert from "node:assert/strict";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { EngineProject, type EngineResult } from "../../support/engine/project.ts";
import { describeLong } from "../../support/harness/long.ts";
import { ServedCluster } from "../../support/kube/served-cluster.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const program = `
import { ApiObject } from "cdk8s";
import { ExistingCluster, Workload } from "keelson/stacks";
const { CLUSTER, WEST, ENGINE, ID, NAME = "shop", ALIAS, NAMESPACE = "shop", ALLOW, AWAITS } = process.env;
const edge = new ExistingCluster("edge", { kubeconfig: CLUSTER, clusterId: ID, profile: { kubernetes: "1.35" } });
const app = async (chart) => {
  if (AWAITS) await new Promise((resolve) => setTimeout(resolve, 500));
  new ApiObject(chart, "settings", { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" }, data: { a: "b" } });
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  new ApiObject(chart, "files", { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "files" }, spec });
};
const west = WEST ? [new ExistingCluster("west", { kubeconfig: WEST, profile: { kubernetes: "1.35" } })] : [];
const args = { clusters: [edge, ...west], engine: ENGINE, namespace: { name: NAMESPACE }, allowRemoval: Boolean(ALLOW), app };
new Workload(NAME, args, { aliases: ALIAS ? [{ name: ALIAS }] : [] });
export const { digestKey } = edge;`;

const up = "up --yes";
const destroy = "destroy --yes";
const namespace = "/api/v1/namespaces/shop";

// The model-based test covers what can happen by accident. These are the procedures that the manual describes.
for (const engine of ["set", "objects"]) {
  describeLong(`An app of the "${engine}" engine, with the real Pulumi engine`, () => {
    let cluster: ServedCluster;
    let project: EngineProject;
    let original: readonly unknown[];

    const run = (stack: string, words: string, env = {}): Promise<EngineResult> =>
      project.run(stack, words.split(" "), { env: { CLUSTER: cluster.kubeconfig, ...env } });
    const must = async (...args: Parameters<typeof run>): Promise<void> => {
      const { code, output } = await run(...args);
      assert.equal(code, 0, output);
    };
    const refuses = async (reason: RegExp, stack: string, words: string, env = {}): Promise<void> => {
      const { code, output } = await run(
        stack,
        `${words} ${skipPreview({ because: "the update must refuse by itself" })}`,
        env,
      );
      assert.notEqual(code, 0, output);
      assert.match(output, reason);
    };
    const find = (path: string, on = cluster): KubeObject | undefined =>
      on.objects.get(`${namespace}/${path}`);
    const uids = (): readonly unknown[] =>
      ["configmaps/settings", "persistentvolumeclaims/files"].map((path) => find(path)?.metadata.uid);

    before(async () => {
      cluster = await ServedCluster.start();
      project = await EngineProject.create({ program, env: { ENGINE: engine } });
      for (const stack of ["first", "second"]) await must(stack, "stack init");
      await must("first", up);
      original = uids();
      assert.ok(original.every(Boolean));
    });

    after(async () => {
      await cluster.stop();
      await project.remove();
    });

    it("is recovered in one explicit step by a stack of the same name that has lost its state", async () => {
      await must("first", "stack rm --yes --force");
      await must("first", "stack init");

      if (engine === "set")
        await refuses(/also named "platform\/first"[^]*KEELSON_TAKE_OVER=true/, "first", up);
      await must("first", up, { ALLOW: "true", KEELSON_TAKE_OVER: "true" });

      assert.deepEqual(uids(), original);
    });

    it("is not emptied by an app function that adds its constructs after an await", async () => {
      await refuses(/adds constructs after an await/, "first", up, { ALLOW: "true", AWAITS: "true" });

      assert.deepEqual(uids(), original);
    });

    it("goes to another stack only when asked, and then survives the former owner's destroy", async () => {
      await refuses(/belongs to stack "platform\/first"/, "second", up);
      await cluster.client.request({
        method: "PATCH",
        path: `${namespace}/secrets/keelson-shop`,
        contentType: "application/merge-patch+json",
        body: { metadata: { annotations: { "keelson.dev/owner": null } } },
      });

      await must("second", up);

      await refuses(/belongs to stack "platform\/second"/, "first", up);
      assert.match((await run("first", destroy)).output, /belongs to stack "platform\/second"/);
      assert.deepEqual(uids(), original);
    });

    it("keeps its objects when an alias renames it, also after the alias is removed", async () => {
      const renamed = { NAME: "store", ALIAS: "shop" };
      if (engine === "set")
        await refuses(/Add namespace: \{ name: "shop" \}/, "second", up, { ...renamed, NAMESPACE: "store" });

      await must("second", up, renamed);
      await must("second", `${up} --expect-no-changes`, { NAME: "store" });
      await must("second", up, { ALIAS: "store" });

      assert.deepEqual(uids(), original);
    });

    if (engine === "objects") {
      it("recreates a replaced object, and refuses to replace its Namespace or its claim", async () => {
        await refuses(/Cannot replace Namespace shop/, "second", `${up} --replace **:Namespace::**`);
        await refuses(/may hold data/, "second", `${up} --replace **:PersistentVolumeClaim::**`);

        await must("second", `${up} --replace **:ConfigMap::**`);

        const [settings, files] = uids();
        assert.ok(settings !== undefined && settings !== original[0]);
        assert.equal(files, original[1]);
      });
    }

    it("keeps the key of its pods' digests when the credentials change", async () => {
      const key = async (): Promise<string> =>
        (await run("second", "stack output digestKey --show-secrets")).output;
      const before = await key();
      cluster.revokeToken();

      const { code, output } = await run("second", `${up} --debug`, { ALLOW: "true" });

      assert.equal(code, 0, output);
      assert.doesNotMatch(output, /certificate-authority-data/, "the debug log has no kubeconfig");
      assert.match(before, /^[0-9a-f]{64}$/mu);
      assert.equal(await key(), before);
    });

    it("refuses the kubeconfig of another cluster of the same stack", async () => {
      const west = await ServedCluster.start();
      const both = { NAME: "both", NAMESPACE: "both", WEST: west.kubeconfig };
      try {
        await must("third", "stack init");
        await must("third", up, both);

        await refuses(/KEELSON_WRONG_CLUSTER/, "third", up, { ...both, CLUSTER: west.kubeconfig });
      } finally {
        await west.stop();
      }
    });

    it("moves to another cluster only with a new clusterId", async () => {
      const former = cluster;
      cluster = await ServedCluster.start();
      try {
        await refuses(/KEELSON_WRONG_CLUSTER/, "second", up, { ALLOW: "true" });

        await must("second", up, { ALLOW: "true", ID: "new" });

        assert.equal(find("configmaps/settings", former), undefined);
        assert.ok(find("configmaps/settings"));
      } finally {
        await former.stop();
      }
    });

    it("is destroyed with the program's credentials if those in the state were revoked", async () => {
      cluster.revokeToken();
      await refuses(/--run-program/, "second", destroy);

      await must("second", `${destroy} --run-program`, { ALLOW: "true", ID: "new" });

      assert.deepEqual(uids(), [undefined, undefined]);
    });
  });
}
