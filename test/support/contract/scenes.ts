import { valueAt } from "../../../internal/kube/model/fields.ts";
import { newLoopbackAddress } from "../simulated-hosts/host.ts";
import { startHetzner, startLocalMachines } from "./machines.ts";
import { startEks } from "./managed.ts";
import type { ProgramSettings } from "./program.ts";
import type { World } from "./world.ts";

/** One program of the contract test, with what it runs on. */
export interface Scene {
  readonly name: ProgramSettings["scene"];
  /** The resources that `--replace` replaces without harm, as `Type` or `Type::name`. */
  readonly replaceable: readonly string[];
  /** The resources for which keelson must refuse it. */
  readonly irreplaceable: readonly string[];
  readonly start: (
    world: World,
  ) => Promise<Pick<ProgramSettings, "hosts" | "kubeconfig"> & { env?: Record<string, string> }>;
  /** How many healthy nodes the program declares. */
  readonly nodes: number;
  /** The paths of objects that the program declares. */
  readonly objects: readonly RegExp[];
  /** Damage that `pulumi up` must repair, besides that on every node. `isRefreshed` announces `--refresh`. */
  readonly drift?: (world: World, isRefreshed: boolean) => Promise<void>;
  /** The changes at which the first runs are killed, one for each run. */
  readonly killsOfUp: readonly RegExp[];
  readonly killOfDestroy: RegExp;
  /** The paths of the objects that must be gone after the removal. */
  readonly removed?: RegExp;
  /** Whether the exported kubeconfig leads to an API server of the test. */
  readonly servesKubeconfig: boolean;
}

const apps = {
  objects: ["set", "objects"].flatMap((engine) =>
    ["deployments/web", "services/web", "persistentvolumeclaims/orders", "secrets/login"].map(
      (object) => new RegExp(`/edge-${engine}/${object}`),
    ),
  ),
  // Pulumi's Kubernetes provider finds drift only in a refresh.
  drift: (world: World, isRefreshed: boolean) =>
    world.deleteObjects(isRefreshed ? /\/deployments\// : /-set\/deployments\//),
  removed: /edge-(set|objects)/,
};

export const scenes: readonly Scene[] = [
  {
    name: "apps",
    replaceable: ["AppliedSet", "DeletionGuard"],
    irreplaceable: [],
    start: async (world) => ({ kubeconfig: (await world.addApi()).kubeconfig }),
    nodes: 0,
    ...apps,
    killsOfUp: [/create .*-set\/persistentvolumeclaims/],
    killOfDestroy: /delete .*-set\/deployments/,
    servesKubeconfig: false,
  },
  {
    name: "metal",
    replaceable: ["ClusterServices", "WorkerNode", "NetworkCheck", "ClusterEndpoint", "ApiProxy"],
    irreplaceable: ["ClusterIdentity", "ClusterHosts", "ControlPlane"],
    start: async (world) => ({
      hosts: { cp1: (await world.addNode("cp1")).args, w1: (await world.addNode("w1")).args },
    }),
    nodes: 2,
    ...apps,
    killsOfUp: [/cp1: initialize/, /w1: claim/],
    killOfDestroy: /reset/,
    servesKubeconfig: true,
  },
  {
    name: "local",
    replaceable: ["LoadedImage", "PublishedPort"],
    irreplaceable: ["LocalMachine::edge-cp1"],
    start: async (world) => ({ env: await startLocalMachines(world) }),
    nodes: 2,
    objects: [],
    async drift({ nodes }) {
      for (const node of nodes) if (node.state.etcd === undefined) await node.setReachable(false);
    },
    killsOfUp: [/cp1: create/],
    killOfDestroy: /: delete/,
    servesKubeconfig: true,
  },
  {
    name: "hosted",
    replaceable: [],
    irreplaceable: ["HostedEndpoint"],
    start: async (world) => ({
      kubeconfig: await startHostCluster(world),
      hosts: { w1: (await world.addNode("w1")).args },
    }),
    nodes: 1,
    objects: [/hosted-edge\/services\/kube-apiserver/, /hosted-edge\/configmaps\/etcd/],
    drift: (world) => world.deleteObjects(/hosted-edge\/services\//),
    killsOfUp: [/create .*hosted-edge$/],
    killOfDestroy: /delete .*hosted-edge$/,
    removed: /hosted-edge/,
    servesKubeconfig: false,
  },
  {
    name: "cloud",
    replaceable: ["FirstBoot", "ResizeGate", "MemberWait"],
    irreplaceable: ["SshKey::edge-login", "SshKey::edge-cp1"],
    start: async (world) => ({ env: await startHetzner(world) }),
    nodes: 4,
    objects: [],
    killsOfUp: [/initialize/],
    killOfDestroy: /: delete/,
    servesKubeconfig: false,
  },
  {
    name: "managed",
    replaceable: ["AdminAccess", "PoolDrain", "CloudCleanup", "CloudCleanupGuard", "ClusterGuard"],
    irreplaceable: [],
    start: async (world) => ({ env: await startEks(world) }),
    nodes: 0,
    objects: [/serviceaccounts\/keelson-admin/, /secrets\/keelson-admin/],
    drift: (world) => world.deleteObjects(/(serviceaccounts|secrets)\/keelson-admin/),
    killsOfUp: [/create .*serviceaccounts/],
    killOfDestroy: /create .*validatingadmissionpolicybindings/,
    removed: /default\/services/,
    servesKubeconfig: true,
  },
];

/** The provider's types that the scenes cover. */
export const coveredTypes: ReadonlySet<string> = new Set(
  scenes.flatMap(({ replaceable, irreplaceable }) =>
    [...replaceable, ...irreplaceable].map((each) => `keelson:index:${each.replace(/::.*/, "")}`),
  ),
);

/** A cluster with a default StorageClass and a load balancer controller. Returns its kubeconfig. */
async function startHostCluster(world: World): Promise<string> {
  const { client, kubeconfig } = await world.addApi(({ objects }) => {
    for (const object of objects.values()) {
      if (object.kind !== "Service" || "status" in object) continue;
      const ip = valueAt(object, "spec.loadBalancerIP") ?? newLoopbackAddress();
      Object.assign(object, { status: { loadBalancer: { ingress: [{ ip }] } } });
    }
  });
  const annotations = { "storageclass.kubernetes.io/is-default-class": "true" };
  const storage = { kind: "StorageClass", metadata: { name: "standard", annotations } };
  await client.request({ method: "POST", path: "/apis/storage.k8s.io/v1/storageclasses", body: storage });
  const node = { kind: "Node", metadata: { name: "host" }, spec: { providerID: "hcloud://1" } };
  await client.request({ method: "POST", path: "/api/v1/nodes", body: node });
  return kubeconfig;
}
