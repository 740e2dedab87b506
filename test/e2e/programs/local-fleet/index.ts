import { WebService } from "../../../../constructs/index.ts";
import { ClusterSet, LocalCluster, Workload } from "../../../../stacks/index.ts";

const common = { extraImages: ["demo", "example"], profile: { clusterSet: "nodePort" } } as const;
const one = new LocalCluster("one", common);
const two = new LocalCluster("two", common);
const clusters = [one, two, new LocalCluster("three", common)];

// Other stacks deploy to these clusters too. They use the namespaces "shop" and "counter", and the node ports 30080 and
// 30081.
const clusterSet = new ClusterSet("all", { clusters: [one, two] });
const sound = {
  image: "keelson.dev/example:1",
  port: 8080,
  replicas: 1,
  health: { ready: "/readyz", live: "/healthz" },
  allow: [{ code: "single-replica", reason: "a test" }],
} as const;
const isExported = process.env["TEST_EXPORTED"] !== "no";

new Workload("orders", {
  clusters: [one],
  clusterSet,
  app: (chart) => {
    new WebService(chart, "api", {
      ...sound,
      env: { NAME: "api" },
      expose: isExported ? "clusterSet" : "cluster",
      access: { from: ["namespace"], to: [] },
    });
  },
});

// Both members run the same clients: one declares `uses`, the other knows the name but has no egress.
new Workload("clients", {
  clusters: [one, two],
  clusterSet,
  app: (chart) => {
    const url = "http://api.orders.svc.clusterset.local";
    new WebService(chart, "web", {
      ...sound,
      env: { NAME: "web" },
      uses: { api: { imported: "api", namespace: "orders" } },
      expose: { nodePort: 30_082 },
      access: { to: [] },
    });
    new WebService(chart, "other", {
      ...sound,
      env: { NAME: "other", API_URL: url },
      expose: { nodePort: 30_083 },
      access: { to: [] },
    });
  },
});

export const kubeconfigs = Object.fromEntries(clusters.map(({ name, kubeconfig }) => [name, kubeconfig]));
export const addresses = Object.fromEntries(clusters.map(({ name, nodeAddresses }) => [name, nodeAddresses]));
