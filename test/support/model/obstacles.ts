import {
  appAt,
  type AppId,
  contains,
  declaredApps,
  engines,
  objectsOf,
  workloadsOf,
} from "./declarations.ts";
import {
  type Attempt,
  consentFor,
  covers,
  hasGuest,
  isClaim,
  isInBackend,
  isWanted,
  type Outcome,
} from "./model.ts";
import type { Command } from "./steps.ts";
import type { LiveObject } from "./world.ts";

const badRelease = "the release never becomes ready";

/** Every reason for which a command may fail. Without one, it must succeed, whatever else is unhealthy. */
const obstacles: Readonly<Record<string, (attempt: Attempt) => boolean>> = {
  "the kubeconfig is the other stack's": ({ stack }) => stack.program.kubeconfig !== stack.id,
  "the cluster is unreachable": (attempt) =>
    !attempt.model.isReachable[attempt.stack.id] &&
    (attempt.model.isRecommended || !onlyAppliesSets(attempt)),
  "an unreachable worker has to join": ({ model, stack: { program }, command, before }) =>
    !model.isReachable.worker &&
    program.metal !== "none" &&
    program.hasWorker &&
    (!before.nodes.includes("w1") || command.replace === "WorkerNode"),
  "the state has apps on a cluster that is gone": (attempt) => {
    const { stack, command } = attempt;
    return (
      stack.hasLostCluster &&
      stack.recorded.size > 0 &&
      command.deleteUnreachable !== true &&
      !onlyAppliesSets(attempt)
    );
  },
  "the command uses the revoked token in the state": usesOldToken,
  [badRelease]: ({ model, stack: { program }, command }) =>
    command.run === "up" &&
    model.isRecommended &&
    declaredApps(program).some(
      (app) => (app !== command.exclude || command.part !== undefined) && program.apps[app].fault !== "none",
    ),
  "the app belongs to another stack": ({ model, stack, command, before }) =>
    deploys(command, "shop") &&
    stack.program.apps.shop.isDeclared &&
    before.objects.some(({ cluster, uid }) => cluster === stack.id && model.owners.get(uid) === "heir"),
  "the state has lost the owner ID of an app whose creation was killed": needsTakeOver,
  "a removed Workload has objects that the other one has not applied": mergesTooEarly,
  "--only cannot remove or rename a Workload": ({ stack: { program, workloads }, command }) =>
    command.isOnly === true &&
    (!program.apps.shop.isDeclared ||
      workloads.some(
        (name) => name.startsWith("shop") && !workloadsOf("shop", program.apps.shop).includes(name),
      )),
  "--only cannot tell a new Workload from a dropped one that was renamed": ({
    stack: { program, workloads },
    command,
  }) =>
    command.isOnly === true &&
    workloadsOf("shop", program.apps.shop).some((name) => !workloads.includes(name)) &&
    workloads.some(
      (name) => !declaredApps(program).some((app) => workloadsOf(app, program.apps[app]).includes(name)),
    ),
  "--only cannot take an object from a Workload that it does not render": ({ stack, command, before }) =>
    command.isOnly === true &&
    command.part !== undefined &&
    before.objects.some(
      (live) =>
        live.cluster === stack.id &&
        live.app === "shop" &&
        isInBackend(before, live) === (command.part === "main") &&
        stack.program.apps.shop.backend.includes(live.object.metadata.name) === (command.part === "backend"),
    ),
  "--only keeps a harmful object that a bad release has added": (attempt) =>
    attempt.command.isOnly === true &&
    attempt.model
      .ownedBy(attempt.stack, attempt.before)
      .some((live) => ["NetworkPolicy", "Fence"].includes(live.object.kind) && !isWanted(attempt, live)),
  // A set leaves the Namespace behind. Pulumi cannot skip an object.
  "Pulumi would delete another stack's app with its Namespace": (attempt) =>
    [...attempt.stack.recorded].some(
      ([app, engine]) =>
        engine === "objects" && isRemoved(attempt, app) && hasGuest(attempt.before, attempt.stack.id, app),
    ),
  "data would be deleted without consent": (attempt) => {
    const { run, runProgram } = attempt.command;
    // A program is not told which command runs it, so it always checks what an update would delete.
    const asUpdate = runProgram === undefined ? [] : blockingClaims({ ...attempt, command: { run: "up" } });
    return asUpdate.length > 0 || (run !== "refresh" && blockingClaims(attempt).length > 0);
  },
  "an object that Pulumi has not recorded must change": hasFieldConflict,
  "the cluster on hosts is renamed": ({ stack }) => stack.program.metal === "renamed",
  "the replacement would lose etcd or keys": ({ command: { replace = "" } }) =>
    ["ClusterHosts", "ClusterIdentity", "ControlPlane"].includes(replace),
  "the replacement would lose data": ({ command: { replace = "" }, before, stack }) =>
    replace === "Namespace" ||
    (replace === "PersistentVolumeClaim" &&
      before.objects.some((live) => live.cluster === stack.id && isClaim(live))),
  // Pulumi rejects a target that needs an untargeted resource which does not exist yet, such as its provider.
  "the target is not in the state": ({ command: { target }, stack }) =>
    target !== undefined && !stack.recorded.has(target),
  // Pulumi's Kubernetes provider trusts the state until a refresh, and fails to update what is no longer there.
  "Pulumi has not noticed drift": ({ model, stack, command }) =>
    ["up", "preview"].includes(command.run) &&
    command.refresh !== true &&
    declaredApps(stack.program).some(
      (app) => model.engineOf(stack, app) === "objects" && [...stack.unnoticed].map(appAt).includes(app),
    ),
};

export function obstaclesTo(attempt: Attempt): readonly string[] {
  if (["cancel", "rename"].includes(attempt.command.run)) return [];
  return Object.entries(obstacles).flatMap(([name, applies]) => (applies(attempt) ? [name] : []));
}

/** Whether an ordinary update has failed, and only a bad release stood in its way. */
export function failedByRelease(outcome: Outcome): boolean {
  const { code, command } = outcome;
  const isOrdinary = (command.target ?? command.replace ?? command.part) === undefined;
  return code !== 0 && code !== null && isOrdinary && obstaclesTo(outcome).join() === badRelease;
}

/** The claims for whose sake keelson may refuse a command. */
export function blockingClaims(attempt: Attempt): readonly LiveObject[] {
  const { model, stack, before } = attempt;
  return before.objects.filter(isClaim).filter((live) => {
    const { app, uid, cluster, object } = live;
    const isOwn = model.owners.get(uid) === stack.id;
    if (app === undefined || (!isOwn && cluster !== stack.id)) return false;
    if (isWanted(attempt, live) || consentFor(attempt, live) === "yes") return false;
    // A set that is removed leaves its data behind. Pulumi cannot skip an object.
    if (isRemoved(attempt, app)) return stack.recorded.get(app) === "objects";
    return isOwn && object.metadata.name !== "archive";
  });
}

/** Pulumi's Kubernetes provider draws a new field manager for each creation, which conflicts with that of a killed one. */
export function hasFieldConflict({ stack, before }: Attempt): boolean {
  return before.objects.some(({ app, uid, path, object }) => {
    const wanted = app && objectsOf(app, stack.program.apps[app]).get(path);
    return (
      wanted !== undefined &&
      engines[app!] !== "set" &&
      stack.unrecorded.has(uid) &&
      !contains(object, wanted)
    );
  });
}

/** The "objects" engine recognizes its stack by name. */
export function needsTakeOver({ model, stack, command, before }: Attempt): boolean {
  if (command.takeOver === true) return false;
  return declaredApps(stack.program).some((app) => {
    const names: readonly (string | undefined)[] = workloadsOf(app, stack.program.apps[app]);
    return (
      deploys(command, app) &&
      model.engineOf(stack, app) === "set" &&
      before.objects.some(({ uid }) => names.includes(stack.orphans.get(uid)))
    );
  });
}

/** A program is not told which command runs it, or with which targets, so it always checks the removal. */
function mergesTooEarly(attempt: Attempt): boolean {
  const { stack, command, before } = attempt;
  const { run, runProgram, target, part } = command;
  if (stack.program.apps.shop.backend.length > 0) return false;
  const skipsMain = !covers(command, "shop") || part === (target === undefined ? "main" : "backend");
  const asUpdate = { ...attempt, command: { run: "up" } } as const;
  return (
    (run === "up" ? skipsMain : run !== "preview" && runProgram !== undefined) &&
    before.objects.some(
      (live) => live.cluster === stack.id && isInBackend(before, live) && isWanted(asUpdate, live),
    )
  );
}

function deploys(command: Command, app: AppId): boolean {
  return ["up", "preview"].includes(command.run) && covers(command, app);
}

function isRemoved({ stack, command }: Attempt, app: AppId): boolean {
  return command.run === "destroy" || !stack.program.apps[app].isDeclared;
}

function onlyAppliesSets(attempt: Attempt): boolean {
  const { model, stack, command } = attempt;
  const apps = [...stack.recorded.keys(), ...declaredApps(stack.program)];
  return (
    command.replace === undefined &&
    apps.every((app) => model.engineOf(stack, app) === "set" && !isRemoved(attempt, app))
  );
}

function usesOldToken({ stack, command }: Attempt): boolean {
  if (!stack.hasOldToken || command.deleteUnreachable === true) return false;
  const hasObjects = [...stack.recorded.values()].includes("objects");
  // A Kubernetes provider that is not targeted keeps its old configuration.
  if (hasObjects && command.target !== undefined) return true;
  if (command.runProgram !== undefined) return false;
  return command.run === "destroy" || (hasObjects && (command.run === "refresh" || command.refresh === true));
}
