import { createHash, randomBytes } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { stableJson } from "../../../../internal/validation/stable-json.ts";
import type { Cluster } from "../../../cluster/cluster.ts";
import { readLive } from "../../../guard/for-each-live.ts";
import { lastOutputs } from "../../../pulumi-internals/last-outputs.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";
import type { LateValues } from "../../../rendering/late-values.ts";
import { showsInstallation } from "../helm/live-cluster.ts";
import type { Operation } from "./hook-order.ts";
import type { StartedRun } from "./started-run.ts";

/** The latest install or upgrade of a chart. */
export interface HookRun {
  readonly operation: Operation;
  /** Changes whenever the hooks have to run. */
  readonly attempt: string;
  /** Whether an earlier run has completed it. */
  readonly isDone: boolean;
  /** The digest of the chart's objects. */
  readonly digest: string;
  /** The ID of the Workload's run that wrote this record. */
  readonly run: string;
}

/** One chart on one cluster. */
export interface HookedRelease {
  readonly cluster: Cluster;
  readonly objects: readonly KubeObject[];
  readonly late: LateValues;
  readonly run: StartedRun;
}

/** Decides whether a run installs a chart, upgrades it or leaves it alone, and records that in the stack's state. */
export class HookRuns extends pulumi.ComponentResource {
  readonly current: Promise<HookRun>;

  constructor(name: string, release: HookedRelease, parent: pulumi.Resource) {
    super("keelson:index:HookRuns", name, {}, { parent });
    this.current = lastOutputs(this).then(({ latest }) => {
      const text: unknown = pulumi.runtime.unwrapRpcSecret(latest);
      return decide(release, typeof text === "string" ? (JSON.parse(text) as HookRun) : undefined);
    });
    // The digest covers the chart's Secrets.
    this.registerOutputs({ latest: pulumi.secret(this.current.then((run) => JSON.stringify(run))) });
  }
}

async function decide(
  { cluster, objects, late, run }: HookedRelease,
  last: HookRun | undefined,
): Promise<HookRun> {
  const filled = await promiseOf(pulumi.output(late.fill(objects)));
  const digest = createHash("sha256")
    .update(stableJson(filled ?? "unknown"))
    .digest("hex");
  const next = { attempt: randomBytes(6).toString("hex"), isDone: false, digest, run: run.id };
  if (last === undefined)
    return { ...next, operation: (await isInstalled(cluster, objects)) ? "upgrade" : "install" };
  if (!last.isDone && last.run !== (await run.lastCompleted)) return { ...next, operation: last.operation };
  if (last.digest !== digest) return { ...next, operation: "upgrade" };
  return last.isDone ? last : { ...last, isDone: true };
}

/** Helm may have installed the chart. */
async function isInstalled(cluster: Cluster, objects: readonly KubeObject[]): Promise<boolean> {
  return (await readLive(cluster, objects.filter(showsInstallation))).some((found) => found !== undefined);
}
