import type { ApplyOptions, ApplyResult, DeliveryEvent } from "../../../delivery/index.ts";
import type { Session } from "../../../delivery/api/session.ts";
import { assertOwner, recordedOwner, type StackOwner } from "../../../delivery/inventory/stack-owner.ts";
import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import { findApp, type FoundApp, isRecordedCluster } from "../../state/app-location.ts";
import { objectsOfSet } from "../../state/set-inputs.ts";
import { onCluster } from "./app-cluster.ts";
import { declaredBeside, deployingOwner } from "./stack-owner.ts";
import type { Call } from "../core/resource.ts";
import { skippedDeleteHooks } from "../core/skipped-hooks.ts";
import { unfinishedKey } from "../core/state.ts";
import { isDrivenByFleet } from "../backend/watched-clusters.ts";
import { deferFailure, hasFailedAgain, isRetry, leaveFailed, previewRetry } from "./failed-release.ts";
import { hasSameServices } from "./own-cluster.ts";
import { previewFromState, previewSet, previewWithoutCluster } from "./preview-set.ts";
import { concealedOf, deployedReleases, lastObjects, storesOf } from "./read-set.ts";
import { type BulkMode, pendingChanges, reservedOutputs } from "./pending-changes.ts";
import { recorderFor } from "./record-release.ts";
import {
  type AppliedSetInputs,
  type AppliedSetOutputs,
  deliveryInputs,
  type PriorSet,
  waitsForWaves,
} from "./set-properties.ts";
import {
  awaitAddresses,
  hasChosenAddress,
  hasNewPool,
  movingServices,
  readServices,
} from "./set-services.ts";
import { patienceOf } from "./set-timeouts.ts";
import { withLog, withMargin } from "../../../delivery/health/pod-log.ts";

type Outputs = Partial<AppliedSetOutputs>;

/** The actions that change something. */
const changingActions = new Set(["created", "changed", "corrected", "pruned", "kept", "terminating"]);

/** Applies or previews a set's release. `before` has the outputs of the last run. */
export async function deliver(
  call: Call,
  inputs: AppliedSetInputs,
  before: Outputs,
  { bulk, prior }: { readonly bulk?: BulkMode | undefined; readonly prior?: PriorSet } = {},
): Promise<Outputs> {
  const { release, cluster, access } = inputs;
  if (release === undefined || access === undefined) {
    await previewFromState(call, { inputs, prior }, "some values are known only during the update");
    return {};
  }
  previewRetry(call, inputs, prior);
  const progress = { hasBegun: false };
  const report = progressReporter(call, inputs);
  const onEvent = (event: DeliveryEvent): void => {
    progress.hasBegun ||= event.type === "begins";
    report(event);
  };
  const history = recorderFor(call, { ...inputs, release }, prior);
  try {
    return await onCluster(call, access, async (session) => {
      const found = await findApp(session, inputs.inventory);
      const owner = deployingOwner(call, { ...inputs, ...before }, found.parent);
      await checkDestination(call, session, { inputs, before, found, owner });
      const location = !call.operation.preview && { access, clusterUid: found.clusterUid, ownerId: owner.id };
      // A reserved set may be deleted by a rollback, so it must be new, and its cluster must grant access.
      if (bulk !== undefined && found.parent === undefined)
        return { ...reservedOutputs(cluster), ...location };
      if (bulk === "reserve")
        throw new KeelsonError(
          "KEELSON_NOT_SUPPORTED",
          `Cannot reserve the app on cluster "${cluster}": it is already there`,
        );
      const apply = (): Promise<Outputs> =>
        applyRelease(call, session, { ...inputs, release }, { owner, found, onEvent, prior });
      if (history === undefined) return apply();
      const outputs = await history
        .around(session, apply, () => progress.hasBegun)
        .catch((error: unknown) => {
          if (!progress.hasBegun || isUnreachable(error)) throw error;
          return { ...deferFailure(call, inputs, prior, error), ...history.outputs };
        });
      return { ...outputs, ...location };
    });
  } catch (error) {
    if (call.operation.preview) return previewWithoutCluster(call, { inputs, prior }, error).then(() => ({}));
    // The release may be why the cluster has stopped responding, and `wait` promises that the app is ready.
    if (!isUnreachable(error) || (inputs.wait === true && progress.hasBegun)) throw error;
    // If its wave never began, a postponed set could not be removed while its cluster is unreachable.
    if (bulk === "reserve") throw error;
    return { ...postpone(call, inputs, error), ...(await history?.record("pending")) };
  }
}

interface Destination {
  readonly inputs: AppliedSetInputs;
  readonly before: Outputs;
  readonly found: FoundApp;
  readonly owner: StackOwner;
}

/** The program has already refused a different cluster if the app still runs on the recorded one. */
async function checkDestination(
  { warn }: Call,
  session: Session,
  { inputs, before, found, owner }: Destination,
): Promise<void> {
  const { cluster, inventory } = inputs;
  assertOwner(cluster, found.parent, owner);
  if (isRecordedCluster(before, found) === false)
    warn(
      `Cluster "${cluster}" was replaced, so the app is deployed to the new cluster. If the former cluster still exists, the app and its data remain there`,
    );
  // Older keelson versions recorded neither an identity nor an owner, which leaves the addresses of the Services.
  if (before.ownerId || found.parent === undefined || recordedOwner(found.parent) !== undefined) return;
  if ((await hasSameServices(session.target, inputs, before.services ?? {})) !== false) return;
  throw new KeelsonError(
    "KEELSON_WRONG_CLUSTER",
    `Cannot update app "${inventory.namespace}/${inventory.name}" on cluster "${cluster}": its Services have different addresses than this stack recorded, so it may be another stack's app`,
    {
      fix: `Check the kubeconfig. If the app does belong to this stack, run \`kubectl annotate secret ${inventory.name} --namespace ${inventory.namespace} keelson.dev/owner=${owner.stack}\``,
    },
  );
}

async function applyRelease(
  call: Call,
  session: Session,
  inputs: AppliedSetInputs & { readonly release: string },
  {
    prior,
    ...given
  }: Pick<ApplyOptions, "owner" | "found" | "onEvent"> & { readonly prior: PriorSet | undefined },
): Promise<Outputs> {
  const { release, inventory, movedReleases = [], failedDependency } = inputs;
  if (failedDependency !== undefined && prior?.outputs.applied !== release)
    return leaveFailed(
      call,
      inputs,
      `The release is not applied, because it depends on "${failedDependency}", whose release has failed`,
    );
  const objects = await objectsOfSet(inputs, storesOf(call));
  const options: ApplyOptions = {
    ...given,
    previous: () => lastObjects(call, prior?.inputs),
    deployed: () => deployedReleases(call, prior),
    isRetry: isRetry(inputs, prior),
    secrets: concealedOf(inputs, prior),
    ...pickDefined(inputs, deliveryInputs),
    ...patienceOf(inputs),
    inventory,
    ...declaredBeside(call, inputs),
    skipDeleteHooks: [...skippedDeleteHooks(), ...movedReleases],
    ...rollbackRules(call),
    signal: call.operation.signal,
  };
  const done = { applied: release, objects: objects.length, pending: [] };
  if (call.operation.preview)
    return {
      ...((await previewSet(call, { inputs, prior }, { ...session, objects }, options)) && done),
      ...movingServices(inputs, prior),
    };
  const result = await call.backend.delivery.apply(session.target, objects, options);
  const wait = addressWait(inputs, objects, result, prior);
  const services = await (wait
    ? awaitAddresses(call, session.client, objects, { ...inputs, ...wait })
    : readServices(session.client, objects, inventory.namespace));
  const { addressPool: awaitedPool } = inputs;
  return {
    ...done,
    version: result.release,
    services,
    ...(awaitedPool && { awaitedPool }),
    ...timeOfChange(inputs, result),
  };
}

/** A rollback deletes no data and runs no delete hook. That of `keelson rollback` starts no Job either. */
function rollbackRules({ stored }: Call): Partial<ApplyOptions> {
  const { undoes } = stored.release() ?? {};
  return undoes === undefined
    ? {}
    : { skipDeleteHooks: true, keepAllData: true, isRollback: true, skipJobs: undoes === "rejected" };
}

function timeOfChange(inputs: AppliedSetInputs, { objects }: ApplyResult): Pick<Outputs, "changedAt"> {
  const isChanged = objects.some(({ action }) => ["created", "changed", "corrected"].includes(action));
  return waitsForWaves(inputs) && isChanged ? { changedAt: new Date().toISOString() } : {};
}

/** Unchanged Services get the full wait for their addresses only from the run that resumes their release or moves them. */
function addressWait(
  inputs: AppliedSetInputs,
  declared: readonly object[],
  { objects }: ApplyResult,
  prior: PriorSet | undefined,
): Pick<AppliedSetInputs, "wait" | "timeoutSeconds"> | undefined {
  if (hasNewPool(inputs, prior)) return {};
  if (inputs.awaitsAddresses !== true && !declared.some(hasChosenAddress)) return undefined;
  const isChanged = objects.some(
    ({ object, action }) => object.startsWith("Service ") && action !== "unchanged",
  );
  if (isChanged || prior === undefined || Object.hasOwn(prior.outputs, unfinishedKey)) return {};
  return { timeoutSeconds: 5, ...(!hasFailedAgain(prior.outputs) && { wait: false }) };
}

/** Leaves the release of an unreachable cluster pending, if the program tolerates that many. */
function postpone(call: Call, inputs: AppliedSetInputs, cause: KeelsonError): Outputs {
  const { cluster, release = "", inventory, workload = inventory.name, maxUnreachable = Infinity } = inputs;
  const [why = ""] = cause.message.split("\n");
  const app = `${inventory.namespace}/${workload}`;
  const { skippedClusters } = call.backend.delivery;
  const skipped = (skippedClusters.get(app) ?? new Set()).add(cluster);
  skippedClusters.set(app, skipped);
  if (skipped.size > maxUnreachable && !isDrivenByFleet()) {
    throw new KeelsonError(
      "KEELSON_API_UNAVAILABLE",
      `Cannot deploy app "${app}": cluster "${cluster}" is unreachable, and set.maxUnreachable is ${maxUnreachable}: ${why}`,
      {
        fix: "Check the cluster and its firewall (on a cloud, apiFrom and sshFrom), then run the same command again. To tolerate the outage, raise the Workload's set.maxUnreachable",
        cause,
      },
    );
  }
  call.warn(`Cluster "${cluster}" is unreachable, so the next run will apply its release: ${why}`);
  return { pending: [{ host: cluster, what: `apply release ${release}`, kind: "postponed", release }] };
}

/** Shows delivery events as progress, and records that the cluster was changed. */
export function progressReporter(
  call: Call,
  { cluster, inventory }: AppliedSetInputs,
): (event: DeliveryEvent) => void {
  const { operation } = call;
  return (event) => {
    if (event.type === "waiting") operation.log(cluster, event.why);
    else if (event.type === "hook") operation.log(cluster, `running ${event.phase} hook ${event.object}`);
    else if (event.type === "warning" && event.log)
      call.warn(withLog(event.message, event.log), event.log.map(withMargin));
    else if (event.type === "warning")
      operation.onWarning?.({ host: cluster, message: describeWarning(event) });
    else if (event.type === "begins") {
      const what = `update the objects of app "${inventory.namespace}/${inventory.name}"`;
      operation.onIntent({ host: cluster, what });
    } else if (changingActions.has(event.action)) operation.log(cluster, `${event.action} ${event.object}`);
  };
}

function describeWarning({ object, message }: { object: string; message: string }): string {
  // A warning of the API server has no other field. These are the two texts of its admission plugin.
  const fix = /\bviolate (the new )?PodSecurity\b/u.test(message)
    ? ". A namespace that enforces this level rejects the pods. Correct their securityContext, or set the Workload's namespace.podSecurity"
    : "";
  return `${object}: ${message}${fix}`;
}

/** Whether the release is pending only because the cluster was unreachable. */
export function isOnlyPending(inputs: AppliedSetInputs, outputs: Partial<AppliedSetOutputs>): boolean {
  const pending = pendingChanges(outputs);
  const isWhole = !Object.hasOwn(outputs, unfinishedKey);
  return (
    isWhole &&
    pending.length > 0 &&
    pending.every(({ kind, release }) => kind === "postponed" && release === inputs.release)
  );
}
