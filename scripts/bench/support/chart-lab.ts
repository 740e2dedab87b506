// What the benchmarks of Helm charts share: a folder of charts, and a real API server on which no container runs.
import { existsSync, readdirSync } from "node:fs";
import { delimiter, join, resolve as absolute } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { text } from "../../../internal/kube/model/fields.ts";
import { resolvePulumi } from "../../../internal/toolchain/index.ts";
import { resolve } from "../../../internal/toolchain/resolve.ts";
import { defaultKubernetes } from "../../../internal/toolchain/versions.ts";
import { enterOwnNetwork } from "../../../test/support/harness/own-network.ts";
import { ControlledCluster } from "../../../test/support/kube/controlled-cluster.ts";
import { resolveApiServer } from "../../../test/tools/checkers.ts";
import type { ChartsSettings } from "../charts-program/index.ts";

/** The charts in a folder that the command line names. The values of the chart NAME are in NAME.values.yaml beside it. */
export function chartsIn(folder = ""): ChartsSettings["charts"] {
  const source = absolute(process.env["INIT_CWD"] ?? "", folder);
  const charts = readdirSync(source)
    .filter((name) => existsSync(join(source, name, "Chart.yaml")))
    .map((name) => ({
      name,
      chart: join(source, name),
      valuesFiles: [join(source, `${name}.values.yaml`)].filter((path) => existsSync(path)),
    }));
  if (charts.length === 0) throw new Error(`"${source}" has no folder with a Chart.yaml`);
  return charts;
}

/**
 * Starts a benchmark again without a route out, and puts helm on the PATH. The API server calls the charts' webhooks at
 * the addresses of Services, which may exist on this computer's network.
 *
 * @param prepare - What else needs the network.
 */
export async function leaveNetwork(benchmark: string, prepare: () => Promise<unknown>): Promise<void> {
  // The new process needs the benchmark's name, which bench.ts has taken from the arguments.
  process.argv.splice(2, 0, benchmark);
  await enterOwnNetwork(async () => {
    await resolveApiServer(defaultKubernetes);
    await resolvePulumi({ providerOnDemand: true });
    await resolve("helm");
    await prepare();
  });
  process.env["PATH"] = `${(await resolve("helm")).directory}${delimiter}${process.env["PATH"] ?? ""}`;
}

export async function startQuietCluster(): Promise<ControlledCluster> {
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
  return cluster;
}

/** Repeats a first update. The API server shares the processors, and may miss the deadline for establishing many large CRDs. */
export async function untilApplied(apply: () => Promise<unknown>, attempts = 3): Promise<void> {
  try {
    await apply();
  } catch (error) {
    if (attempts === 1) throw error;
    process.stderr.write(`${String(error)}\nRunning it again\n`);
    await untilApplied(apply, attempts - 1);
  }
}
