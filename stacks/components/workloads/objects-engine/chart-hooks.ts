import * as pulumi from "@pulumi/pulumi";
import { deleteHook } from "../../../../delivery/apply/run-hooks.ts";
import {
  hasDeletePolicy,
  helmReleaseOf,
  hookPhasesOf,
  isHook,
  isReleaseHook,
} from "../../../../delivery/hooks.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { isKept } from "../../../../internal/kube/model/retention.ts";
import type { Cluster } from "../../../cluster/cluster.ts";
import { ignoreUnreachable } from "../../../guard/access.ts";
import { forEachLive, readLive } from "../../../guard/for-each-live.ts";
import { stateBeforeRun } from "../../../sdk/stack-facts.ts";
import type { ObjectInputs } from "../../../rendering/kubernetes-object.ts";
import type { Plan } from "../../../rendering/plan.ts";
import { isChartHook, orderWithHooks } from "./hook-order.ts";
import { type HookedRelease, type HookRun, HookRuns } from "./hook-runs.ts";
import { annotated, type Registration, succeed } from "./registration.ts";

/** The Helm hooks of one app on one cluster, in the "objects" engine. */
export class ChartHooks {
  /** The indexes of the objects that each object waits for. */
  readonly before: Promise<readonly (readonly number[])[]>;
  readonly #runs: Promise<ReadonlyMap<string, HookRun>>;
  readonly #cluster: Cluster;
  /** The hooks of this run that their delete policy removes afterwards. */
  readonly #disposable: KubeObject[] = [];
  readonly #stored: Promise<ReadonlySet<string>>;

  constructor(name: string, plan: Plan, app: Omit<HookedRelease, "objects">, parent: pulumi.Resource) {
    this.#cluster = app.cluster;
    const releases = new Set(plan.objects.filter(isChartHook).filter(isReleaseHook).map(helmReleaseOf));
    const runs = [...releases].map(async (release) => {
      const objects = plan.objects.filter((object) => helmReleaseOf(object) === release);
      return [
        release,
        await new HookRuns(`${name}/${release}`, { ...app, objects }, parent).current,
      ] as const;
    });
    this.#runs = Promise.all(runs).then((entries) => new Map(entries));
    this.#stored = stateBeforeRun().then((resources) => new Set(resources.map((each) => each.name)));
    this.before = this.#runs.then((all) =>
      orderWithHooks(plan, new Map([...all].map(([release, { operation }]) => [release, operation]))),
    );
  }

  /** The resource of a hook, or undefined if this run must not create it. `name` is its logical name. */
  async resourceOf(name: string, hook: KubeObject, inputs: ObjectInputs): Promise<Registration | undefined> {
    const run = (await this.#runs).get(helmReleaseOf(hook));
    const isStored = (await this.#stored).has(name);
    // An older keelson has created test, delete and rollback hooks. A new spec would run such a hook again.
    if (run === undefined || !isReleaseHook(hook))
      return isStored ? { inputs, options: { ignoreChanges: ["metadata.namespace", "spec"] } } : undefined;
    const isDue = hookPhasesOf(hook).some((phase) => phase.endsWith(`-${run.operation}`));
    // The app may still need a Secret or ServiceAccount that an install hook has created.
    if (!isShortLived(hook)) return isDue || isStored ? { inputs, options: {} } : undefined;
    return isDue ? this.#attemptOf(hook, inputs, run, isStored) : undefined;
  }

  /** The resource of a hook that is created again for each install or upgrade. */
  async #attemptOf(
    hook: KubeObject,
    inputs: ObjectInputs,
    run: HookRun,
    isStored: boolean,
  ): Promise<Registration | undefined> {
    if (run.isDone && (!isStored || (await this.#isGone(hook)))) return undefined;
    // Helm leaves its hooks in the cluster, and a Job that has finished would not run again.
    if (!isStored) await deleteHooks(this.#cluster, [hook]);
    if (!run.isDone && isDisposable(hook)) this.#disposable.push(hook);
    return {
      inputs: annotated(inputs, { [attemptAnnotation]: run.attempt }),
      options: {
        replaceOnChanges: [`metadata.annotations["${attemptAnnotation}"]`],
        deleteBeforeReplace: true,
        // Applying a finished hook again after an interrupted run would recreate it if it is gone.
        ignoreChanges: ["metadata.namespace", "metadata.selfLink"],
      },
    };
  }

  /**
   * A finished hook that has expired or was deleted must not run a second time. The stored state cannot tell, because
   * `pulumi up --refresh` drops such a hook without the program seeing that.
   */
  async #isGone(hook: KubeObject): Promise<boolean> {
    const found = await readLive(this.#cluster, [hook]).catch(ignoreUnreachable);
    return found?.length === 1 && found[0] === undefined;
  }

  /** Follows the delete policy `hook-succeeded` once all resources of the app have succeeded. */
  async cleanUp(resources: readonly Promise<pulumi.Resource | undefined>[]): Promise<void> {
    if (await succeed(resources)) await deleteHooks(this.#cluster, this.#disposable);
  }
}

function isShortLived(hook: KubeObject): boolean {
  return hook.kind === "Job" || hook.kind === "Pod" || isDisposable(hook);
}

/** A delete policy never deletes a kind that holds data. */
function isDisposable(hook: KubeObject): boolean {
  const holdsData = /^(Namespace|CustomResourceDefinition|PersistentVolume(Claim)?)$/u.test(hook.kind);
  return hasDeletePolicy(hook, "hook-succeeded") && !holdsData;
}

const attemptAnnotation = "keelson.dev/hook-attempt";

/** Deletes those of these hooks that are in a cluster, and waits until they are gone. A preview deletes nothing. */
async function deleteHooks(cluster: Cluster, hooks: readonly KubeObject[]): Promise<void> {
  await forEachLive(cluster, pulumi.runtime.isDryRun() ? [] : hooks, async (session, live) => {
    if (isHook(live) && !isKept(live)) await deleteHook(session, live, { timeoutMs: 600_000 });
  });
}
