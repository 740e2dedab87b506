import { mkdtemp, rm } from "node:fs/promises";
import { cpus, release, tmpdir, totalmem } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { printLine } from "../local/output.ts";
import { buildIfChanged } from "../../stacks/provider/build.ts";
import { HaScenario } from "../../test/support/clusters/ha-scenario.ts";
import { defaultKubernetes, resolveBundle } from "../../internal/toolchain/index.ts";
import { printTables } from "./ha-tables.ts";
import { phaseTimes } from "./phase-times.ts";
import { packedProgram } from "./support/packed-program.ts";

/**
 * `npm run bench -- ha`: creates a cluster of three control plane hosts and two workers, then kills each control plane host
 * in turn. `--create` only creates the cluster.
 */
const { values: options } = parseArgs({ options: { create: { type: "boolean", default: false } } });
const directory = await mkdtemp(join(tmpdir(), "keelson-bench-"));
// Every part reads its folder from here, the provider's process included.
process.env["KEELSON_STATE"] = join(directory, "state");
await resolveBundle(defaultKubernetes, { extraImages: ["demo"], onProgress: printLine });
// Whoever installs keelson gets the provider built.
await buildIfChanged();
const story = await HaScenario.open("bench-ha", undefined, await packedProgram("ha", "test/e2e/programs"));
story.stack.updateFlags = ["--skip-preview"];
try {
  const { log } = await story.create();
  if (!options.create) await live();
  const memory = (totalmem() / 1024 ** 3).toFixed(0);
  process.stdout.write(
    `\n${cpus().length} processors, ${memory} GiB, Linux ${release()}, Kubernetes ${defaultKubernetes}, warm cache\n`,
  );
  printTables(story);
  const phases = phaseTimes(log).map(
    ({ resource, what, begins, takes }) =>
      `| ${what} | ${resource} | ${String(begins)} | ${String(takes)} |\n`,
  );
  process.stdout.write(`| phase | of | begins | takes |\n|---|---|---:|---:|\n${phases.join("")}`);
} finally {
  await story.close();
  await rm(directory, { recursive: true, force: true });
}

async function live(): Promise<void> {
  await story.release("1", "deploy an app");
  await loseEach("cp2", "cp3", "cp1");
  await story.move("vip");
  await loseEach("cp2", "cp3");
  await story.kill("cp1");
  await story.replace("cp1", "cp4");
  await story.settle();
  await story.destroy();
}

async function loseEach(...victims: readonly string[]): Promise<void> {
  for (const victim of victims) {
    await story.kill(victim);
    await story.recover(victim);
  }
}
