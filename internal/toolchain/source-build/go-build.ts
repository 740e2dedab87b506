import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readdir, rename, rm, statfs } from "node:fs/promises";
import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { KeelsonError } from "../../errors.ts";
import { localTarget } from "../artifact.ts";
import type { Artifact } from "../artifact.ts";
import { builtLater, builtTogether, describeRemainingTime } from "./build-plan.ts";
import { prepareC } from "./c-environment.ts";
import { compileAhead } from "./compile-ahead.ts";
import { execute } from "../execute.ts";
import { buildCache, compilerFlags, compilerCount, goEnvironment, requireGo } from "./go-environment.ts";
import { moduleDirectory, recipeDigest } from "../go-module.ts";
import { buildLock, isAlive, liveOwner, readOwner, withLock } from "../lock.ts";
import { timedCommand, cpuSecondsOf, parseTimes } from "./cpu-time.ts";
import type { Toolchain } from "../settings.ts";

/** The free disk space that a build needs, in bytes. Go's caches grow by gigabytes. */
const requiredFreeBytes = 4 * 1024 ** 3;

const heartbeatMilliseconds = 30_000;

/**
 * Builds an artifact's binaries from its Go module into a folder. Builds that share a cache run one at a time. Other
 * artifacts of the plan that the same `go build` produces are staged next to Go's caches until they are requested.
 * Throws KEELSON_TOOL_MISSING, KEELSON_DISK_FULL, and KEELSON_BUILD_FAILED with the last log lines.
 */
export async function buildFromSource(
  artifact: Artifact,
  output: string,
  toolchain: Toolchain,
): Promise<void> {
  const { build } = artifact;
  const env = await goEnvironment(artifact, toolchain);
  await requireGo(build.go, env, toolchain);
  const work = async (): Promise<void> => {
    const staged = await stagingFolder(artifact, toolchain);
    if (!existsSync(staged)) {
      const withC = { ...env, ...(await prepareC(artifact, toolchain)) };
      await buildAll(await builtTogether(artifact, toolchain), withC, toolchain);
    }
    await mkdir(output, { recursive: true });
    for (const file of artifact.files) await rename(join(staged, file), join(output, file));
    await rm(staged, { recursive: true });
  };
  await withLock(buildLock(toolchain.cache), `build ${titleOf([artifact])}`, work, {
    ...(toolchain.signal ? { signal: toolchain.signal } : {}),
    onWait: toolchain.progress,
  });
}

/** Prevents other processes from deleting Go's caches and the staged binaries while this one builds a whole plan. */
export function withBuildCache<T>({ cache }: Pick<Toolchain, "cache">, work: () => Promise<T>): Promise<T> {
  return withLock(join(cache, "locks", `plan-${randomUUID()}`), "build a plan", work);
}

/** Matches the lock files of running plans, but not their temporary drafts. */
const planLockName = /^plan-[^.]+$/;

/** Whether another process is building a plan. Removes the locks of processes that have exited. */
async function isBuildCacheInUse(cache: string): Promise<boolean> {
  const locks = join(cache, "locks");
  const names = existsSync(locks) ? await readdir(locks) : [];
  for (const name of names.filter((each) => planLockName.test(each))) {
    const owner = await readOwner(join(locks, name));
    if (owner === undefined || owner.pid === process.pid) continue;
    if (await isAlive(owner)) return true;
    await rm(join(locks, name), { force: true });
  }
  return false;
}

/**
 * Deletes the Go caches that builds share below the cache folder. The user's own Go caches are never deleted. Keeps
 * the caches if another process is building, or has more to build.
 */
export async function clearBuildCache(toolchain: Pick<Toolchain, "cache" | "signal">): Promise<void> {
  const caches = buildCache(toolchain.cache);
  if (!existsSync(caches)) return;
  // A run that has all it needs must not wait for another process's build, which can take many minutes.
  const builder = await liveOwner(buildLock(toolchain.cache));
  if (builder !== undefined && builder.pid !== process.pid) return;
  const work = async (): Promise<void> => {
    if (!(await isBuildCacheInUse(toolchain.cache))) await rm(caches, { recursive: true, force: true });
  };
  const options = toolchain.signal ? { signal: toolchain.signal } : {};
  await withLock(buildLock(toolchain.cache), "remove Go's caches", work, options);
}

/** Builds artifacts of one module with one command, and moves each into its staging folder. */
async function buildAll(
  artifacts: readonly Artifact[],
  env: NodeJS.ProcessEnv,
  toolchain: Toolchain,
): Promise<void> {
  const { cache, progress } = toolchain;
  await requireSpace(cache);
  const title = titleOf(artifacts);
  const started = performance.now();
  const seconds = (): number => Math.round((performance.now() - started) / 1000);
  let isBuilt = false;
  const reportProgress = async (): Promise<void> => {
    const elapsed = seconds();
    const used = (await cpuSecondsOf("go")) ?? elapsed * compilerCount();
    const rest = await describeRemainingTime(artifacts, { used, elapsed }, toolchain);
    if (!isBuilt) progress(`Building ${title}${elapsed === 0 ? "" : `: ${String(elapsed)} s`}; ${rest}`);
  };
  await reportProgress();
  const heartbeat = setInterval(() => void reportProgress(), heartbeatMilliseconds);
  const finished = new AbortController();
  const signal = AbortSignal.any([finished.signal, ...(toolchain.signal ? [toolchain.signal] : [])]);
  const ahead = compileAhead(await builtLater(artifacts, toolchain), { ...toolchain, signal });
  const draft = join(buildCache(cache), "draft");
  try {
    await rm(draft, { recursive: true, force: true });
    const cost = await goBuild(artifacts, draft, { env, toolchain });
    isBuilt = true;
    progress(`Built ${title} in ${String(seconds())} s (${String(cost)} s of CPU time)`);
    for (const artifact of artifacts) {
      const staged = await stagingFolder(artifact, toolchain);
      const partial = `${staged}.partial`;
      await rm(partial, { recursive: true, force: true });
      await mkdir(partial, { recursive: true });
      for (const file of artifact.files) await rename(join(draft, file), join(partial, file));
      await rm(staged, { recursive: true, force: true });
      await rename(partial, staged);
    }
  } finally {
    clearInterval(heartbeat);
    await rm(draft, { recursive: true, force: true });
    finished.abort();
    await ahead;
  }
}

interface BuildContext {
  readonly env: NodeJS.ProcessEnv;
  readonly toolchain: Toolchain;
}

/** Runs `go build` for all binaries of the artifacts. Returns the CPU seconds that it used. */
async function goBuild(
  artifacts: readonly Artifact[],
  output: string,
  { env, toolchain }: BuildContext,
): Promise<number> {
  const [first] = artifacts;
  if (first === undefined) return 0;
  const { build, name, version, target } = first;
  const packages = Object.assign(
    {},
    ...artifacts.map((each) => each.build.packages),
  ) as typeof build.packages;
  const values = Object.entries(build.values ?? {}).map(([key, value]) => `-X ${key}=${value}`);
  const linker = ["-s", "-w", ...(build.c ? ["-linkmode external", "-extldflags -static"] : []), ...values];
  const [only = ""] = Object.keys(packages);
  // Go would name the binary of the module's root package after the module, so it gets an explicit name.
  const isOwn = Object.values(packages).includes(".");
  const args = [
    "build",
    ...compilerFlags(build),
    `-ldflags=${linker.join(" ")}`,
    "-o",
    isOwn ? join(output, only) : `${output}/`,
    ...Object.values(packages),
  ];
  const log = join(toolchain.cache, "logs", `${name}-${version}-${target.os}-${target.arch}.log`);
  await rm(log, { force: true });
  await mkdir(output, { recursive: true });
  const options = { cwd: moduleDirectory(build.module), env, log, signal: toolchain.signal };
  const [shell, ...rest] = timedCommand;
  const { code, tail, stdout } = await execute(shell, [...rest, "go", ...args], options);
  if (code !== 0) {
    const state = `go build exited with code ${String(code)}\n${tail}`;
    throw new KeelsonError("KEELSON_BUILD_FAILED", `Cannot build ${titleOf([first])}: ${state}`, {
      fix: `Read the build log "${log}"`,
    });
  }
  for (const [file, path] of isOwn ? [] : Object.entries(packages)) {
    if (binaryNameOf(path) !== file) await rename(join(output, binaryNameOf(path)), join(output, file));
  }
  return parseTimes(stdout);
}

/** Names artifacts of one build in messages, with their system unless it is this computer's. */
function titleOf(artifacts: readonly Artifact[]): string {
  const { version = "", target = localTarget() } = artifacts[0] ?? {};
  const system = isDeepStrictEqual(target, localTarget()) ? "" : ` for ${target.os}/${target.arch}`;
  return `${artifacts.map(({ name }) => name).join(", ")} ${version}${system}`;
}

/** The name that `go build` gives a package's binary: the last path element that is not a major version suffix. */
function binaryNameOf(path: string): string {
  return basename(path.replace(/\/v\d+$/, ""));
}

/** The folder where built binaries are staged until they are requested. It survives an interrupted run. */
async function stagingFolder(artifact: Artifact, { cache }: Toolchain): Promise<string> {
  return join(buildCache(cache), "built", `${artifact.name}-${await recipeDigest(artifact)}`);
}

async function requireSpace(cache: string): Promise<void> {
  await mkdir(cache, { recursive: true });
  const { bavail, bsize } = await statfs(cache);
  const free = bavail * bsize;
  if (free >= requiredFreeBytes) return;
  const gib = (bytes: number): string => `${(bytes / 1024 ** 3).toFixed(1)} GiB`;
  throw new KeelsonError(
    "KEELSON_DISK_FULL",
    `Cannot build in "${cache}": the disk has ${gib(free)} free, and a build needs ${gib(requiredFreeBytes)}`,
    { fix: "Free up disk space, or set KEELSON_CACHE to a folder on a larger disk" },
  );
}
