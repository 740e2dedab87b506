import { LocalCluster, type PlatformArgs, Workload } from "../../../../stacks/index.ts";
import type { Scenario } from "./scenario.ts";

const names = (process.env["TEST_SCENARIOS"] ?? "").split(",");
const scenarios = await Promise.all(
  names.map(async (name) => ((await import(`./${name}.ts`)) as { scenario: Scenario }).scenario),
);

const platform = Object.assign(
  { loadBalancer: true, gateway: true, engine: "set" },
  ...scenarios.map((scenario) => scenario.platform),
) as PlatformArgs;
const lab = new LocalCluster("lab", { extraImages: ["example", "podinfo"], workers: 1, platform });

for (const { name, app } of scenarios) new Workload(name, { clusters: [lab], engine: "set", app });
