// The program of test/long/delivery/refactoring.test.ts. TEST_APPS says which Workload declares which service.
import { StatefulService, WebService } from "../../../constructs/index.ts";
import { ExistingCluster, type SetOptions, Workload } from "../../../stacks/index.ts";

export interface AppSettings {
  /** "db" is a StatefulService, and "api" has a migration. */
  readonly services: readonly string[];
  /** @default - it creates the stack's Namespace */
  readonly joins?: true;
  /** A Workload that is declared before this one. */
  readonly after?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly set?: SetOptions;
}

const { CLUSTER = "", NAMESPACE = "", TEST_APPS = "" } = process.env;
const edge = new ExistingCluster("edge", { kubeconfig: CLUSTER, profile: { kubernetes: "1.35" } });
const workloads = new Map<string, Workload>();

for (const [name, settings] of Object.entries(JSON.parse(TEST_APPS) as Record<string, AppSettings>)) {
  const { services, joins = false, after = "", env = {}, set = {} } = settings;
  const image = "ghcr.io/acme/web:1.4.2";
  const common = { image, port: 8080, health: { ready: "/" }, access: { from: ["namespace"] }, env } as const;
  const workload = new Workload(
    name,
    {
      clusters: [edge],
      namespace: { name: NAMESPACE, create: !joins },
      set,
      app: (chart) => {
        for (const id of services) {
          if (id === "db")
            new StatefulService(chart, id, { ...common, volumes: { data: { path: "/data", size: "1Gi" } } });
          else
            new WebService(chart, id, {
              ...common,
              ...(id === "api" && { migrate: { command: ["migrate"] } }),
            });
        }
      },
    },
    { dependsOn: workloads.get(after) ?? [] },
  );
  workloads.set(name, workload);
}
