import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { stringify } from "yaml";
import { SimulatedNode } from "../../test/support/simulated-hosts/host.ts";
import { simulatedProvider } from "../../test/support/simulated-hosts/provider.ts";
import { type CommandCost, describeCost, pulumiCost } from "./support/command-cost.ts";
import { describe, median } from "./support/in-turns.ts";
import { packedProgram } from "./support/packed-program.ts";
import { print, root } from "./support/rivals.ts";

/**
 * `npm run bench -- workers [--workers 500]`: an unchanged `pulumi up` of one cluster with that many workers, and with a
 * tenth of them. The engine, the program, the provider's resources and the SSH logins are real. The hosts are simulated.
 */
const { values } = parseArgs({ options: { workers: { type: "string", default: "500" } } });
const most = Number(values.workers);
const rows: string[][] = [];
for (const count of [Math.ceil(most / 10), most]) {
  const costs = await measure(count);
  const seconds = costs.map((each) => each.seconds);
  const mebibytes = median(costs.map(({ peakBytes }) => peakBytes / 1024 ** 2));
  rows.push([String(count), describe(seconds), mebibytes.toFixed(0)]);
}
print(["workers", "seconds of an unchanged up", "peak MiB"], rows);

async function measure(count: number): Promise<readonly CommandCost[]> {
  const folder = await packedProgram("workers-program");
  const nodes: SimulatedNode[] = [];
  const pulumi = async (words: readonly string[], env = {}): Promise<CommandCost> => {
    const cost = await pulumiCost(root, [...words, "--stack=bench", "-C", folder], { folder, env });
    process.stderr.write(`${count} workers, ${words[0] ?? ""}: ${describeCost(cost)}\n`);
    return cost;
  };
  const up = ["up", "--yes", "--skip-preview"];
  try {
    for (let index = 0; index <= count; index += 1)
      nodes.push(await SimulatedNode.start(index === 0 ? "cp1" : `w${index}`));
    await writeProject(folder, nodes);
    await pulumi(["stack", "init"]);
    await pulumi(up, { PULUMI_SKIP_CHECKPOINTS: "true" });
    if (!nodes.every(({ isHealthy }) => isHealthy)) throw new Error("Some hosts have not joined the cluster");
    const unchanged = (): Promise<CommandCost> => pulumi([...up, "--expect-no-changes"]);
    return [await unchanged(), await unchanged(), await unchanged()];
  } finally {
    for (const node of nodes) await node.stop();
    await rm(folder, { recursive: true });
  }
}

async function writeProject(folder: string, nodes: readonly SimulatedNode[]): Promise<void> {
  const options = { typescript: false, nodeargs: "--import=keelson/preload" };
  const project = {
    name: "keelson-bench-workers",
    runtime: { name: "nodejs", options },
    main: "index.ts",
    config: { "keelson:defaults": "recommended" },
    plugins: { providers: [{ name: "keelson", path: await simulatedProvider() }] },
  };
  const hosts = Object.fromEntries(nodes.map(({ name, args }) => [name, args]));
  await writeFile(join(folder, "Pulumi.yaml"), stringify(project, { lineWidth: 0 }));
  await writeFile(join(folder, "hosts.json"), JSON.stringify(hosts), { mode: 0o600 });
}
