import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { cpus, loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import type { ChartsSettings } from "./charts-program/index.ts";
import { chartsIn, leaveNetwork, startQuietCluster, untilApplied } from "./support/chart-lab.ts";
import { type Cost, measure, medianCost } from "./support/children-cost.ts";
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
const charts = chartsIn(positionals[0]);
await leaveNetwork("charts", () => packedProgram("charts-program"));
const programs = {
  floor: await packedProgram("floor-program"),
  charts: await packedProgram("charts-program"),
};
const stack = `bench-${process.pid}`;
const folder = await mkdtemp(join(tmpdir(), "keelson-bench-charts-"));
const cluster = await startQuietCluster();
const settings: ChartsSettings = { kubeconfigPath: cluster.server.kubeconfigPath, charts };

try {
  for (const program of ["floor", "charts"] as const) await pulumi(program, "stack", "init");
  await pulumi("floor", "up", "--yes", "--skip-preview");
  const up = await measure(() =>
    untilApplied(() => pulumi("charts", "up", "--yes", "--skip-preview", "--parallel=2")),
  );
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
  const helm = medianCost(rounds.map((each) => each.helm));
  const start = medianCost(rounds.map((each) => each.start));
  const preview = medianCost(rounds.map((each) => each.preview));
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

async function templateAll(): Promise<void> {
  for (const { name, chart, valuesFiles } of charts) {
    const flags = [`--namespace=${name}`, "--kube-version=1.35.0", "--include-crds"];
    const args = ["template", name, chart, ...flags, ...valuesFiles.map((path) => `--values=${path}`)];
    await promisify(execFile)("helm", args, { maxBuffer: Infinity });
  }
}
