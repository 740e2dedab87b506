import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { cpus, loadavg, tmpdir } from "node:os";
import { delimiter, join, resolve as absolute } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs, promisify } from "node:util";
import { text } from "../../internal/kube/model/fields.ts";
import { resolvePulumi } from "../../internal/toolchain/index.ts";
import { resolve } from "../../internal/toolchain/resolve.ts";
import { defaultKubernetes } from "../../internal/toolchain/versions.ts";
import { enterOwnNetwork } from "../../test/support/harness/own-network.ts";
import { ControlledCluster } from "../../test/support/kube/controlled-cluster.ts";
import { resolveApiServer } from "../../test/tools/checkers.ts";
import type { ChartsSettings } from "./charts-program/index.ts";
import { describeCost, pulumiCost } from "./support/command-cost.ts";
import { packedProgram } from "./support/packed-program.ts";
import { print, root } from "./support/rivals.ts";

/**
 * `npm run bench -- charts FOLDER`: applies each chart in a folder as a Workload to a real API server, and compares an
 * unchanged preview with `helm template`. The values of the chart NAME are in NAME.values.yaml beside it. No
 * container runs, so they must turn off the chart's aggregated APIs, and the webhooks that the charts' objects would call.
 * It needs root, for a network namespace.
 */
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { runs: { type: "string", default: "3" } },
});
const source = absolute(process.env["INIT_CWD"] ?? "", positionals[0] ?? "");
const charts = readdirSync(source)
  .filter((name) => existsSync(join(source, name, "Chart.yaml")))
  .map((name) => ({
    name,
    chart: join(source, name),
    valuesFiles: [join(source, `${name}.values.yaml`)].filter((path) => existsSync(path)),
  }));
if (charts.length === 0) throw new Error(`"${source}" has no folder with a Chart.yaml`);

// The API server calls the charts' webhooks at the addresses of Services, which may exist on this computer's network.
// The new process needs the benchmark's name, which bench.ts has taken from the arguments.
process.argv.splice(2, 0, "charts");
await enterOwnNetwork(async () => {
  await resolveApiServer(defaultKubernetes);
  await resolvePulumi({ providerOnDemand: true });
  await resolve("helm");
  await packedProgram("charts-program");
});
process.env["PATH"] = `${(await resolve("helm")).directory}${delimiter}${process.env["PATH"] ?? ""}`;
const programs = {
  floor: await packedProgram("floor-program"),
  charts: await packedProgram("charts-program"),
};
const stack = `bench-${process.pid}`;
const folder = await mkdtemp(join(tmpdir(), "keelson-bench-charts-"));
const cluster = await ControlledCluster.start();
// The pods of hooks end, also those that restart on failure.
cluster.statusOf = (pod) =>
  Promise.resolve(
    text(pod, "spec.restartPolicy") === "Always"
      ? { phase: "Running", isReady: true }
      : { phase: "Succeeded" },
  );
// The emulated kubelet lists all pods each time, which would take processor time from what is measured.
cluster.onPods = () => pause(2000);
const settings: ChartsSettings = { kubeconfigPath: cluster.server.kubeconfigPath, charts };

interface Cost {
  readonly seconds: number;
  readonly processorSeconds: number;
}

try {
  for (const program of ["floor", "charts"] as const) await pulumi(program, "stack", "init");
  await pulumi("floor", "up", "--yes", "--skip-preview");
  const up = await measure(() => applyAll(3));
  const failures: unknown[] = [];
  const previewAll = (): Promise<void> =>
    pulumi("charts", "preview", "--expect-no-changes").catch((error: unknown) => void failures.push(error));
  const rounds = [];
  for (let round = 0; round < Number(values.runs); round += 1) {
    rounds.push({
      helm: await measure(templateAll),
      start: await measure(() => pulumi("floor", "preview")),
      preview: await measure(previewAll),
    });
  }
  const helm = median(rounds.map((each) => each.helm));
  const start = median(rounds.map((each) => each.start));
  const preview = median(rounds.map((each) => each.preview));
  const row = (what: string, of: (unit: keyof Cost) => number): readonly string[] => [
    what,
    of("seconds").toFixed(1),
    of("processorSeconds").toFixed(1),
  ];
  const load = loadavg()[0]?.toFixed(1) ?? "";
  process.stdout.write(`\n${charts.length} charts, ${cpus().length} processors, load average ${load}\n\n`);
  print(
    ["what", "seconds", "CPU seconds"],
    [
      row("The first `pulumi up --parallel=2`", (unit) => up[unit]),
      row("`helm template`, one chart after the other", (unit) => helm[unit]),
      row("Pulumi's start: the preview of an empty program", (unit) => start[unit]),
      row("An unchanged preview", (unit) => preview[unit]),
      row(
        "The same without Pulumi's start, as a multiple of `helm template`",
        (unit) => (preview[unit] - start[unit]) / helm[unit],
      ),
    ],
  );
  if (failures.length > 0)
    throw new AggregateError(failures, "The preview in this table has failed or has found changes");
} finally {
  await cluster.stop();
  await rm(folder, { recursive: true, force: true });
}

async function pulumi(program: keyof typeof programs, ...words: readonly string[]): Promise<void> {
  const place = ["--stack", stack, "-C", programs[program]];
  const env = { BENCH_SETTINGS: JSON.stringify(settings) };
  const cost = await pulumiCost(root, [...words, ...place], { folder, env });
  process.stderr.write(`${program}: pulumi ${words.join(" ")}: ${describeCost(cost)}\n`);
}

/** The API server shares the processors, and may miss the deadline for establishing many large CRDs. */
async function applyAll(attempts: number): Promise<void> {
  try {
    await pulumi("charts", "up", "--yes", "--skip-preview", "--parallel=2");
  } catch (error) {
    if (attempts === 1) throw error;
    process.stderr.write(`${String(error)}\nRunning it again. The table will show the sum\n`);
    await applyAll(attempts - 1);
  }
}

async function templateAll(): Promise<void> {
  for (const { name, chart, valuesFiles } of charts) {
    const flags = [`--namespace=${name}`, "--kube-version=1.35.0", "--include-crds"];
    const args = ["template", name, chart, ...flags, ...valuesFiles.map((path) => `--values=${path}`)];
    await promisify(execFile)("helm", args, { maxBuffer: Infinity });
  }
}

async function measure(work: () => Promise<void>): Promise<Cost> {
  const [began, used] = [performance.now(), secondsOfChildren()];
  await work();
  return { seconds: (performance.now() - began) / 1000, processorSeconds: secondsOfChildren() - used };
}

/** The CPU time of the processes that have ended, by proc(5). Sampling would miss most runs of helm. */
function secondsOfChildren(): number {
  const stat = readFileSync("/proc/self/stat", "utf8");
  const [user, system] = stat
    .slice(stat.lastIndexOf(")") + 2)
    .split(" ")
    .slice(13, 15);
  return (Number(user) + Number(system)) / 100;
}

function median(costs: readonly Cost[]): Cost {
  const of = (unit: keyof Cost): number =>
    costs.map((each) => each[unit]).toSorted((a, b) => a - b)[Math.floor(costs.length / 2)] ?? NaN;
  return { seconds: of("seconds"), processorSeconds: of("processorSeconds") };
}
