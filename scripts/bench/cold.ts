import { spawn } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { cpus, release, tmpdir, totalmem } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { printLine } from "../local/output.ts";
import { Upstream } from "../../test/support/upstream/upstream.ts";
import { defaultKubernetes } from "../../internal/toolchain/index.ts";

/**
 * `npm run bench -- cold`: how long `npm start` takes in a fresh clone with empty caches, and what it does in that time. By
 * default it builds everything; with `--official` it downloads from the stand-in for
 * upstream, at 100 Mbit/s (the warm cache has what it serves). With `--test` it runs the tests of CI instead.
 * `--keep FOLDER` moves the cache that the run has filled there.
 */
const { values } = parseArgs({
  options: {
    official: { type: "boolean", default: false },
    test: { type: "boolean", default: false },
    keep: { type: "string" },
  },
});

interface Row {
  readonly what: string;
  readonly ends: number;
  readonly seconds: number;
  readonly processors: string;
}

/** The output lines that mark the end of each step. */
const finished = /^\s*(?:[\d.]+ ?(?:h|m|min|s) +)*(Built .+?) in (\d+) s \((\d+) s of CPU time\)$/;

const root = join(import.meta.dirname, "../..");
const directory = await mkdtemp(join(tmpdir(), "keelson-cold-"));
const clone = join(directory, "clone");
const rows: Row[] = [];
let upstream: Upstream | undefined;
try {
  if (values.official) upstream = await Upstream.start({ megabits: 100 });
  await upstream?.prepare();
  await upstream?.prepareTools();
  const env = environment(upstream?.env);
  await run("git", ["clone", "--quiet", root, clone], { cwd: directory, env });
  await (values.test ? measure("sh", ["-c", "npm test && npm run test:e2e"], env) : measureStart(env));
  print();
} finally {
  await upstream?.close();
  if (values.keep !== undefined)
    await run("mv", [join(directory, "cache"), values.keep], { cwd: root, env: process.env });
  await rm(directory, { recursive: true, force: true });
}

/** Nothing that another run has left is found: caches of npm, keelson, its state and the compiled sources. */
function environment(mirror: NodeJS.ProcessEnv | undefined): NodeJS.ProcessEnv {
  const { NODE_COMPILE_CACHE: _, ...env } = process.env;
  // The tests need helm, which keelson cannot build.
  const sources = "cache,conda-forge,pypi,build";
  return {
    ...env,
    KEELSON_CACHE: join(directory, "cache"),
    KEELSON_STATE: join(directory, "state"),
    npm_config_cache: join(directory, "npm"),
    ...(mirror === undefined
      ? { KEELSON_SOURCES: sources }
      : { KEELSON_SOURCES: `download,${sources}`, ...mirror }),
  };
}

async function measureStart(env: NodeJS.ProcessEnv): Promise<void> {
  try {
    await measure("npm", ["start", "--", "--verbose"], env);
  } finally {
    await run("npm", ["run", "stop"], { cwd: clone, env });
  }
}

async function measure(program: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
  const began = performance.now();
  const before = await usedProcessors();
  const elapsed = (): number => Math.round((performance.now() - began) / 1000);
  const marks: readonly (readonly [what: string, isDone: RegExp])[] = [
    ["npm dependencies", /^added \d+ packages/],
    ["everything prepared", / create started$/],
  ];
  const seen = new Set<string>();
  await run(program, args, {
    cwd: clone,
    env,
    onLine: (line) => {
      const [, what, seconds, processors = ""] = finished.exec(line) ?? [];
      if (what !== undefined) rows.push({ what, ends: elapsed(), seconds: Number(seconds), processors });
      for (const [mark, isDone] of marks) {
        if (seen.has(mark) || !isDone.test(line)) continue;
        seen.add(mark);
        rows.push({ what: mark, ends: elapsed(), seconds: elapsed(), processors: "" });
      }
    },
  });
  const total = Math.round((await usedProcessors()) - before);
  const what = values.test ? "the tests have ended" : "the app answers on two clusters";
  rows.push({ what, ends: elapsed(), seconds: elapsed(), processors: String(total) });
}

interface RunOptions {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  readonly onLine?: (line: string) => void;
}

async function run(
  program: string,
  args: readonly string[],
  { cwd, env, onLine }: RunOptions,
): Promise<void> {
  const child = spawn(program, args, { cwd, env, stdio: ["ignore", "pipe", "pipe"] });
  const ended = new Promise<number | null>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", resolve);
  });
  for (const output of [child.stdout, child.stderr]) {
    createInterface(output).on("line", (line) => {
      printLine(line);
      onLine?.(line);
    });
  }
  const code = await ended;
  if (code !== 0) throw new Error(`Cannot run "${program} ${args.join(" ")}": exit code ${String(code)}`);
}

/**
 * CPU seconds used by this process's exited children and their descendants. Local machines outlive the run, and are not
 * counted.
 */
async function usedProcessors(): Promise<number> {
  const stat = await readFile("/proc/self/stat", "utf8");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

function print(): void {
  const memory = (totalmem() / 1024 ** 3).toFixed(0);
  const how = values.official ? "official files at 100 Mbit/s" : "everything built";
  process.stdout.write(
    `\n${String(cpus().length)} processors, ${memory} GiB, Linux ${release()}, Kubernetes ${defaultKubernetes}, empty caches, ${how}\n\n` +
      `| what | ended after, s | took, s | processor seconds |\n|---|---:|---:|---:|\n` +
      rows
        .map(
          ({ what, ends, seconds, processors }) =>
            `| ${what} | ${String(ends)} | ${String(seconds)} | ${processors} |\n`,
        )
        .join(""),
  );
}
