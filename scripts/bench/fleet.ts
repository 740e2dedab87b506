import { spawnSync } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { cpus, tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import type { BenchSettings } from "./fleet-program/index.ts";
import { type CommandCost, costOf, describeCost, lastLogLines } from "./support/command-cost.ts";
import { Members } from "./support/members.ts";
import { packedCommand, packedProgram } from "./support/packed-program.ts";
import { print, root } from "./support/rivals.ts";

/**
 * `npm run bench -- fleet`: releases to many clusters with the real Pulumi engine, using the "set" and the "objects"
 * engine. The program uses the packed package, a Workload and the recommended defaults.
 */
const { values } = parseArgs({
  options: {
    // With --releases, several numbers may be given, separated by commas.
    members: { type: "string", default: "100" },
    // How many clusters to measure the "objects" engine with.
    objects: { type: "string", default: "20" },
    // Round trips to the members, in milliseconds; members take turns.
    latency: { type: "string", default: "5,50" },
    // Measures only a small release, to a tenth of the clusters and to all.
    growth: { type: "boolean" },
    // The same, only to all clusters.
    releases: { type: "boolean" },
    // Measures only `keelson status`, beside a preview of the same stack, and what the URLs add to `keelson up`.
    status: { type: "boolean" },
    // Which of `paths` to use for that release.
    by: { type: "string", default: "waves,wave,unsaved" },
  },
});
/** The commands by which a release reaches its clusters. */
const paths = {
  waves: "keelson fleet up, 3 waves",
  wave: "keelson fleet up, 1 wave",
  unsaved: "pulumi up, no checkpoints",
  up: "pulumi up",
};
type Path = keyof typeof paths;
const chosen = values.by.split(",") as Path[];
if (!chosen.every((path) => path in paths)) throw new Error(`--by takes ${Object.keys(paths).join(", ")}`);
const onlyReleases = values.growth ?? values.releases ?? false;
const program = await packedProgram("fleet-program");
const folder = await mkdtemp(join(tmpdir(), "keelson-bench-fleet-"));
const members = new Members(values.latency.split(",").map(Number));
const rows: string[][] = [];

// The running child gets the signal too, and its exit ends the benchmark.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => undefined);

try {
  const count = Number(values.members);
  if (values.status) await compareStatus(count);
  else if (values.growth) await compareSizes([Math.ceil(count / 10), count]);
  else if (values.releases) await compareSizes(values.members.split(",").map(Number));
  else {
    spawnSync(process.execPath, [join(root, "scripts/bench/fleet-plan.ts")], { stdio: "inherit" });
    await releaseToAll(count);
    await compareEngines(Number(values.objects));
  }
} finally {
  await members.close();
  await rm(folder, { recursive: true, force: true });
  process.stdout.write(
    `\n${cpus().length} processors, ${cpus()[0]?.model ?? ""}: the servers' and the client's. ${values.members} clusters on ` +
      `in-memory API servers, round trips of ${values.latency} ms by turns\n\n`,
  );
  print(["what", "mode", "seconds", "of a processor", "peak MiB", "state, bytes a cluster"], rows);
}

/** The main scenarios. */
async function releaseToAll(count: number): Promise<void> {
  const stack = await newStack("all", { members: await members.start(count), engine: "set", configMaps: 0 });
  await stack.up("6 objects: the first release", "1");
  await stack.up("6 objects: another release", "2");
  await stack.up("6 objects: nothing has changed", "2");
  members.way(-1).die();
  await stack.up("6 objects: another release, one cluster is dead", "3");
  members.way(-1).revive();
  await stack.up("6 objects: the dead cluster is back", "3");
  await stack.release("waves", "6 objects: another release", "4");
  await stack.up("50 objects: the first release", "5", 44);
  await stack.up("50 objects: nothing has changed", "5", 44);
  await stack.destroy("50 objects: destroy");
}

/** The commands take turns, so that a change of the computer's load affects them alike. */
async function compareStatus(count: number): Promise<void> {
  const stack = await newStack("status", {
    members: await members.start(count),
    engine: "set",
    configMaps: 0,
  });
  await stack.up("6 objects: the first release", "1");
  for (let round = 0; round < 2; round += 1) await stack.inspect();
}

/** Each stack has clusters of its own, so that its first release finds nothing. */
async function compareSizes(sizes: readonly number[]): Promise<void> {
  for (const path of chosen) {
    for (const count of sizes) {
      const name = `${path}-${count}`;
      const stack = await newStack(name, {
        members: await members.start(count),
        engine: "set",
        configMaps: 0,
      });
      await stack.release(path, "6 objects: the first release", `${name}-1`);
      await stack.release(path, "6 objects: another release", `${name}-2`);
      if (path === "unsaved" && values.growth)
        await stack.release(path, "6 objects: nothing has changed", `${name}-2`);
    }
  }
}

/** The same scenarios, on a number of clusters that both engines can handle. */
async function compareEngines(count: number): Promise<void> {
  if (count === 0) return;
  for (const engine of ["set", "objects"] as const) {
    const stack = await newStack(engine, { members: await members.start(count), engine, configMaps: 0 });
    await stack.up("6 objects: the first release", "1");
    await stack.up("6 objects: another release", "2");
    await stack.up("6 objects: nothing has changed", "2");
    await stack.up("50 objects: the first release", "3", 44);
    await stack.up("50 objects: nothing has changed", "3", 44);
    // Pulumi's provider uses foreground deletion, which needs the garbage collector, and these API servers have none.
    if (engine === "set") await stack.destroy("50 objects: destroy");
  }
}

interface Stack {
  readonly up: (what: string, version: string, configMaps?: number) => Promise<void>;
  /** Fails unless every cluster has the version afterwards. */
  readonly release: (path: Path, what: string, version: string) => Promise<void>;
  readonly destroy: (what: string) => Promise<void>;
  /** Runs a preview, `keelson status` and two unchanged updates of version "1". Fails unless the status is healthy on every cluster. */
  readonly inspect: () => Promise<void>;
}

async function newStack(name: string, base: Omit<BenchSettings, "version">): Promise<Stack> {
  const mode = `"${base.engine}", ${base.members.length} clusters`;
  const row = async (what: string, command: Command, settings: Partial<BenchSettings>): Promise<void> => {
    await writeSettings({ version: "1", ...base, ...settings });
    const cost = await run(command);
    const bytes = (await stateBytes(name)) / base.members.length;
    const cells = [what, mode, ...shown(cost), bytes.toFixed(0)];
    process.stderr.write(`${cells.join(" | ")} | ${describeCost(cost)}\n`);
    rows.push(cells);
  };
  await run(pulumi("stack", "init", "--stack", name));
  const place = ["--stack", name, "--yes", "--skip-preview"];
  return {
    up: (what, version, configMaps = base.configMaps) =>
      row(what, pulumi("up", ...place), { version, configMaps }),
    destroy: (what) => row(what, pulumi("destroy", ...place), {}),
    async inspect() {
      await row("pulumi preview", pulumi("preview", "--stack", name), {});
      const status = { args: [packedCommand, "status", "-C", program, "--stack", name], isStrict: true };
      await row("keelson status", status, {});
      await row("pulumi up, nothing has changed", pulumi("up", ...place), {});
      await row(
        "keelson up, nothing has changed",
        { args: [packedCommand, "up", "--yes", "-C", program, "--stack", name] },
        {},
      );
    },
    async release(path, what, version) {
      const lock = join(folder, `${name}.lock.json`);
      const isFleet = path === "waves" || path === "wave";
      const command = isFleet
        ? {
            args: [packedCommand, "fleet", "up", "-C", program, "--stack", name, "--lock", lock],
          }
        : {
            ...pulumi("up", ...place),
            ...(path === "unsaved" && { env: { PULUMI_SKIP_CHECKPOINTS: "true", PULUMI_PARALLEL: "32" } }),
          };
      await row(`${what}, ${paths[path]}`, command, {
        version,
        ...(isFleet && { lock, isOneWave: path === "wave" }),
      });
      const served = members.holding(version);
      if (served !== base.members.length) throw new Error(`Only ${served} clusters have the release`);
    },
  };
}

interface Command {
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Whether a cluster that does not answer is a failure. @default - only in a release */
  readonly isStrict?: boolean;
}

function pulumi(...args: readonly string[]): Command {
  return { args: ["scripts/pulumi.ts", ...args, "-C", program, "--non-interactive"] };
}

async function writeSettings(settings: BenchSettings): Promise<void> {
  await writeFile(join(folder, "settings.json"), JSON.stringify(settings), { mode: 0o600 });
}

async function run(
  { args, env: own, isStrict = onlyReleases }: Command,
  output = join(folder, "log"),
): Promise<CommandCost> {
  const env = {
    ...own,
    BENCH_SETTINGS: join(folder, "settings.json"),
    KEELSON_STATE: join(folder, "state"),
    KEELSON_STORE: pathToFileURL(join(folder, "releases")).href,
  };
  const cost = await costOf({ args, cwd: root, env, output });
  // A cluster that does not answer is no failure.
  if (cost.exitCode !== 0 && (cost.exitCode !== 4 || isStrict)) throw new Error(await lastLogLines(output));
  return cost;
}

function shown({ seconds, processorSeconds, peakBytes }: CommandCost): readonly string[] {
  return [seconds.toFixed(1), processorSeconds.toFixed(1), (peakBytes / 1024 ** 2).toFixed(0)];
}

/** The app's share of the state, without the clusters and the providers. */
async function stateBytes(stack: string): Promise<number> {
  const path = join(folder, "state.json");
  await run(pulumi("stack", "export", "--stack", stack, "--file", path));
  const { deployment } = JSON.parse(await readFile(path, "utf8")) as {
    deployment: { resources?: readonly { type: string }[] };
  };
  return (deployment.resources ?? [])
    .filter(({ type }) => type === "keelson:index:AppliedSet" || type.startsWith("kubernetes:"))
    .reduce((sum, resource) => sum + JSON.stringify(resource).length, 0);
}
