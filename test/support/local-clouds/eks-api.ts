import { integer, itemsAt, omit, text } from "../../../internal/kube/model/fields.ts";
import { region } from "../cloud-add-ons/moto.ts";
import type { Answer } from "../clouds/json-server.ts";
import { type Inventory, lastPart, nodesOf, type Route, type Store, type Stored } from "./api.ts";

/** For each collection: the field that holds a resource in an answer, and the field with its name. */
const collections: Readonly<Record<string, readonly [wrapper: string, name: string]>> = {
  clusters: ["cluster", "name"],
  "node-groups": ["nodegroup", "nodegroupName"],
  addons: ["addon", "addonName"],
};

const updated: Answer = [200, { update: { id: "update", status: "Successful" } }];

export function eksRoutes(store: Store): readonly Route[] {
  const show = (path: string): Answer => {
    const [wrapper = ""] = collections[path.split("/").at(-2) ?? ""] ?? [];
    return [200, { [wrapper]: withAssociationArns(store.require(path)) }];
  };
  return [
    [/^GET \/addons\/supported-versions\?(.*)$/, (_, query) => addonVersions(new URLSearchParams(query))],
    [/^GET .*\/updates\//, () => updated],
    [
      /^GET (.*)\/pod-identity-associations\/(.*)$/,
      (_, cluster, id) => {
        const all = store
          .all("addons", cluster)
          .flatMap(([, addon]) => itemsAt(addon, "podIdentityAssociations"));
        return [200, { association: all.find((each) => text(each, "serviceAccount") === id) }];
      },
    ],
    [
      /^POST (.*)\/(?:updates|update|update-config|update-version)$/,
      ({ labels, ...fields }, path) => {
        const resource = Object.assign(store.require(path), omit(fields, "taints"));
        Object.assign(resource["labels"] ?? {}, (labels as Stored | undefined)?.["addOrUpdateLabels"]);
        return updated;
      },
    ],
    [
      /^POST (.*\/(clusters|node-groups|addons))$/,
      (body, parent, collection) => {
        const path = `${parent}/${text(body, collections[collection]![1])}`;
        if (store.has(path)) throw new Error(`${path} already exists`);
        store.set(path, { ...body, ...additions(path, collection, body) });
        return show(path);
      },
    ],
    [
      /^DELETE ([^?]*)/,
      (_, path) => {
        const answer = show(path);
        if (store.all("node-groups", `${path}/`).length > 0) throw new Error(`${path} still has node groups`);
        store.remove(path);
        return answer;
      },
    ],
    [/^GET ([^?]*)/, (_, path) => show(path)],
  ];
}

export function eksInventory(
  store: Store,
  zoneOf: (subnet: string) => string,
): { nodes: Inventory["members"]; versions: readonly string[] } {
  const nodesIn = (cluster: string): Inventory["machines"] =>
    store.all("node-groups", cluster).flatMap(([path, group]) => {
      const zones = (itemsAt(group, "subnets") as string[]).map(zoneOf).sort();
      return nodesOf(
        path,
        itemsAt(group, "instanceTypes").join(),
        integer(group, "scalingConfig.desiredSize") ?? 0,
        zones,
      );
    });
  return {
    nodes: Object.fromEntries(
      store.all("clusters").map(([path]) => [`cluster ${lastPart(path)}`, nodesIn(path)]),
    ),
    versions: [...store.all("clusters"), ...store.all("node-groups")].map(([, each]) =>
      text(each, "version"),
    ),
  };
}

/** What EKS adds to a new resource. */
function additions(path: string, collection: string, body: Stored): Stored {
  const arn = arnOf(path.slice(1));
  const common = { status: "ACTIVE", createdAt: 1, modifiedAt: 1, clusterName: path.split("/")[2] };
  if (collection === "addons") return { ...common, addonArn: arn };
  if (collection === "node-groups") {
    const resources = { autoScalingGroups: [{ name: `eks-${lastPart(path)}` }] };
    return { ...common, nodegroupArn: arn, diskSize: body["diskSize"] ?? 20, resources };
  }
  return { ...common, arn, endpoint: "https://127.0.0.1", certificateAuthority: { data: btoa("ca") } };
}

/** An add-on is sent with its associations, and returned with their ARNs. Their IDs here are their service accounts. */
function withAssociationArns(resource: Stored): Stored {
  const podIdentityAssociations = itemsAt(resource, "podIdentityAssociations").map((each) =>
    arnOf(`podidentityassociation/${text(resource, "clusterName")}/${text(each, "serviceAccount")}`),
  );
  return { ...resource, podIdentityAssociations };
}

function arnOf(resource: string): string {
  return `arn:aws:eks:${region}:123456789012:${resource}`;
}

function addonVersions(query: URLSearchParams): Answer {
  const addonVersion = `v${query.get("kubernetesVersion") ?? ""}.0-eksbuild.1`;
  const versions = [{ addonVersion, compatibilities: [{ defaultVersion: true }] }];
  return [200, { addons: [{ addonName: query.get("addonName"), addonVersions: versions }] }];
}
