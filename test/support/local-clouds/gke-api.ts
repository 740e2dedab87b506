import { integer, itemsAt, text } from "../../../internal/kube/model/fields.ts";
import type { Answer } from "../clouds/json-server.ts";
import { type Inventory, lastPart, nodesOf, type Route, type Store, type Stored } from "./api.ts";

/** GKE creates this pool with every cluster, and the provider then deletes it. */
const defaultPool = "default-pool";

export function gkeRoutes(store: Store, done: Answer): readonly Route[] {
  const put = (path: string, fields: Stored): Answer => {
    store.set(path, { ...store.get(path), ...fields });
    return done;
  };
  return [
    [
      /^POST (.*\/locations\/([^/]+)\/clusters)$/,
      (body, collection, location) => {
        const path = `${collection}/${text(body, "cluster.name")}`;
        put(`${path}/nodePools/${defaultPool}`, { name: defaultPool, status: "RUNNING" });
        return put(path, newCluster(body["cluster"] as Stored, location));
      },
    ],
    [/^PUT (.*\/clusters\/[^/]+)$/, (body, path) => put(path, clusterUpdate(body["update"] as Stored))],
    [
      /^POST (.*\/nodePools)$/,
      (body, collection) =>
        put(`${collection}/${text(body, "nodePool.name")}`, {
          ...(body["nodePool"] as Stored),
          status: "RUNNING",
        }),
    ],
    [/^POST (.*\/nodePools\/[^/]+):setSize$/, ({ nodeCount }, path) => put(path, { nodeCount })],
    [
      /^PUT (.*\/nodePools\/[^/]+)$/,
      ({ locations, labels, ...config }, path) => {
        const pool = store.require(path);
        const changed = { ...config, ...(labels as Stored | undefined) };
        return put(path, {
          locations: locations ?? pool["locations"],
          config: { ...(pool["config"] as Stored), ...changed },
        });
      },
    ],
    [/^GET (.*)\/nodePools$/, (_, path) => [200, { nodePools: store.all("nodePools", path).map(shown) }]],
    [/^GET (.*\/nodePools\/[^/]+)$/, (_, path) => [200, shown([path, store.require(path)])]],
    [
      /^GET .*\/instanceGroupManagers$/,
      () => [200, { items: store.all("nodePools").flatMap(instanceGroupsOf) }],
    ],
  ];
}

export function gkeInventory(store: Store): { nodes: Inventory["members"]; versions: readonly string[] } {
  const clusters = store.all("clusters");
  const nodesIn = (cluster: string): Inventory["machines"] =>
    store.all("nodePools", cluster).flatMap(([path, pool]) => {
      const zones = itemsAt(pool, "locations");
      return nodesOf(path, text(pool, "config.machineType"), nodesPerZone(pool) * zones.length, zones);
    });
  return {
    nodes: Object.fromEntries(clusters.map(([path]) => [`cluster ${lastPart(path)}`, nodesIn(path)])),
    versions: clusters.map(([, cluster]) => text(cluster, "currentMasterVersion").replace(/\.\d+-.*/, "")),
  };
}

function newCluster(cluster: Stored, location: string): Stored {
  const { network, subnetwork } = cluster;
  return {
    ...cluster,
    status: "RUNNING",
    location,
    endpoint: "127.0.0.1",
    currentMasterVersion: release(text(cluster, "initialClusterVersion")),
    masterAuth: { clusterCaCertificate: btoa("ca") },
    networkConfig: { ...(cluster["networkConfig"] as Stored), network, subnetwork },
  };
}

/** An update has the cluster's fields with the prefix "desired". */
function clusterUpdate({ desiredMasterVersion, ...others }: Stored): Stored {
  if (typeof desiredMasterVersion === "string")
    return { currentMasterVersion: release(desiredMasterVersion) };
  const field = (key: string): string =>
    key.replace(/^desired(.)/, (_, first: string) => first.toLowerCase());
  return Object.fromEntries(Object.entries(others).map(([key, value]) => [field(key), value]));
}

function release(minor: string): string {
  return `${minor}.1-gke.1`;
}

function nodesPerZone(pool: Stored): number {
  return integer(pool, "nodeCount") ?? integer(pool, "initialNodeCount") ?? 0;
}

/** The provider reads a pool's size from its instance groups. */
function instanceGroupsOf([path, pool]: readonly [string, Stored]): readonly Stored[] {
  return itemsAt(pool, "locations").map((zone) => {
    const name = `gke-${lastPart(path)}`;
    const project = path.replace(/\/locations\/.*/, "");
    const selfLink = `https://www.googleapis.com/compute/v1/${project}/zones/${zone as string}/instanceGroupManagers/${name}`;
    return { name, selfLink, targetSize: nodesPerZone(pool) };
  });
}

function shown(entry: readonly [string, Stored]): Stored {
  return { ...entry[1], instanceGroupUrls: instanceGroupsOf(entry).map(({ selfLink }) => selfLink) };
}
