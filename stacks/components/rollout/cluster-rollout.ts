import * as pulumi from "@pulumi/pulumi";
import type { Unchecked } from "../../../fleet/health/cluster-gate.ts";
import { safeWaves, type Waves } from "../../../fleet/waves/waves.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { isDrivenByFleet } from "../../provider/backend/watched-clusters.ts";
import { stateBeforeRun } from "../../sdk/stack-facts.ts";
import { poolCountsVariable } from "../../state/pool-counts.ts";
import { type RecordedRollout, rolloutType } from "../../state/recorded-rollout.ts";
import { parseArguments } from "../arguments.ts";
import { restoreVariable } from "../restore.ts";
import { Members } from "./members.ts";
import { UpgradeRun } from "./upgrade-run.ts";

export interface ClusterRolloutArgs {
  /**
   * The order of the clusters, the soak time and the probes. A failure always halts, whatever `onFailure` says, because
   * Kubernetes cannot be downgraded.
   * @default - `safeWaves()`
   */
  readonly waves?: Waves;
  /**
   * The apps and clusters whose health does not matter.
   * @default []
   * @example
   * ignore: [{ app: "reports" }, { app: "shop", cluster: "eu1" }, { cluster: "lab" }]
   */
  readonly ignore?: readonly Unchecked[];
  /** Keeps every cluster at the Kubernetes version that it has, and skips the health gates of `pulumi up`. @default false */
  readonly paused?: boolean;
}

const startedType = "keelson:index:StartedRollout";

/**
 * Upgrades Kubernetes on the clusters of a program in waves. `keelson patch` and `keelson reboot` follow the same waves.
 * After each wave, the apps on its clusters must be healthy, or the later clusters stay as they are. Declare it once,
 * before the clusters.
 *
 * @example
 * new ClusterRollout("fleet", { waves: waves([canaryWave(1), rest()], { soakSeconds: 300 }) });
 * @throws KeelsonError KEELSON_INVALID_INPUT if the program already has a cluster or another ClusterRollout
 */
export class ClusterRollout extends pulumi.ComponentResource {
  constructor(name: string, args: ClusterRolloutArgs = {}, options?: pulumi.ComponentResourceOptions) {
    args = parseArguments("ClusterRolloutArgs", `ClusterRollout "${name}"`, args);
    const members = Members.current();
    validate(name, args, members);
    super(rolloutType, name, {}, options);
    const { waves = safeWaves(), ignore = [] } = args;
    const verified = verifiedVersions(members);
    new StartedRollout(name, verified, this);
    const run = new UpgradeRun(this, members, { waves, ignore, pausedBy: pausedBy(args), verified });
    members.schedule = (member, wanted) => run.versionOf(member, wanted);
    this.registerOutputs(run.outputs());
  }
}

/** Saves the versions before the first upgrade, because a run that is killed saves no outputs of its ClusterRollout. */
class StartedRollout extends pulumi.ComponentResource {
  constructor(name: string, verified: Promise<RecordedRollout["verified"]>, parent: pulumi.Resource) {
    super(startedType, name, {}, { parent });
    this.registerOutputs({ verified });
  }
}

/** It looks the resources up by their types, so that renaming the ClusterRollout skips no gate. */
async function verifiedVersions(members: Members): Promise<RecordedRollout["verified"]> {
  const [state, recorded] = await Promise.all([stateBeforeRun(), members.recorded()]);
  const [started, ended] = [startedType, rolloutType].map(
    (wanted) => state.find(({ type }) => type === wanted)?.outputs as Partial<RecordedRollout> | undefined,
  );
  const running = [...recorded].flatMap(([name, cluster]) =>
    cluster ? [[name, cluster.completed] as const] : [],
  );
  return Object.fromEntries(
    running.map(([name, version]) => [name, ended?.verified?.[name] ?? started?.verified?.[name] ?? version]),
  );
}

/** The runs of other commands must neither start an upgrade nor wait for a gate: they may be what repairs the cluster. */
function pausedBy({ paused = false }: ClusterRolloutArgs): string | undefined {
  if (paused) return "the ClusterRollout is paused";
  if (isDrivenByFleet()) return "`keelson fleet` releases only apps. Run `pulumi up` afterwards";
  if (process.env[poolCountsVariable]) return "this run only resizes pools. Run `pulumi up` afterwards";
  return process.env[restoreVariable] ? "this run restores a cluster. Run `pulumi up` afterwards" : undefined;
}

function validate(name: string, { ignore = [] }: ClusterRolloutArgs, members: Members): void {
  const refuse = (cause: string, fix: string): never => {
    throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot declare ClusterRollout "${name}": ${cause}`, {
      fix,
    });
  };
  const [first] = members.clusters.keys();
  if (members.schedule !== undefined)
    refuse("the program already has one", "Describe the order of all clusters in one list of waves");
  if (first !== undefined)
    refuse(`cluster "${first}" is declared before it`, "Move the ClusterRollout above the clusters");
  if (ignore.some(({ app, cluster }) => app === undefined && cluster === undefined))
    refuse("an entry of ignore is empty", "Name an app, a cluster, or both");
}
