// What a run does about hosts and clusters that do not respond.
import { KeelsonError, ProblemsError } from "../../../internal/errors.ts";
import { KubeError } from "../../../internal/kube/errors.ts";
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
 * - If the run changes `sshFrom`, a preview uses the recorded state of what it cannot reach, and an update waits for the rule.
 */
export function withOutageRules(resource: AnyResource): AnyResource {
  return {
    ...resource,
    create: (call, inputs) =>
      throughFirewall(call, inputs, { outputs: {} }, () => resource.create(call, inputs)),
    update: (call, inputs, prior) =>
      throughFirewall(call, inputs, {}, async () => {
        const found = isOnlyUnread(resource, inputs, prior)
          ? await readAgain(resource, call, { ...prior, inputs, lastCompleted: inputs })
          : undefined;
        return found ?? (await resource.update(call, inputs, prior));
      }),
  };
}

/** Whether an error only says that hosts or an API did not respond. A rejected login is a response. */
export function isOutage(error: unknown): error is KeelsonError {
  if (!KeelsonError.is(error) || rejectedLoginIn(error) !== undefined) return false;
  return (error instanceof ProblemsError ? error.problems : [error]).every(
    ({ code }) => code === "KEELSON_HOST_UNREACHABLE" || code === "KEELSON_API_UNAVAILABLE",
  );
}

async function throughFirewall<Result>(
  call: Call,
  inputs: unknown,
  recorded: Result,
  work: () => Promise<Result>,
): Promise<Result> {
  const { operation } = call;
  const blocked = behindChangedFirewall(call, inputs);
  if (blocked.length === 0) return work();
  if (!operation.preview) await waitForFirewall(operation, blocked);
  try {
    return await work();
  } catch (error) {
    if (!operation.preview || !isOutage(error)) throw error;
    operation.onSilence?.(
      "This update changes sshFrom, and hosts are unreachable until then, so the preview cannot list or check their changes",
    );
    return recorded;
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
