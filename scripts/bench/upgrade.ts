import { mkdtemp, rm } from "node:fs/promises";
import { cpus, release, tmpdir, totalmem } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { printLine } from "../local/output.ts";
import { HaScenario } from "../../test/support/clusters/ha-scenario.ts";
import { watchUpgrade } from "../../test/support/clusters/upgrade-watch.ts";
import { resolveBundle } from "../../internal/toolchain/index.ts";
import { type PhaseTime, phaseTimes } from "./phase-times.ts";
import { upgradeWithKubeadm } from "./support/kubeadm-upgrade.ts";
import { packedProgram } from "./support/packed-program.ts";

/**
 * `npm run bench -- upgrade`: upgrades three control plane hosts and two workers with an app by one Kubernetes minor,
 * first with `pulumi up` and then with a `kubeadm upgrade` script. `--single` uses one control plane host, and
 * `--alone` skips the script.
 */
const { values } = parseArgs({ options: { single: { type: "boolean" }, alone: { type: "boolean" } } });
const planes = values.single ? ["cp1"] : ["cp1", "cp2", "cp3"];
const [former, wanted] = ["1.35.12", "1.36.8"] as const;
const directory = await mkdtemp(join(tmpdir(), "keelson-bench-"));
// Every part reads its folder from here.
process.env["KEELSON_STATE"] = join(directory, "state");
await resolveBundle(former, { onProgress: printLine });
const bundle = await resolveBundle(wanted, { onProgress: printLine });
const memory = (totalmem() / 1024 ** 3).toFixed(0);
process.stdout.write(
  `${cpus().length} processors, ${memory} GiB, Linux ${release()}, Kubernetes ${former} to ${wanted}, warm cache\n`,
);
try {
  const ours = await measure("keelson", async (story) => {
    story.kubernetes = wanted;
    return phaseTimes((await story.stack.up(story.settings())).log);
  });
  if (!values.alone) {
    const theirs = await measure("kubeadm", ({ stack }) =>
      upgradeWithKubeadm(stack, bundle, { planes, workers: ["w1", "w2"] }),
    );
    process.stdout.write(`\nkeelson takes ${(ours / theirs).toFixed(2)} of the time of kubeadm upgrade\n`);
  }
} finally {
  await rm(directory, { recursive: true, force: true });
}

/** Creates a cluster with the older version, upgrades it, prints the result and returns the duration in seconds. */
async function measure(
  name: string,
  upgrade: (story: HaScenario) => Promise<readonly PhaseTime[]>,
): Promise<number> {
  const story = await HaScenario.open(
    `bench-${name}`,
    planes,
    await packedProgram("ha", "test/e2e/programs"),
  );
  story.stack.updateFlags = ["--skip-preview"];
  try {
    story.kubernetes = former;
    await story.release("1", "make the cluster, with the app");
    printLine(`${name}: upgrade`);
    const endWatch = await watchUpgrade(story);
    const began = performance.now();
    const times = await upgrade(story).finally(() => void endWatch());
    const seconds = (performance.now() - began) / 1000;
    const { app, api, violations } = await endWatch();
    const rows = times
      .filter(({ takes }) => takes >= 2)
      .map(({ what, begins, takes }) => `| ${what} | ${begins.toFixed(0)} | ${takes.toFixed(0)} |\n`);
    process.stdout.write(
      `\n| ${name} | begins | seconds |\n|---|---:|---:|\n${rows.join("")}\n` +
        `${name}: ${seconds.toFixed(0)} s; ${app.failures.length} of ${app.asked} requests failed; ` +
        `longest API outage ${api.gapSeconds.toFixed(1)} s; budgets violated: ${violations.join(", ") || "none"}\n`,
    );
    return seconds;
  } finally {
    await story.close();
  }
}
