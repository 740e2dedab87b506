// What a run does about hosts and clusters that do not respond.
import { isDeepStrictEqual } from "node:util";
import { needingAllHosts } from "../../../bootstrap/core/host/defer.ts";
import type { HostWarning, Operation } from "../../../bootstrap/core/host/operation.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import { problemsIn } from "../../../internal/validation/problems-in.ts";
import { KubeError } from "../../../internal/kube/errors.ts";
import { textAt } from "../../../internal/kube/model/manifest-fields.ts";
import { rejectedLoginIn } from "../../../internal/ssh/rejected-login.ts";
import { diffResource } from "../core/diff.ts";
import { behindChangedFirewall, waitForFirewall } from "../hosts/firewall-change.ts";
import type { AnyResource, Call, Prior } from "../core/resource.ts";
import { toValue } from "../core/values.ts";

/** The input of the resource that stands for a cluster's API. Diff must ignore it. */
export interface Reachability {
  /** Whether an update fails if the API is unreachable, even with nothing to change. @default false */
  readonly requireReachable?: boolean;
}

type Outputs = Record<string, unknown>;

/**
 * Adds the rules for outages to a resource that connects to hosts or to an API:
 *
 * - An update that only follows a failed read reads again, now with the program's credentials and firewall rules. If there
 *   is still no response, it warns and stays pending, or fails with `requireReachable`.
 * - A host that this run's read has deferred is not waited for a second time, unless the inputs differ.
 * - A change that has failed defers no host, because it may be what broke that host.
 * - Neither does a restore, a change of the endpoint's mode, or the upgrade of a control plane.
 * - If the run changes `sshFrom`, a preview uses the recorded state of what it cannot reach, and an update waits for the rule.
 * - The preview of what follows a control plane does not need its API, because the update may repair that first.
 */
export function withOutageRules(resource: AnyResource): AnyResource {
  return {
    ...resource,
    create: (call, inputs) =>
      whenReachable(call, inputs, { outputs: {} }, () => resource.create(call, inputs)),
    read: (call, prior) => {
      const read: DeferredRead = { inputs: prior.inputs, hosts: [] };
      readsOf(call).set(`${resource.type} ${prior.id}`, read);
      const onDeferred = (warning: HostWarning): void => {
        read.hosts.push(warning);
        call.operation.onDeferred?.(warning);
      };
      return resource
        .read({ ...call, operation: { ...call.operation, onDeferred } }, prior)
        .catch((error: unknown) => {
          // The update must meet this error itself.
          read.hosts.length = 0;
          throw error;
        });
    },
    update: (call, inputs, prior) =>
      whenReachable(call, inputs, {}, async () => {
        const found = isOnlyUnread(resource, inputs, prior)
          ? await readAgain(resource, call, { ...prior, inputs, lastCompleted: inputs })
          : undefined;
        return found ?? (await update(resource, call, inputs, prior));
      }),
  };
}

/** Whether an error only says that hosts or an API did not respond. A rejected login is a response. */
export function isOutage(error: unknown): error is KeelsonError {
  if (!KeelsonError.is(error) || rejectedLoginIn(error) !== undefined) return false;
  return problemsIn(error).every(
    ({ code }) => code === "KEELSON_HOST_UNREACHABLE" || code === "KEELSON_API_UNAVAILABLE",
  );
}

/** Runs a step whose hosts or API an earlier step of this run may make reachable. Its preview then returns `recorded`. */
async function whenReachable<Result>(
  call: Call,
  inputs: unknown,
  recorded: Result,
  work: () => Promise<Result>,
): Promise<Result> {
  const { operation } = call;
  const blocked = behindChangedFirewall(call, inputs);
  if (blocked.length > 0 && !operation.preview) await waitForFirewall(operation, blocked);
  try {
    return await work();
  } catch (error) {
    if (!operation.preview || !isOutage(error)) throw error;
    if (blocked.length > 0)
      operation.onSilence?.(
        "This update changes sshFrom, and hosts are unreachable until then, so the preview cannot list or check their changes",
      );
    else if (isUnreachable(error) && followsControlPlane(inputs))
      operation.onSilence?.(
        `The preview cannot list or check the changes that need the API, and the update fails unless it repairs the API first: ${error.message}`,
      );
    else throw error;
    return recorded;
  }
}

/** A resource follows the control plane whose kubeconfig it takes. A hosted one takes that of its host cluster in `on`. */
function followsControlPlane(inputs: unknown): boolean {
  return textAt(inputs, "kubeconfig") !== "" || textAt(inputs, "on", "kubeconfig") !== "";
}

/** The hosts that a read has deferred. */
interface DeferredRead {
  readonly inputs: unknown;
  readonly hosts: HostWarning[];
}

const readsByRun = new WeakMap<Operation["pool"], Map<string, DeferredRead>>();

/** This run's reads, by the type and ID of their resource. */
function readsOf({ operation: { pool } }: Call): Map<string, DeferredRead> {
  const reads = readsByRun.get(pool) ?? new Map<string, DeferredRead>();
  readsByRun.set(pool, reads);
  return reads;
}

function update(
  resource: AnyResource,
  call: Call,
  inputs: unknown,
  prior: Prior<unknown, Outputs>,
): Promise<Outputs> {
  const hasFailed = hasFailedChange(resource, prior);
  if (isChange(resource, prior, inputs)) {
    const needsAll = hasFailed || isClusterTransition(inputs, prior.lastCompleted);
    const operation = needsAll ? needingAllHosts(call.operation) : call.operation;
    return resource.update({ ...call, operation }, inputs, prior);
  }
  // Only a run that succeeds may forget what a failed change has left.
  return hasFailed ? resource.update(call, inputs, prior) : repair(resource, call, inputs, prior);
}

/** Whether an update with other inputs has failed since the last one that completed. */
export function hasFailedChange(resource: AnyResource, prior: Prior<unknown, unknown>): boolean {
  return (prior.failed ?? []).some((inputs) => isChange(resource, prior, inputs));
}

function isChange(resource: AnyResource, prior: Prior<unknown, unknown>, inputs: unknown): boolean {
  const completed = { id: prior.id, inputs: toValue(prior.lastCompleted), outputs: {} };
  return diffResource(resource, completed, toValue(inputs)).properties.length > 0;
}

/**
 * Whether later steps rely on every host having this change. Kubelets follow the version of all API servers, and the
 * removal of the old endpoint would cut off a deferred host that still runs pods. A value that a preview does not know is
 * no change.
 */
function isClusterTransition(inputs: unknown, completed: unknown): boolean {
  const upgrade = textAt(inputs, "host", "role") === "worker" ? [] : [["cluster", "kubernetes"]];
  return [...upgrade, ["cluster", "endpoint", "mode"], ["restored"]].some((path) => {
    const wanted = textAt(inputs, ...path);
    return wanted !== "" && wanted !== textAt(completed, ...path);
  });
}

/** A repair that would cost etcd its quorum waits for the deferred host too. */
async function repair(
  resource: AnyResource,
  call: Call,
  inputs: unknown,
  prior: Prior<unknown, Outputs>,
): Promise<Outputs> {
  const deferred = [...(readsOf(call).get(`${resource.type} ${prior.id}`)?.hosts ?? [])];
  const onDeferred = (warning: HostWarning): void => {
    deferred.push(warning);
    call.operation.onDeferred?.(warning);
  };
  try {
    return await resource.update({ ...call, operation: { ...call.operation, onDeferred } }, inputs, prior);
  } catch (error) {
    if (deferred.length === 0 || !KeelsonError.is(error) || error.code !== "KEELSON_QUORUM_LOST") throw error;
    call.operation.onSilence?.(error.message);
    return {};
  }
}

function isOnlyUnread(resource: AnyResource, inputs: unknown, prior: Prior<unknown, Outputs>): boolean {
  const { unread, ...outputs } = prior.outputs;
  if (unread === undefined) return false;
  const stored = { id: prior.id, inputs: toValue(prior.inputs), outputs: toValue(outputs) };
  return diffResource(resource, stored, toValue(inputs)).properties.length === 0;
}

/** Returns the new outputs, or undefined if the resource needs its update. */
async function readAgain(
  resource: AnyResource,
  call: Call,
  current: Prior<unknown, Outputs>,
): Promise<Outputs | undefined> {
  const read = readsOf(call).get(`${resource.type} ${current.id}`);
  if (read !== undefined && read.hosts.length > 0 && isDeepStrictEqual(read.inputs, current.inputs)) {
    for (const warning of read.hosts) call.operation.onDeferred?.(warning);
    return {};
  }
  const reasons: string[] = [];
  const onSilence = (why: string): void => void reasons.push(why);
  const operation = { ...call.operation, preview: true, onSilence };
  const found = await resource.read({ ...call, mode: "read", operation }, current).catch((error: unknown) => {
    // An API server whose etcd has no quorum responds with 500.
    if (!isOutage(error) && !(error instanceof KubeError && error.status >= 500)) throw error;
    onSilence(error.message);
    return "unchanged" as const;
  });
  if (found === "gone") return undefined;
  const outputs = found === "unchanged" ? {} : found;
  if (Array.isArray(outputs["pending"]) && outputs["pending"].length > 0) return undefined;
  for (const why of reasons) reportOutage(call, current.inputs as Reachability, why);
  return outputs;
}

/** A preview only warns, because its run may be the one that starts the machines or opens the firewall. */
function reportOutage({ operation }: Call, { requireReachable = false }: Reachability, why: string): void {
  if (requireReachable && !operation.preview) {
    throw new KeelsonError("KEELSON_API_UNAVAILABLE", why, {
      fix: "With keelson:defaults: recommended, every cluster must be reachable. Restore access to it, and run the same command again. If it is gone, remove it from the program and set PULUMI_K8S_DELETE_UNREACHABLE=true",
    });
  }
  operation.onSilence?.(why);
}
