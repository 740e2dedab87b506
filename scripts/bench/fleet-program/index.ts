import { readFileSync } from "node:fs";
import { ApiObject, type Chart } from "cdk8s";
import { canaryWave, percent, rest, waves } from "keelson/clusters";
import { WebService } from "keelson/constructs";
import { ExistingCluster, Workload } from "keelson/stacks";

export interface BenchMember {
  readonly name: string;
  readonly kubeconfig: string;
}

/** What the benchmark decides. */
export interface BenchSettings {
  readonly members: readonly BenchMember[];
  readonly engine: "set" | "objects";
  readonly lock?: string;
  /** Whether a rollout has one wave, and not three. @default false */
  readonly isOneWave?: boolean;
  /** The tag of the image. */
  readonly version: string;
  /** How many ConfigMaps there are beside the WebService. */
  readonly configMaps: number;
}

const settings = JSON.parse(readFileSync(process.env["BENCH_SETTINGS"] ?? "", "utf8")) as BenchSettings;
const { members, engine, lock, isOneWave = false, version, configMaps } = settings;

new Workload("bench", {
  clusters: members.map(
    ({ name, kubeconfig }) => new ExistingCluster(name, { kubeconfig, profile: { kubernetes: "1.35" } }),
  ),
  ...(engine === "objects" && { engine }),
  app,
  ...(lock !== undefined && {
    set: { lock, waves: waves(isOneWave ? [rest()] : [canaryWave(1), percent(25), rest()]) },
  }),
});

function app(chart: Chart): void {
  const health = { ready: "/readyz", live: "/healthz" } as const;
  new WebService(chart, "web", { image: `registry.example/web:${version}`, port: 8080, health });
  for (let index = 0; index < configMaps; index += 1)
    new ApiObject(chart, `settings-${index}`, { apiVersion: "v1", kind: "ConfigMap", data: { version } });
  if (engine === "set") return;
  // Pulumi's Kubernetes provider would wait for pods, and these clusters have none.
  for (const object of chart.node.findAll().filter((each) => ApiObject.isApiObject(each)))
    object.metadata.addAnnotation("pulumi.com/skipAwait", "true");
}
