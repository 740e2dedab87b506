import assert from "node:assert/strict";
import { findLossesOf } from "../../delivery/deletion/data-loss.ts";
import { formatPreviews } from "../../delivery/preview/format-previews.ts";
import {
  apply,
  type DeliveryEvent,
  type KubeObject,
  preview,
  remove,
  type TargetCluster,
} from "../../delivery/index.ts";
import { openSession } from "../../delivery/api/session.ts";
import { KubeError } from "../../internal/kube/errors.ts";
import { objectPath, ResourcePaths } from "../../internal/kube/resource-paths.ts";
import { createData, dataIn, installDatabases } from "../support/data/controllers.ts";
import { MemoryCluster } from "../support/kube/memory-cluster.ts";
import { configMap, namespace, widget, widgetDefinition } from "../support/delivery/objects.ts";

const inventory = { name: "inventory", namespace: "shop" };
const keep = { "helm.sh/resource-policy": "keep" };

describe("The data that a deletion takes with it", () => {
  let server: MemoryCluster;
  let cluster: TargetCluster;

  beforeEach(async () => {
    server = await MemoryCluster.start();
    cluster = { name: "edge", client: server.client };
    await installDatabases(server.client);
  });

  afterEach(() => server.stop());

  const put = async (object: KubeObject, owner?: KubeObject, annotations = {}): Promise<KubeObject> => {
    const {
      apiVersion,
      kind,
      metadata: { name, uid },
    } = owner ?? object;
    const ownerReferences = owner === undefined ? [] : [{ apiVersion, kind, name, uid, controller: true }];
    const path = objectPath(await new ResourcePaths(server.client).resourceOf(object), object.metadata);
    const body = { ...object, metadata: { ...object.metadata, ownerReferences, annotations } };
    return server.client.request({ method: "POST", path: path.slice(0, path.lastIndexOf("/")), body });
  };
  const lossesOf = async (objects: readonly KubeObject[], on = cluster): Promise<readonly string[]> =>
    (await findLossesOf(openSession(on, [], {}), objects)).map(({ data, consent }) => `${data}: ${consent}`);

  it("needs allowRemoval when a database's custom resource is renamed", async () => {
    await apply(cluster, [database("db")], { inventory });
    await createData(server.client);

    await assert.rejects(
      apply(cluster, [database("orders")], { inventory }),
      /shop\/db-1 \[KEELSON_REMOVAL_REFUSED\]/u,
    );

    const shown = formatPreviews(
      await preview(cluster, [database("orders")], { inventory, allowRemoval: true }),
    );
    assert.match(
      shown,
      /^! db.example.org\/Database shop\/db is deleted, with PersistentVolumeClaim shop\/db-1$/mu,
    );
    assert.deepEqual([...(await dataIn(server.client)).values()], ["shop/db-1"]);
  });

  it("is found through other owners, whose own policy is not the user's consent", async () => {
    const db = await put(database("db"));
    const spec = { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete" } };
    const pods = await put({ ...named("apps/v1", "StatefulSet", "db"), spec }, db);
    await put(claim("data"), pods);

    assert.deepEqual(await lossesOf([db]), ["PersistentVolumeClaim shop/data: missing"]);
    assert.deepEqual(await lossesOf([pods]), ["PersistentVolumeClaim shop/data: given"]);
  });

  it("is found in a Namespace that a cluster-scoped custom resource owns", async () => {
    const crd = widgetDefinition();
    await put({ ...crd, spec: { ...(crd["spec"] as object), scope: "Cluster" } });
    const tenant = await put({ ...widget("team"), metadata: { name: "team" } });
    await put(namespace("shop"), tenant);
    await put(claim("data"));

    assert.deepEqual(await lossesOf([tenant]), ["PersistentVolumeClaim shop/data: missing"]);
  });

  it("is not the claim of a pod's ephemeral volume, nor a custom resource that a deleted one owns", async () => {
    const [home, crd] = [await put(namespace("shop")), await put(widgetDefinition())];
    await put(claim("scratch"), { ...named("v1", "Pod", "web"), metadata: { name: "web", uid: "a pod" } });
    const parent = await put(widget("parent"));
    await put(widget("child"), parent);

    assert.deepEqual(await lossesOf([home, crd, parent]), []);
  });

  it("has consent from an annotation on the object that is deleted", async () => {
    const db = await put(database("db"), undefined, { "keelson.dev/when-deleted": "Delete" });
    await put(claim("data"), db);
    await put(claim("archive"), db, keep);

    assert.deepEqual(await lossesOf([db]), [
      "PersistentVolumeClaim shop/data: given",
      "PersistentVolumeClaim shop/archive: retained",
    ]);
  });

  it("is assumed where RBAC hides claims, except for kinds that do not own any", async () => {
    const objects = [await put(database("db")), await put(configMap("settings"), undefined)];
    const client: TargetCluster["client"] = {
      find: server.client.find,
      request: (wanted) =>
        wanted.path.endsWith("/persistentvolumeclaims")
          ? Promise.reject(new KubeError("list claims", 403, "forbidden"))
          : server.client.request(wanted),
    };

    assert.deepEqual(await lossesOf(objects, { name: "edge", client }), [
      "any PersistentVolumeClaim that it holds (RBAC does not permit listing them): missing",
    ]);
  });

  it("keeps the Namespace and the CRD of what others have retained, even with allowRemoval", async () => {
    await apply(cluster, [namespace("shop"), widgetDefinition(), configMap("settings")], { inventory });
    await put(claim("data"), undefined, keep);
    await put(widget("theirs"), undefined, keep);

    await remove(cluster, { inventory, allowRemoval: true });

    assert.deepEqual([...(await dataIn(server.client)).values()], ["shop/data", "shop/theirs"]);
    assert.deepEqual([server.names("configmaps"), server.names("secrets")], [[], []]);
  });

  const billing = { inventory: { name: "billing", namespace: "billing" } };
  const theirs = named("apps/v1", "Deployment", "theirs");
  const guests = {
    "a set in the Namespace": () =>
      apply(cluster, [configMap("theirs")], { inventory: { ...inventory, name: "billing" } }),
    "a set of another Namespace": () => apply(cluster, [named("v1", "ConfigMap", "theirs")], billing),
    "a set that uses the CRD": () =>
      apply(cluster, [{ ...widget("theirs"), metadata: { name: "theirs" } }], billing),
    "a Helm release": () => put(theirs, undefined, { "meta.helm.sh/release-name": "billing" }),
  };
  const hasTheirs = (): boolean => [...server.objects.keys()].some((path) => path.endsWith("/theirs"));

  for (const [guest, arrive] of Object.entries(guests)) {
    for (const how of ["release", "removal"]) {
      it(`does not include ${guest}, even in a ${how} with allowRemoval`, async () => {
        const warnings: string[] = [];
        const options = { inventory: { name: "base", namespace: "default" }, allowRemoval: true };
        const onEvent = (event: DeliveryEvent): void => {
          if (event.type === "warning") warnings.push(event.message);
        };
        await apply(cluster, [namespace("shop"), widgetDefinition()], options);
        await arrive();

        if (how === "release") await apply(cluster, [namespace("store")], { ...options, onEvent });
        else await remove(cluster, { ...options, onEvent });

        assert.ok(hasTheirs());
        assert.match(warnings.join("\n"), /^it stays in the cluster, because .*billing"$/u);
      });
    }
  }

  it("includes a workload of an unknown owner only with allowRemoval", async () => {
    await put(theirs);

    for (const allowRemoval of [false, true]) {
      await apply(cluster, [namespace("shop")], { inventory });
      await remove(cluster, { inventory, keepData: true, allowRemoval });

      assert.equal(hasTheirs(), !allowRemoval);
    }
  });

  it("keeps the CRD of a member that stays because of its claim", async () => {
    await apply(cluster, [widgetDefinition()], { inventory });
    await apply(cluster, [widgetDefinition(), widget("db")], { inventory });
    await put(claim("data"), server.objects.get("/apis/example.org/v1/namespaces/shop/widgets/db"));

    await remove(cluster, { inventory, keepData: true });

    assert.deepEqual([...(await dataIn(server.client)).values()], ["shop/data", "shop/db"]);
  });
});

function named(apiVersion: string, kind: string, name: string): KubeObject {
  return { apiVersion, kind, metadata: { name, namespace: "shop" } };
}

function database(name: string): KubeObject {
  return named("db.example.org/v1", "Database", name);
}

function claim(name: string): KubeObject {
  return named("v1", "PersistentVolumeClaim", name);
}
