import { parseUrn } from "../../../stacks/pulumi-internals/urn.ts";
import type { StateResource } from "../engine/project.ts";
import {
  type App,
  type AppId,
  appIds,
  backendName,
  declaredApps,
  engines,
  formerNames,
  initialProgram,
  objectsOf,
  type Program,
  type StackId,
} from "./declarations.ts";
import { type Command, type Edit, edited, type Event, type StackMove } from "./steps.ts";
import type { LiveObject, Snapshot } from "./world.ts";

/** A command that is about to run. */
export interface Attempt {
  readonly model: Model;
  readonly stack: StackModel;
  readonly command: Command;
  readonly before: Snapshot;
}

/** A command that has run. What it printed is left out on purpose. */
export interface Outcome extends Attempt {
  readonly after: Snapshot;
  /** Null if it was killed. */
  readonly code: number | null;
}

/** What follows from the steps so far. Previews and home folders leave no trace here, so they may have no effect. */
export class Model {
  readonly stacks = { prod: new StackModel("prod"), staging: new StackModel("staging") };
  /** The stack that owns each object, by UID. "released" is what a stack has left behind, for any stack to adopt. */
  readonly owners = new Map<string, StackId | "heir" | "released">();
  readonly isReachable = { prod: true, staging: true, worker: true };
  isRecommended = false;

  engineOf(stack: StackModel, app: AppId): "set" | "objects" {
    return engines[app] ?? stack.recorded.get(app) ?? (this.isRecommended ? "set" : "objects");
  }

  ownedBy({ id }: StackModel, { objects }: Snapshot): readonly LiveObject[] {
    return objects.filter(({ uid }) => this.owners.get(uid) === id);
  }

  noteEvent(stack: StackModel, event: Event, before: Snapshot, after: Snapshot): void {
    // Another stack's commands must leave nothing to repair.
    if (event.event.startsWith("guest ")) return;
    stack.isSettled = false;
    stack.failedRelease = undefined;
    for (const { path } of missingFrom(after, before)) stack.unnoticed.add(path);
    if (event.event === "cluster reachable") this.isReachable[stack.id] = event.is;
    if (event.event === "worker reachable") this.isReachable.worker = event.is;
    if (event.event === "change field") stack.unnoticed.add(event.path);
    if (event.event === "revoke token") stack.hasOldToken = true;
    if (event.event === "replace cluster") {
      stack.hasLostCluster = true;
      stack.unnoticed.clear();
    }
    if (event.event === "project setting") {
      this.isRecommended = true;
      for (const each of Object.values(this.stacks)) each.isSettled = false;
    }
  }

  noteCommand(outcome: Outcome): void {
    const { stack, command, before, after, code } = outcome;
    if (command.run === "preview") return;
    stack.isSettled = false;
    for (const { uid } of missingFrom(before, after)) this.owners.set(uid, stack.id);
    if (command.run === "up")
      for (const app of declaredApps(stack.program))
        stack.consents[app].add(stack.program.apps[app].allowRemoval);
    if (code === null) stack.noteKill(outcome);
    if (code === 0 && this.isReachable[stack.program.kubeconfig]) this.#noteSuccess(outcome);
  }

  noteMove(stack: StackModel, { event }: StackMove, { objects }: Snapshot): void {
    if (event === "heir is destroyed") return;
    const { id } = stack;
    stack.isSettled = false;
    const [from, to] = event === "app leaves" ? ([id, "heir"] as const) : (["heir", id] as const);
    for (const { app, uid } of objects)
      if (app === "shop" && this.owners.get(uid) === from) this.owners.set(uid, to);
  }

  #noteSuccess(outcome: Outcome): void {
    const { stack, command } = outcome;
    if (isChanging(command)) this.#handOver(outcome);
    if (command.clearPendingCreates === true) stack.wasKilled = false;
    if ((command.target ?? command.exclude) !== undefined || stack.program.kubeconfig !== stack.id) return;
    if (command.run === "refresh" || command.refresh === true) stack.unnoticed.clear();
    if (command.run === "up")
      stack.noteUpdate(this.isReachable.worker && !this.#leavesProviderChange(outcome));
  }

  /** Whether the next update changes the Kubernetes provider in the state. No cluster is affected by that. */
  #leavesProviderChange({ stack, command }: Outcome): boolean {
    // The provider stores this variable as an input, until an update runs without it.
    if (command.deleteUnreachable === true) return true;
    // Pulumi gives new credentials only to a declared provider, so the run that deletes its last objects must keep it.
    const isUsed = declaredApps(stack.program).some((app) => this.engineOf(stack, app) === "objects");
    return stack.hasOldToken && !isUsed && [...stack.recorded.values()].includes("objects");
  }

  #handOver(outcome: Outcome): void {
    const { stack, command, after } = outcome;
    for (const live of after.objects.filter(({ app }) => completes(command, app))) {
      const owner = this.owners.get(live.uid);
      // What `--only` leaves behind stays the stack's, until a whole run.
      if (command.isOnly === true && !isWanted(outcome, live)) continue;
      if (owner === stack.id || owner === "released")
        this.owners.set(live.uid, isWanted(outcome, live) ? stack.id : "released");
    }
  }
}

export class StackModel {
  readonly id: StackId;
  program: Program;
  /** The apps that have resources in Pulumi's state, with their engines. */
  recorded: ReadonlyMap<AppId, "set" | "objects"> = new Map();
  /** The names of the Workloads in the state. */
  workloads: readonly string[] = [];
  /** The values that the state may have for `allowRemoval`. A failed update leaves either the old or the new one. */
  readonly consents = { shop: new Set<boolean>(), blog: new Set<boolean>(), wiki: new Set<boolean>() };
  /** The paths of objects that were deleted or changed without Pulumi's knowledge since the last refresh. */
  readonly unnoticed = new Set<string>();
  /** The UIDs of objects whose creation was killed, so that Pulumi may not have recorded it. */
  readonly unrecorded = new Set<string>();
  /** The inventories that a killed run has created, until the state has their app. By UID, with the Workload's name. */
  readonly #unclaimed = new Map<string, string>();
  /** Those of them whose owner ID was lost with the stack's keelson provider. */
  readonly orphans = new Map<string, string>();
  #hasProvider = false;
  /** The declaration of "shop", if the last command failed only because of it. */
  failedRelease: App | undefined;
  hasOldToken = false;
  hasLostCluster = false;
  wasKilled = false;
  /** Whether nothing but previews has happened since a complete update. */
  isSettled = false;

  constructor(id: StackId) {
    this.id = id;
    this.program = initialProgram(id);
  }

  /** Whether the state has a Workload under a name that is now an alias. */
  get hasPendingRename(): boolean {
    return declaredApps(this.program).some((id) =>
      formerNames(id, this.program.apps[id]).some((name) => this.workloads.includes(name)),
    );
  }

  noteEdit(edit: Edit): void {
    this.program = edited(this.program, edit);
    this.isSettled = false;
  }

  noteState(resources: readonly StateResource[]): void {
    this.workloads = resources
      .filter(({ type }) => type.endsWith(":Workload"))
      .map(({ urn }) => parseUrn(urn).name);
    this.recorded = new Map(
      appIds.flatMap((app) => {
        const own = resources.filter(({ urn }) => urn.includes(`::edge/${app}`));
        return own.length === 0
          ? []
          : [[app, own.some(({ type }) => type.endsWith(":AppliedSet")) ? "set" : "objects"] as const];
      }),
    );
    for (const app of appIds) if (!this.recorded.has(app)) this.consents[app].clear();
    this.#noteOwnerIds(resources);
  }

  #noteOwnerIds(resources: readonly StateResource[]): void {
    const hadProvider = this.#hasProvider;
    this.#hasProvider = resources.some(({ type }) => type === "pulumi:providers:keelson");
    for (const [uid, workload] of this.#unclaimed) {
      if (resources.some(({ urn }) => urn.endsWith(`::edge/${workload}`))) {
        this.#unclaimed.delete(uid);
        this.orphans.delete(uid);
      } else if (hadProvider && !this.#hasProvider) this.orphans.set(uid, workload);
    }
  }

  noteKill({ before, after }: Outcome): void {
    this.wasKilled = true;
    for (const { path } of missingFrom(after, before)) this.unnoticed.add(path);
    for (const { uid, app } of missingFrom(before, after))
      if (app !== undefined && this.recorded.get(app) !== "set") this.unrecorded.add(uid);
    for (const live of missingFrom(before, after).filter(isInventory))
      this.#unclaimed.set(live.uid, workloadOf(live));
  }

  noteUpdate(isComplete: boolean): void {
    this.hasOldToken = false;
    this.hasLostCluster = false;
    this.unrecorded.clear();
    this.isSettled = isComplete && this.unnoticed.size === 0;
    for (const app of declaredApps(this.program))
      this.consents[app] = new Set([this.program.apps[app].allowRemoval]);
  }
}

export function isChanging({ run }: Command): boolean {
  return run === "up" || run === "destroy";
}

/** Whether a command may change an app. */
export function covers({ target, exclude, part }: Command, app: AppId | undefined): boolean {
  if (exclude !== undefined) return exclude !== app || part !== undefined;
  return target === undefined || target === app;
}

/** Whether a command covers every Workload of an app. */
export function completes(command: Command, app: AppId | undefined): boolean {
  return covers(command, app) && (app !== "shop" || command.part === undefined);
}

/** The objects of `other` that a snapshot lacks. One that was recreated counts. */
export function missingFrom(snapshot: Snapshot, other: Snapshot): readonly LiveObject[] {
  return other.objects.filter(({ uid }) => !snapshot.objects.some((each) => each.uid === uid));
}

export function isClaim({ object }: LiveObject): boolean {
  return object.kind === "PersistentVolumeClaim";
}

/** The apps declare no Secrets, so any Secret is keelson's inventory. */
export function isInventory({ object }: LiveObject): boolean {
  return object.kind === "Secret";
}

/** The Workload that an inventory is named after. */
export function workloadOf({ object }: LiveObject): string {
  return object.metadata.name.replace("keelson-", "");
}

/** Whether an object is a member of the set of the second Workload. */
export function isInBackend({ objects }: Snapshot, { cluster, object }: LiveObject): boolean {
  const set = object.metadata.labels?.["applyset.kubernetes.io/part-of"];
  const inventory = objects.find((each) => each.cluster === cluster && workloadOf(each) === backendName);
  return set !== undefined && set === inventory?.object.metadata.labels?.["applyset.kubernetes.io/id"];
}

/** Whether the third stack has its app in this Namespace. */
export function hasGuest({ objects }: Snapshot, cluster: StackId, namespace: AppId | undefined): boolean {
  return objects.some(
    (live) => live.cluster === cluster && live.app === namespace && live.object.metadata.name === "guest",
  );
}

/** Whether an object should outlast the command. */
export function isWanted({ stack, command, model }: Attempt, live: LiveObject): boolean {
  const { app, path, cluster, uid } = live;
  if (app === undefined || command.run === "destroy") return false;
  if (cluster !== stack.program.kubeconfig && model.owners.get(uid) === "released") return false;
  const declared = stack.program.apps[app];
  if (!isInventory(live)) return objectsOf(app, declared).has(path);
  return declared.isDeclared && (workloadOf(live) !== backendName || declared.backend.length > 0);
}

/** Whether the user has agreed to the deletion of a claim, by the rules of docs/concepts/data-protection.md. */
export function consentFor(
  { stack, command }: Attempt,
  { app, object }: LiveObject,
): "yes" | "no" | "either" {
  if (app === undefined || object.metadata.name === "archive") return "no";
  if (object.metadata.annotations?.["keelson.dev/when-deleted"] === "Delete") return "yes";
  const { isDeclared, allowRemoval } = stack.program.apps[app];
  const values = isDeclared && command.run !== "destroy" ? new Set([allowRemoval]) : stack.consents[app];
  if (!values.has(true)) return "no";
  return values.has(false) ? "either" : "yes";
}
