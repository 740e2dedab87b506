import { join } from "node:path";
import { itemsAt, text } from "../../../internal/kube/model/fields.ts";
import type { Answer } from "../clouds/json-server.ts";
import {
  type LocalApi,
  lastPart,
  type Machine,
  nextAddress,
  type Route,
  route,
  Store,
  type Stored,
} from "./api.ts";
import { gkeInventory, gkeRoutes } from "./gke-api.ts";

const project = "acme-test";
const base = "https://www.googleapis.com/compute/v1/";
const done: Answer = [200, { name: "operation", status: "DONE" }];

/** Compute Engine, GKE and IAM. */
export function googleApi(): LocalApi {
  const store = new Store(404, { error: { code: 404, message: "not found" } });
  const routes = [...lookups, ...iamRoutes(store), ...gkeRoutes(store, done), ...computeRoutes(store)];
  return {
    providerConfig: { project, accessToken: "testing" },
    providerEnv: { GOOGLE_APPLICATION_CREDENTIALS: join(import.meta.dirname, "google-login.json") },
    answer: (request) => route(routes, request, pathOf(request.url.pathname)),
    inventory() {
      const { nodes, versions } = gkeInventory(store);
      const machines = store.all("instances").map(([path, instance]) => machineOf(path, instance));
      return { resources: [...store.keys()], machines, members: { ...balancers(store), ...nodes }, versions };
    },
  };
}

const machineTypes = ["e2-standard-2", "e2-standard-4"].map((name) => ({ name, architecture: "X86_64" }));
const zones = ["a", "b", "c"].map((letter) => ({
  name: `europe-west3-${letter}`,
  region: `${base}projects/${project}/regions/europe-west3`,
  status: "UP",
}));

const lookups: readonly Route[] = [
  [/^GET .*\/userinfo$/, () => [200, { email: "test@example.invalid" }]],
  [/^GET .*\/operations\//, () => done],
  [/^GET .*\/machineTypes$/, () => [200, { items: machineTypes }]],
  [/^GET projects\/[^/]+\/zones$/, () => [200, { items: zones }]],
  [
    /^GET (projects\/[^/]+|.*\/(?:zones|machineTypes|diskTypes|family)\/[^/]+)$/,
    (_, path) => [200, { name: lastPart(path), selfLink: base + path }],
  ],
];

function iamRoutes(store: Store): readonly Route[] {
  let policy: unknown = {};
  return [
    [/^POST .*:getIamPolicy$/, () => [200, policy]],
    [/^POST .*:setIamPolicy$/, (body) => [200, (policy = body["policy"])]],
    [
      /^POST (.*\/serviceAccounts)$/,
      (body, collection) => {
        const email = `${text(body, "accountId")}@${project}.iam.gserviceaccount.com`;
        const account = {
          email,
          name: `${collection}/${email}`,
          projectId: project,
          uniqueId: "1".repeat(21),
        };
        store.set(account.name, account);
        return [200, account];
      },
    ],
  ];
}

function computeRoutes(store: Store): readonly Route[] {
  const change = (path: string, fields: Stored): Answer => {
    Object.assign(store.require(path), fields);
    return done;
  };
  const endpointsIn = (path: string): readonly unknown[] => itemsAt(store.require(path), "networkEndpoints");
  return [
    [
      /^POST (.*)\/attachNetworkEndpoints$/,
      (body, path) =>
        change(path, { networkEndpoints: [...endpointsIn(path), ...itemsAt(body, "networkEndpoints")] }),
    ],
    [
      /^POST (.*)\/detachNetworkEndpoints$/,
      (body, path) => {
        const leaving = itemsAt(body, "networkEndpoints").map(instanceOf);
        return change(path, {
          networkEndpoints: endpointsIn(path).filter((each) => !leaving.includes(instanceOf(each))),
        });
      },
    ],
    [
      /^POST (.*)\/listNetworkEndpoints$/,
      (_, path) => [200, { items: endpointsIn(path).map((networkEndpoint) => ({ networkEndpoint })) }],
    ],
    [/^POST (.*)\/stop$/, (_, path) => change(path, { status: "TERMINATED" })],
    [/^POST (.*)\/start$/, (_, path) => change(path, { status: "RUNNING" })],
    [/^POST (.*)\/set[A-Z]\w+$/, (body, path) => change(path, body)],
    [/^(?:PATCH|PUT) (.*)$/, (body, path) => change(path, body)],
    [
      /^POST (.*s)$/,
      (body, collection) => {
        const path = `${collection}/${text(body, "name")}`;
        if (store.has(path)) throw new Error(`${path} already exists`);
        if (collection.endsWith("/addresses")) body["address"] = nextAddress("198.51.100");
        if (collection.endsWith("/instances")) startInstance(store, path, body);
        store.set(path, { ...body, id: String(process.hrtime.bigint()), selfLink: base + path });
        return done;
      },
    ],
    [
      /^DELETE (.*)$/,
      (_, path) => {
        store.require(path);
        store.remove(path);
        store.delete(path.replace("/instances/", "/disks/"));
        return done;
      },
    ],
    [/^GET (.*)$/, (_, path) => [200, store.require(path)]],
  ];
}

function startInstance(store: Store, path: string, instance: Stored): void {
  Object.assign(instance, { status: "RUNNING", zone: base + path.replace(/\/instances\/.*/, "") });
  for (const card of itemsAt(instance, "networkInterfaces") as Stored[]) {
    const subnetwork = base + pathOf(text(card, "subnetwork"));
    Object.assign(card, { networkIP: nextAddress("10.0.0"), subnetwork });
    for (const access of itemsAt(card, "accessConfigs") as Stored[])
      access["natIP"] ??= nextAddress("198.51.100");
  }
  const [boot = {}] = itemsAt(instance, "disks") as Stored[];
  const { diskSizeGb, diskType, sourceImage } = boot["initializeParams"] as Stored;
  const disk = path.replace("/instances/", "/disks/");
  boot["source"] = base + disk;
  store.set(disk, { sizeGb: diskSizeGb, type: diskType, sourceImage });
}

/** Follows each forwarding rule through its proxy, its backend service and their endpoint groups. */
function balancers(store: Store): Record<string, readonly Machine[]> {
  const follow = (from: unknown, field: string): Stored | undefined => store.get(pathOf(text(from, field)));
  const membersOf = (backend: unknown): Machine[] =>
    itemsAt(follow(backend, "group"), "networkEndpoints").flatMap((endpoint) => {
      const zone = pathOf(text(backend, "group")).replace(/\/networkEndpointGroups\/.*/, "");
      const path = `${zone}/instances/${instanceOf(endpoint)}`;
      return store.get(path)?.["status"] === "RUNNING" ? [machineOf(path, store.require(path))] : [];
    });
  return Object.fromEntries(
    store.all("forwardingRules").map(([, rule]) => {
      const service = follow(rule, "backendService") ?? follow(follow(rule, "target"), "service");
      const port = text(rule, "portRange") || itemsAt(rule, "ports").join();
      return [
        `load balancer ${text(rule, "IPAddress")}:${port}`,
        itemsAt(service, "backends").flatMap(membersOf),
      ];
    }),
  );
}

function machineOf(id: string, instance: Stored): Machine {
  return { id, size: lastPart(text(instance, "machineType")), zone: lastPart(text(instance, "zone")) };
}

function instanceOf(endpoint: unknown): string {
  return lastPart(text(endpoint, "instance"));
}

/** A link without its host and API version. */
function pathOf(link: string): string {
  return link.replace(/^.*?\/projects\//, "projects/");
}
