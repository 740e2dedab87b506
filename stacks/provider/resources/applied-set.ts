import { pickDefined } from "../../../validation/pick-defined.ts";
import { KeelsonError } from "../../../errors.ts";
import { describeKept } from "../../../delivery/describe-losses.ts";
import type {
  Adoption,
  ApplyOptions,
  DeliveryEvent,
  DriftRule,
  IgnoredField,
  Inventory,
  KubeClient,
  SetHealth,
  TargetCluster,
} from "../../../delivery/index.ts";
import { readParentOf } from "../../../delivery/live-state.ts";
import { openSession } from "../../../delivery/session.ts";
import { referenceProblem } from "../../../delivery/store/open-store.ts";
import { isUnreachable } from "../../../delivery/unreachable.ts";
import { flag, list, number, oneOf, refine, text } from "../../../validation/schema.ts";
import { assertApiMachineRunning } from "../../state/absent-machines.ts";
import { readAccess } from "../../../fleet/store/stack-records.ts";
import { unfinishedKey } from "../state.ts";
import type { Call, Drifting, Prior, Resource } from "../resource.ts";
import { dnsLabel, nonEmptyText, resourceInputs } from "../schemas.ts";
import { skippedDeleteHooks } from "../skipped-hooks.ts";
import { requireOwnCluster } from "./own-cluster.ts";
import { previewSet } from "./preview-set.ts";
import { bulkVariable, reservedOutputs } from "./reserved-set.ts";
import { awaitAddresses, readServices, type SetServices } from "./set-services.ts";

export interface AppliedSetInputs {
  /** The cluster's name, for messages. */
  readonly cluster: string;
  /**
   * The cluster's permanent ID, under which the release store has its kubeconfig. Unknown in the preview of a new
   * cluster.
   */
  readonly clusterId?: string;
  /** The URL of the release store. It contains no secrets. */
  readonly store: string;
  /**
   * The stack whose records in the store have the kubeconfig, such as `shop/prod`. @default - the legacy records that
   * all stacks shared
   */
  readonly stack?: string;
  /** The digest of the desired release. Unknown in a preview if any of its values is unknown. */
  readonly release?: string;
  readonly inventory: Inventory;
  readonly adopt?: Adoption;
  readonly drift?: DriftRule;
  readonly force?: boolean;
  readonly ignore?: readonly IgnoredField[];
  /** Whether Namespaces, CRDs and objects that hold data may be deleted, by a new release or with the set. */
  readonly allowRemoval?: boolean;
  /** Whether to wait until its objects are ready. */
  readonly wait?: boolean;
  readonly timeoutSeconds?: number;
  /** Whether to wait until its Services have the addresses of their load balancers. */
  readonly awaitsAddresses?: boolean;
  /** The Helm releases that move to another set in this run, so that their delete hooks must not run. */
  readonly movedReleases?: readonly string[];
}

/**
 * The inputs that a program needs to check a set that it no longer declares. They are outputs too, since it cannot read
 * inputs.
 */
export type SetTarget = Pick<AppliedSetInputs, "clusterId" | "store" | "inventory" | "allowRemoval">;

export interface AppliedSetOutputs extends Drifting {
  readonly target: SetTarget;
  /** The store's digest of the last release that was fully applied. */
  readonly applied: string;
  /** The release digest that the live objects should have. Health checks compare against it. */
  readonly version: string;
  readonly objects: number;
  readonly services: SetServices;
}

/** These only affect how the set is applied and how its cluster is reached, so changing them needs no update. */
const ignoredInputs = new Set([
  "cluster",
  "store",
  "stack",
  "adopt",
  "drift",
  "force",
  "awaitsAddresses",
  "wait",
  "timeoutSeconds",
  "movedReleases",
]);

/** The actions that change something. */
const changingActions = new Set(["created", "changed", "corrected", "pruned", "kept", "terminating"]);

/** One app on one cluster. Its objects are in the release store; the cluster itself holds the inventory. */
export const appliedSet: Resource<AppliedSetInputs, AppliedSetOutputs> = {
  type: "keelson:index:AppliedSet",
  outputs: ["applied", "version", "objects", "services", "pending", "target"],
  secretOutputs: [],
  refreshBeforeUpdate: true,
  diff: {
    ignores: ([head]) => ignoredInputs.has(String(head)),
    replaces: ([head]) => head === "clusterId" || head === "inventory",
  },
  inputs: resourceInputs(
    {
      cluster: nonEmptyText,
      clusterId: nonEmptyText,
      release: text(/^sha256:[0-9a-f]{64}$/u, 'a release digest ("sha256:…")'),
      store: refine(nonEmptyText, (reference) => {
        const message = referenceProblem(reference);
        return message === undefined ? [] : [{ message }];
      }),
      inventory: resourceInputs({ name: dnsLabel, namespace: dnsLabel }),
    },
    {
      stack: nonEmptyText,
      adopt: oneOf("always", "ifNoDiff", "never"),
      drift: oneOf("correct", "report", "halt"),
      force: flag,
      allowRemoval: flag,
      awaitsAddresses: flag,
      wait: flag,
      movedReleases: list(nonEmptyText),
      timeoutSeconds: number({ min: 1, max: 86_400, whole: true }),
    },
  ),
  id: ({ clusterId = "", inventory }) => `${clusterId}/${inventory.namespace}/${inventory.name}`,
  async create(call, inputs) {
    const outputs = await deliver(call, inputs, { isUnrecorded: process.env[bulkVariable] === "true" });
    return { outputs: { ...outputs, target: targetOf(inputs) } };
  },
  async update(call, inputs, { outputs }) {
    // A cluster that was unreachable is only retried by its own wave, or by a run that covers all clusters.
    const staysPending = !call.backend.delivery.isWatched(inputs.cluster) && isOnlyPending(inputs, outputs);
    return { ...(!staysPending && (await deliver(call, inputs))), target: targetOf(inputs) };
  },
  async read(call, prior) {
    const found = await readLive(call, prior);
    return typeof found === "string" ? found : { ...found, target: targetOf(prior.inputs) };
  },
  async delete(call, prior) {
    const { inputs } = prior;
    await onCluster(call, inputs, async (target, store) => {
      const { inventory } = inputs;
      const { signal } = call.operation;
      const readHealth = (): Promise<SetHealth> =>
        call.backend.delivery.readHealth(target, { inventory, signal });
      await requireOwnCluster(prior, { target, store, readHealth });
      await call.backend.delivery.remove(target, {
        inventory,
        allowRemoval: inputs.allowRemoval === true || hasGuard(call, prior),
        keepData: true,
        // A set that is replaced moves to another namespace or cluster.
        skipDeleteHooks:
          call.declared !== undefined || (await skippedDeleteHooks(store, { ...inputs, release: null })),
        ...pickDefined(inputs, ["timeoutSeconds"]),
        onSpared: (losses) => {
          describeKept(losses).forEach(call.warn);
        },
        signal,
        onEvent: progressReporter(call, inputs),
      });
    });
  },
};

/** Whether the set had a DeletionGuard, which has already detached its data unless the cluster is being destroyed. */
function hasGuard(call: Call, { id }: Prior<AppliedSetInputs, AppliedSetOutputs>): boolean {
  const guards = call.recorded<{ readonly set?: string }, object>({ type: "keelson:index:DeletionGuard" });
  return guards.some(({ inputs }) => inputs.set === id);
}

function targetOf(inputs: AppliedSetInputs): SetTarget {
  return {
    ...pickDefined(inputs, ["clusterId", "allowRemoval"]),
    store: inputs.store,
    inventory: inputs.inventory,
  };
}

/** Applies or previews the release. An unreachable cluster gives a warning instead of failing the run. */
async function deliver(
  call: Call,
  inputs: AppliedSetInputs,
  { isUnrecorded = false } = {},
): Promise<Partial<AppliedSetOutputs>> {
  const { release, cluster, clusterId } = inputs;
  if (release === undefined || clusterId === undefined) {
    call.inform(
      `${cluster}: cannot preview the app's changes until the cluster exists and all its values are known`,
    );
    return {};
  }
  const progress = { hasBegun: false };
  try {
    return await onCluster(call, inputs, async (target, store) => {
      if (isUnrecorded && (await hasNoInventory(call, target, inputs))) return reservedOutputs(cluster);
      const objects = await store.get(release, { signal: call.operation.signal });
      const skipped = await skippedDeleteHooks(store, { ...inputs, release });
      const skipDeleteHooks = skipped === true || [...skipped, ...(inputs.movedReleases ?? [])];
      const report = progressReporter(call, inputs);
      const onEvent = (event: DeliveryEvent): void => {
        progress.hasBegun ||= event.type === "begins";
        report(event);
      };
      const options = { ...optionsOf(call, inputs), skipDeleteHooks, onEvent };
      if (call.operation.preview) {
        const isPreviewed = await previewSet(call, target, objects, options);
        return isPreviewed ? { applied: release, objects: objects.length, pending: [] } : {};
      }
      const result = await call.backend.delivery.apply(target, objects, options);
      const read = (): Promise<SetServices> =>
        readServices(target.client, objects, inputs.inventory.namespace);
      const services = await (inputs.awaitsAddresses === true
        ? awaitAddresses(call, cluster, objects, read)
        : read());
      return { applied: release, version: result.release, objects: objects.length, services, pending: [] };
    });
  } catch (error) {
    // The release may be why the cluster has stopped responding, and `wait` promises that the app is ready.
    if (!isUnreachable(error) || (inputs.wait === true && progress.hasBegun)) throw error;
    const [why = ""] = error.message.split("\n");
    call.warn(`Cluster "${cluster}" is unreachable, so the next run will apply its release: ${why}`);
    return call.operation.preview ? {} : { pending: [pendingRelease(inputs)] };
  }
}

/** A reserved set may be deleted by a rollback, so it must be new, and its cluster must grant access. */
async function hasNoInventory(
  { operation: { signal } }: Call,
  target: TargetCluster,
  { inventory }: AppliedSetInputs,
): Promise<boolean> {
  return (await readParentOf(openSession(target, [], { signal }), inventory)) === undefined;
}

/** Checks for drift with one list request for each kind and namespace. */
async function readLive(
  call: Call,
  { inputs, outputs }: Prior<AppliedSetInputs, AppliedSetOutputs>,
): ReturnType<typeof appliedSet.read> {
  // A wave only checks its own clusters. The others keep their last known state.
  if (!call.backend.delivery.isWatched(inputs.cluster)) return {};
  const { version, pending = [] } = outputs;
  // A release that was never applied stays pending.
  if (version === undefined || pending.length > 0) return { pending };
  const { inventory, cluster } = inputs;
  try {
    const { release } = await onCluster(call, inputs, (target) =>
      call.backend.delivery.readHealth(target, {
        inventory,
        release: version,
        signal: call.operation.signal,
      }),
    );
    const what = `restore the changed or deleted objects of app "${inventory.namespace}/${inventory.name}"`;
    return { pending: release === version ? [] : [{ host: cluster, what }] };
  } catch (error) {
    if (!isUnreachable(error)) throw error;
    call.operation.onSilence?.(`Cluster "${cluster}" is unreachable`);
    return "unchanged";
  }
}

type OpenStore = Awaited<ReturnType<Call["backend"]["delivery"]["openStore"]>>;

/** Connects to the cluster with the kubeconfig from the release store, for the duration of `work`. */
async function onCluster<Result>(
  call: Call,
  inputs: AppliedSetInputs,
  work: (target: TargetCluster, store: OpenStore) => Promise<Result>,
): Promise<Result> {
  const { cluster, clusterId = "", store: reference } = inputs;
  const { delivery } = call.backend;
  const { signal } = call.operation;
  const earlierError = delivery.unreachableClusters.get(clusterId);
  if (earlierError !== undefined) throw earlierError;
  const store = await delivery.openStore(reference, { signal });
  const access = await readAccess(store, inputs, { signal });
  if (access === undefined) {
    throw new KeelsonError(
      "KEELSON_RELEASE_MISSING",
      `Cannot connect to cluster "${cluster}": the kubeconfig that \`pulumi up\` saves for later updates and deletions is missing from the release store "${reference}"`,
      {
        fix: "Check that the Workload's set.store, or KEELSON_STORE, names the store that this stack uses, or run `pulumi up` with the cluster in the program to save the kubeconfig again",
      },
    );
  }
  await assertApiMachineRunning(access);
  const client: KubeClient = await delivery.connect(access.kubeconfig, access.ssh);
  try {
    return await work({ name: cluster, client }, store);
  } catch (error) {
    if (isUnreachable(error)) delivery.unreachableClusters.set(clusterId, error);
    throw error;
  } finally {
    client.close();
  }
}

function optionsOf(call: Call, inputs: AppliedSetInputs): ApplyOptions {
  const { inventory, adopt, drift, force, ignore, allowRemoval } = inputs;
  return {
    inventory,
    ...(adopt !== undefined && { adopt }),
    ...(drift !== undefined && { drift }),
    ...(force !== undefined && { force }),
    ...(ignore !== undefined && { ignore }),
    ...(allowRemoval !== undefined && { allowRemoval }),
    ...pickDefined(inputs, ["wait", "timeoutSeconds"]),
    signal: call.operation.signal,
  };
}

/** Shows delivery events as progress, and records that the cluster was changed. */
function progressReporter(
  { operation, warn }: Call,
  { cluster, inventory }: AppliedSetInputs,
): (event: DeliveryEvent) => void {
  const warned = new Set<string>();
  return (event) => {
    if (event.type === "waiting") operation.log(cluster, event.why);
    else if (event.type === "hook") operation.log(cluster, `running ${event.phase} hook ${event.object}`);
    else if (event.type === "warning") {
      const warning = describeWarning(cluster, event);
      if (!warned.has(warning)) warn(warning);
      warned.add(warning);
    } else if (event.type === "begins") {
      const what = `update the objects of app "${inventory.namespace}/${inventory.name}"`;
      operation.onIntent({ host: cluster, what });
    } else if (changingActions.has(event.action)) operation.log(cluster, `${event.action} ${event.object}`);
  };
}

function describeWarning(cluster: string, { object, message }: { object: string; message: string }): string {
  const fix = message.includes("PodSecurity")
    ? ". A namespace that enforces this level rejects the pods. Correct their securityContext, or set the Workload's namespace.podSecurity"
    : "";
  return `${cluster}: ${object}: ${message}${fix}`;
}

function pendingRelease({ cluster, release = "" }: AppliedSetInputs): Drifting["pending"][number] {
  // This text is stored in the state, and `isOnlyPending` matches on it.
  return { host: cluster, what: `apply release ${release}` };
}

/** Whether the release is pending only because the cluster was unreachable. */
function isOnlyPending(inputs: AppliedSetInputs, outputs: Partial<AppliedSetOutputs>): boolean {
  const { pending = [] } = outputs;
  const { what } = pendingRelease(inputs);
  const isWhole = !Object.hasOwn(outputs, unfinishedKey);
  return isWhole && pending.length > 0 && pending.every((each) => each.what === what);
}
