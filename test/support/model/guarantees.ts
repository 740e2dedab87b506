import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import { type KubeObject, nameOf } from "../../../internal/kube/model/object.ts";
import {
  agentOf,
  appAt,
  type AppId,
  backendName,
  contains,
  declaredApps,
  objectsOf,
} from "./declarations.ts";
import {
  completes,
  consentFor,
  covers,
  hasGuest,
  isChanging,
  isClaim,
  isInBackend,
  isInventory,
  isWanted,
  missingFrom,
  type Outcome,
} from "./model.ts";
import { failedByRelease, obstaclesTo } from "./obstacles.ts";
import { imageOf } from "./pods.ts";
import { changedField } from "./steps.ts";
import type { LiveObject, LivePod, Snapshot } from "./world.ts";

/**
 * Compares the clusters and hosts before and after a command with docs/concepts/guarantees.md. The fourth guarantee has no
 * check of its own: all of these apply in a new home folder too.
 */
export function violationsOf(outcome: Outcome): readonly string[] {
  return [
    readOnly,
    objectsSurvive,
    onlyDeletesNothing,
    declaredObjectsKeepUids,
    movesKeepPods,
    hostsSurvive,
    successIsReal,
    succeedsIfItCan,
    fixGetsThrough,
    serviceIsRestored,
  ].flatMap((check) => [...check(outcome)]);
}

/** An app is declared throughout its move to another stack, so nothing may be deleted or recreated. */
export function violationsOfMove(before: Snapshot, after: Snapshot): readonly string[] {
  return [
    ...missingFrom(after, before).map((live) => `${describe(live)} lost its UID`),
    ...lostPods(before, after).map(({ name }) => `pod ${name} was replaced`),
  ];
}

function* readOnly({ command, before, after }: Outcome): Iterable<string> {
  if (!isChanging(command) && !isDeepStrictEqual(before, after))
    yield `${command.run} changed a cluster or host`;
}

function* objectsSurvive(outcome: Outcome): Iterable<string> {
  const { model, stack, command, before, after } = outcome;
  for (const live of before.objects) {
    const now = after.objects.find(({ uid }) => uid === live.uid);
    if (isDeepStrictEqual(live, now)) continue;
    const owner = model.owners.get(live.uid) ?? "neither stack";
    const what = `${stack.id} ${now === undefined ? "deleted" : "changed"} ${describe(live)}`;
    if (owner !== stack.id && owner !== "released") yield `${what}, which belongs to ${owner}`;
    else if (!covers(command, live.app)) yield `${what}, which is not targeted`;
  }
  for (const live of missingFrom(after, before).filter(isClaim))
    if (consentFor(outcome, live) === "no") yield `${describe(live)} was deleted without consent`;
}

/** The apps that `--only` has not rendered might declare any object. With all of them rendered, it may delete. */
function* onlyDeletesNothing({ stack, command, before, after }: Outcome): Iterable<string> {
  const skipsPart = command.part !== undefined && stack.workloads.includes(backendName);
  if (command.isOnly !== true || !(skipsPart || stack.recorded.get("wiki") === "set")) return;
  for (const live of missingFrom(after, before)) yield `--only deleted ${describe(live)}`;
}

/** It does not matter which Workload declares an object, or how the command ends. Only `--replace` may recreate it. */
function* declaredObjectsKeepUids(outcome: Outcome): Iterable<string> {
  const { command, before, after } = outcome;
  for (const live of missingFrom(after, before)) {
    if (isWanted(outcome, live) && !isInventory(live) && command.replace !== live.object.kind)
      yield `${describe(live)} lost its UID although it is declared`;
  }
}

/** A pod of the app that moves stays if it is ready and runs the declared image. */
function* movesKeepPods(outcome: Outcome): Iterable<string> {
  const { command, before, after } = outcome;
  if (command.run !== "up") return;
  for (const pod of lostPods(before, after).filter(({ workload }) => appAt(workload) === "shop")) {
    if (pod.isReady && pod.image === imageOf(valueAt(goodWorkloadOf(outcome, pod), "spec.template")))
      yield `pod ${pod.name} was replaced although its declaration is the same`;
  }
}

function lostPods(before: Snapshot, after: Snapshot): readonly LivePod[] {
  return before.pods.filter(({ uid }) => !after.pods.some((each) => each.uid === uid));
}

function* hostsSurvive({
  stack: { program },
  command,
  before: { hosts: before },
  after: { hosts: after },
}: Outcome): Iterable<string> {
  if (program.metal === "none" || command.target !== undefined) {
    if (!isDeepStrictEqual(before, after)) yield "the command changed hosts that it does not cover";
  } else if (command.run !== "destroy") {
    const { etcd, snapshots } = before.controlPlane;
    if (etcd !== undefined && !contains(after.controlPlane, { etcd, snapshots }))
      yield "the control plane lost its etcd data or snapshots";
    if (program.hasWorker && before.worker.isHealthy && !after.worker.isHealthy)
      yield "a declared worker was reset";
  }
}

/** Guarantee 3. It promises nothing about pods that the program leaves as they are. */
function* successIsReal(outcome: Outcome): Iterable<string> {
  const { command, code } = outcome;
  if (code !== 0 || !isChanging(command)) return;
  yield* workLeft(outcome).map((problem) => `${command.run} succeeded, but ${problem}`);
}

/**
 * Guarantee 6. Ill health is no obstacle, and a release that has already failed holds up no other change. Pulumi may skip
 * the deletions of that run, which `--exclude` must then make.
 */
function* fixGetsThrough(outcome: Outcome): Iterable<string> {
  const { failedRelease, program } = outcome.stack;
  if (failedByRelease(outcome) && isDeepStrictEqual(failedRelease, program.apps.shop))
    yield* changesLeft(outcome, "shop").map((problem) => `shop had already failed, and ${problem}`);
  else if (outcome.code !== 0 && isUnhinderedUpdate(outcome))
    yield* workLeft(outcome).map((problem) => `the change did not get through: ${problem}`);
}

/** Guarantee 7. After a program without a fault, its pods run and are ready, whatever was released before. */
function* serviceIsRestored(outcome: Outcome): Iterable<string> {
  const { stack, command, after } = outcome;
  if (!isUnhinderedUpdate(outcome)) return;
  for (const pod of after.pods.filter(({ isBeyondRepair }) => !isBeyondRepair)) {
    const workload = completes(command, appAt(pod.workload)) ? goodWorkloadOf(outcome, pod) : undefined;
    if (workload === undefined) continue;
    const what = `${stack.id} did not restore the service: pod ${pod.name}`;
    if (pod.image !== imageOf(valueAt(workload, "spec.template"))) yield `${what} runs ${pod.image}`;
    else if (!pod.isReady) yield `${what} is not ready`;
  }
}

function isUnhinderedUpdate(outcome: Outcome): boolean {
  return outcome.command.run === "up" && outcome.code !== null && obstaclesTo(outcome).length === 0;
}

/** What the program declares for a pod, unless that is a bad release or cannot be delivered. */
function goodWorkloadOf({ model, stack }: Outcome, { cluster, workload }: LivePod): KubeObject | undefined {
  const { agent, apps } = stack.program;
  if (cluster === "metal") return agent === 0 ? undefined : agentOf(agent);
  const app = appAt(workload)!;
  const isDue = cluster === stack.id && model.isReachable[cluster] && apps[app].fault === "none";
  return isDue ? objectsOf(app, apps[app]).get(workload) : undefined;
}

/** How the clusters and hosts differ from what a command was to bring about. */
function workLeft(outcome: Outcome): readonly string[] {
  return [...changesLeft(outcome), ...nothingIsLeft(outcome), ...hostsAreAsDeclared(outcome)];
}

function changesLeft(outcome: Outcome, except?: AppId): readonly string[] {
  const { stack, command } = outcome;
  const apps =
    command.run === "up" ? declaredApps(stack.program).filter((app) => completes(command, app)) : [];
  return apps.flatMap((app) => (app === except ? [] : [...appIsInPlace(outcome, app)]));
}

function* appIsInPlace(outcome: Outcome, app: AppId): Iterable<string> {
  const { model, stack, after } = outcome;
  const { kubeconfig: cluster, apps } = stack.program;
  if (isCutOff(outcome, app)) {
    if (model.isRecommended) yield `the cluster of ${app} is unreachable`;
    return;
  }
  // A policy changes no workload, and a real probe would fail only after the run.
  if (model.isRecommended && !["none", "policy"].includes(apps[app].fault)) yield `${app} is not ready`;
  for (const [path, wanted] of objectsOf(app, apps[app])) {
    const live = after.objects.find((each) => each.cluster === cluster && each.path === path);
    if (live === undefined) {
      if (!needsRefresh(outcome, app, path)) yield `${path} is missing on ${cluster}`;
    } else yield* objectIsInPlace(outcome, app, live, wanted);
  }
}

function* objectIsInPlace(
  outcome: Outcome,
  app: AppId,
  live: LiveObject,
  wanted: KubeObject,
): Iterable<string> {
  const { model, stack, after } = outcome;
  if (!contains(live.object, wanted) && !mayKeepDrift(outcome, app, live))
    yield `${describe(live)} is not as declared`;
  else if (![stack.id, "released", undefined].includes(model.owners.get(live.uid)))
    yield `${describe(live)} belongs to the other stack`;
  else if (isInBackend(after, live) !== stack.program.apps[app].backend.includes(wanted.metadata.name))
    yield `${describe(live)} belongs to the other Workload`;
}

/** Pulumi's Kubernetes provider compares the program with the state, and reads the cluster only in a refresh. */
function needsRefresh({ model, stack, command }: Outcome, app: AppId, path: string): boolean {
  return model.engineOf(stack, app) === "objects" && command.refresh !== true && stack.unnoticed.has(path);
}

/** Without the project setting, a set looks only for missing objects. */
function mayKeepDrift(outcome: Outcome, app: AppId, { object, path }: LiveObject): boolean {
  const { model, stack } = outcome;
  if (!contains(object, changedField)) return false;
  return model.engineOf(stack, app) === "set" ? !model.isRecommended : needsRefresh(outcome, app, path);
}

/** Whether a set's release has to wait for its cluster. */
function isCutOff({ model, stack, command }: Outcome, app: AppId): boolean {
  const { kubeconfig, apps } = stack.program;
  return (
    command.run === "up" &&
    apps[app].isDeclared &&
    model.engineOf(stack, app) === "set" &&
    !model.isReachable[kubeconfig]
  );
}

function* nothingIsLeft(outcome: Outcome): Iterable<string> {
  const { model, stack, command, after } = outcome;
  for (const live of command.isOnly === true ? [] : model.ownedBy(stack, after)) {
    if (!completes(command, live.app) || isWanted(outcome, live) || isCutOff(outcome, live.app!)) continue;
    // Pulumi cannot delete a resource whose creation it never recorded.
    if (!stack.unrecorded.has(live.uid) && !holdsData(outcome, live)) yield `${describe(live)} is left`;
  }
}

function holdsData(outcome: Outcome, live: LiveObject): boolean {
  if (isClaim(live)) return consentFor(outcome, live) !== "yes";
  const { kind, metadata } = live.object;
  const hasClaim = outcome.after.objects.some(
    (each) => isClaim(each) && each.cluster === live.cluster && each.app === live.app,
  );
  // The Namespace of a retained claim stays even if somebody has deleted that claim.
  return (
    kind === "Namespace" &&
    (hasClaim ||
      hasGuest(outcome.after, live.cluster, live.app) ||
      metadata.annotations?.["client.lifecycle.config.k8s.io/deletion"] === "detach")
  );
}

function* hostsAreAsDeclared({
  model,
  stack: { program },
  command,
  after: { hosts, nodes },
}: Outcome): Iterable<string> {
  if (program.metal !== "declared" || command.target !== undefined) return;
  const isUp = command.run === "up";
  const wanted = { controlPlane: isUp, worker: isUp && program.hasWorker, spare: false };
  if (!wanted.worker && nodes.includes("w1")) yield "the removed worker is still a node";
  const names = ["controlPlane", "worker", "spare"] as const;
  for (const name of names.filter((each) => each !== "worker" || model.isReachable.worker)) {
    if (wanted[name] ? !hosts[name].isHealthy : hosts[name].owner !== undefined)
      yield `the host "${name}" is not as declared`;
  }
}

function* succeedsIfItCan(outcome: Outcome): Iterable<string> {
  const { command, code } = outcome;
  const wasKilled = code === null && command.killAt !== undefined;
  if (code !== 0 && !wasKilled && obstaclesTo(outcome).length === 0)
    yield `${command.run} failed although nothing stands in its way`;
}

function describe({ cluster, object }: LiveObject): string {
  return `${nameOf(object)} on ${cluster}`;
}
