import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from "node:fs/promises";
import { cpus, loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { Deployment } from "../../internal/kube/model/kinds.ts";
import { quote } from "../../internal/shell/quote.ts";
import { cacheDirectory } from "../../internal/toolchain/settings.ts";
import { yamlText } from "../../internal/validation/yaml-text.ts";
import type { ChartsSettings } from "./charts-program/index.ts";
import { chartsIn, leaveNetwork, startQuietCluster, untilApplied } from "./support/chart-lab.ts";
import { type Cost, measure, medianCost } from "./support/children-cost.ts";
import { describeCost, pulumiCost } from "./support/command-cost.ts";
import { earlierProgram, packedCommand, packedProgram } from "./support/packed-program.ts";
import { print, root } from "./support/rivals.ts";

/**
 * `npm run bench -- one-app FOLDER --app NAME`: what a new image for one chart costs in a stack with all charts of a folder,
 * and what an unchanged preview costs. The folder is that of the benchmark "charts", and the chart NAME must take its
 * image from `image.tag`. It needs root, and `helmfile` on the PATH.
 */
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    app: { type: "string", default: "" },
    // WebServices fill the stack up to this many Workloads.
    workloads: { type: "string", default: "30" },
    // The size of a second stack, which has only WebServices besides that chart. With 0, there is none.
    many: { type: "string", default: "200" },
    // The commit to compare with. This one is release 0.5.0.
    since: { type: "string", default: "ec9e6cdc" },
    runs: { type: "string", default: "3" },
  },
});
const charts = chartsIn(positionals[0]);
const changed = charts.filter(({ name }) => name === values.app);
if (changed.length === 0) throw new Error(`--app takes one of ${charts.map(({ name }) => name).join(", ")}`);
const run = promisify(execFile);
await run("helmfile", ["--version"]);

const pack = async (): Promise<Record<"floor" | "today" | "earlier", string>> => ({
  floor: await packedProgram("floor-program"),
  today: await packedProgram("charts-program"),
  earlier: await earlierProgram("charts-program", values.since),
});
await leaveNetwork("one-app", pack);
const programs = await pack();
const folder = await mkdtemp(join(tmpdir(), "keelson-bench-one-app-"));
const cache = await cacheWithoutRenders();
const rows: (readonly [what: string, cost: Cost, base?: readonly [name: string, cost: Cost]])[] = [];
let tags = 0;

try {
  await pulumiCost(root, ["stack", "init", "--stack=floor", "-C", programs.floor], { folder });
  const floor = await repeat(() =>
    pulumiCost(root, ["preview", "--stack=floor", "-C", programs.floor], { folder }),
  );
  rows.push(["The preview of an empty program", floor]);
  await withStack("charts", charts, Number(values.workloads), async (stack) => {
    const { pulumi } = stack;
    await untilApplied(() => pulumi("earlier", "up", "--yes", "--skip-preview", "--parallel=2"));
    const earlier = await repeat(() => pulumi("earlier", "preview", "--expect-no-changes"));
    rows.push([`An unchanged preview with ${values.since}`, earlier]);
    await stack.release(() => pulumi("today", "up", "--yes", "--skip-preview"));
    const preview = (): Promise<unknown> => pulumi("today", "preview", "--expect-no-changes");
    const cold = await repeat(() =>
      rm(join(cache, "renders"), { recursive: true, force: true }).then(preview),
    );
    rows.push(["An unchanged preview with an empty cache", cold, [values.since, earlier]]);
    rows.push(["An unchanged preview with a warm cache", await repeat(preview), [values.since, earlier]]);
    const whole = await repeat(() => stack.release(() => pulumi("today", "up", "--yes")));
    rows.push(["A new image with `pulumi up`", whole, ["the empty program", floor]]);
    const alone = await repeat(() => stack.release(stack.upOnly));
    rows.push(["A new image with `keelson up --only`", alone, ["the empty program", floor]]);
    await compareHelmfile(stack.kubeconfigPath);
  });
  if (values.many !== "0")
    await withStack("many", changed, Number(values.many), async (stack) => {
      await untilApplied(() => stack.pulumi("today", "up", "--yes", "--skip-preview"));
      const alone = await repeat(() => stack.release(stack.upOnly));
      rows.push([`The same \`--only\` among ${values.many} apps`, alone, ["the empty program", floor]]);
    });
} finally {
  await rm(folder, { recursive: true, force: true });
  const size = `${values.workloads} Workloads, ${charts.length} charts`;
  process.stdout.write(
    `\n${size}, ${cpus().length} processors, load average ${loadavg()[0]?.toFixed(1) ?? ""}\n\n`,
  );
  print(
    ["what", "seconds", "CPU seconds", "ratio of CPU seconds"],
    rows.map(([what, { seconds, processorSeconds }, base]) => [
      what,
      seconds.toFixed(1),
      processorSeconds.toFixed(1),
      base ? `${(processorSeconds / base[1].processorSeconds).toFixed(2)} × ${base[0]}` : "",
    ]),
  );
}

interface Stack {
  readonly kubeconfigPath: string;
  readonly pulumi: (program: keyof typeof programs, ...words: readonly string[]) => Promise<void>;
  /** Runs `keelson up --only` with its preview. */
  readonly upOnly: () => Promise<void>;
  /** Gives the app a new image. Fails unless the cluster has it after `update`. */
  readonly release: (update: () => Promise<void>) => Promise<void>;
}

/** Runs `work` with a new stack on a cluster of its own. */
async function withStack(
  name: string,
  own: ChartsSettings["charts"],
  workloads: number,
  work: (stack: Stack) => Promise<void>,
): Promise<void> {
  const cluster = await startQuietCluster();
  const { kubeconfigPath } = cluster.server;
  let settings: ChartsSettings = { kubeconfigPath, charts: own, services: workloads - own.length };
  const env = (): Record<string, string> => ({
    BENCH_SETTINGS: JSON.stringify(settings),
    KEELSON_CACHE: cache,
    KEELSON_STATE: join(folder, "state"),
  });
  const pulumi: Stack["pulumi"] = async (program, ...words) => {
    const place = ["--stack", name, "-C", programs[program]];
    const cost = await pulumiCost(root, [...words, ...place], { folder, env: env() });
    process.stderr.write(`${program}: pulumi ${words.join(" ")}: ${describeCost(cost)}\n`);
  };
  const release: Stack["release"] = async (update) => {
    const tag = nextTag();
    const tagged = own.map((each) =>
      each.name === values.app ? { ...each, values: { image: { tag } } } : each,
    );
    settings = { ...settings, charts: tagged };
    await update();
    if (!JSON.stringify(await cluster.api.list(Deployment, { namespace: values.app })).includes(tag))
      throw new Error(`No Deployment of "${values.app}" has the image tag ${tag}`);
  };
  const words = ["up", "--only", values.app, "--stack", name, "-C", programs.today];
  try {
    await pulumi("today", "stack", "init");
    await work({ kubeconfigPath, pulumi, release, upOnly: () => confirmInTerminal(words, env()) });
  } finally {
    await cluster.stop();
  }
}

/** `keelson up` previews only if it can ask, so script(1) gives it a terminal. */
async function confirmInTerminal(words: readonly string[], env: Record<string, string>): Promise<void> {
  const command = [process.execPath, packedCommand, ...words].map(quote).join(" ");
  const child = spawn(
    "script",
    ["--quiet", "--return", "--command", `stty cols 120 rows 40; ${command}`, "/dev/null"],
    {
      env: { ...process.env, ...env },
      stdio: ["pipe", "pipe", "inherit"],
    },
  );
  let output = "";
  child.stdout.on("data", (chunk: Buffer) => {
    const hasAsked = (): boolean => output.includes("Make these changes?");
    const hadAsked = hasAsked();
    output += chunk.toString();
    if (!hadAsked && hasAsked()) child.stdin.write("y");
  });
  const [exitCode] = (await once(child, "close")) as [number];
  if (exitCode !== 0) throw new Error(output.slice(-4000));
}

async function compareHelmfile(kubeconfig: string): Promise<void> {
  const file = join(folder, "helmfile.yaml");
  const helmfile = async (...words: readonly string[]): Promise<void> => {
    const releases = charts.map(({ name, chart, valuesFiles }) => ({
      name: `peer-${name}`,
      namespace: `peer-${name}`,
      chart,
      values: [...valuesFiles, ...(name === values.app ? [{ image: { tag: nextTag() } }] : [])],
    }));
    await writeFile(file, yamlText({ kubeVersion: "1.35.0", releases }));
    const env = { ...process.env, KUBECONFIG: kubeconfig, XDG_CACHE_HOME: folder };
    await run("helmfile", ["--file", file, ...words, "--skip-deps"], { env, maxBuffer: Infinity });
  };
  const sync = (): Promise<void> => helmfile("sync", `--selector=name=peer-${values.app}`);
  await sync();
  rows.push(["A new image with `helmfile sync` of that release", await repeat(sync)]);
  rows.push([
    "`helmfile template` of all charts",
    await repeat(() => helmfile("template", "--include-crds")),
  ]);
}

function nextTag(): string {
  return `v1.0.${(tags += 1)}-bench`;
}

async function repeat(work: () => Promise<unknown>): Promise<Cost> {
  const costs = [];
  for (let round = 0; round < Number(values.runs); round += 1) costs.push(await measure(work));
  return medianCost(costs);
}

/** A cache with this computer's tools, whose renders the benchmark may delete. */
async function cacheWithoutRenders(): Promise<string> {
  const own = join(folder, "cache");
  await mkdir(own);
  for (const name of await readdir(cacheDirectory()))
    if (name !== "renders") await symlink(join(cacheDirectory(), name), join(own, name));
  return own;
}
