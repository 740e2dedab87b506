import { scaled } from "../waiting/timeout-scale.ts";
import { KubeApi } from "./api.ts";
import type { KubeClient } from "./client.ts";
import { Event, Node } from "./model/kinds.ts";
import { describePods, oldestFirst, unreadyPods } from "./unready-pods.ts";

/** Says in one line why a node is not Ready, as the API sees it: conditions, system pods, the last warning. */
export async function diagnoseNode(client: KubeClient, node: string, signal?: AbortSignal): Promise<string> {
  // As a probe, this does not wait out an outage of the API, which the caller has already done.
  const found = await new KubeApi(client, signal, scaled(10_000)).get(Node, node);
  if (found === undefined) return "the kubelet has not registered its Node yet";
  const [pods, warning] = await Promise.all([
    unreadyPods(client, { node, signal }),
    warningThatNames(client, node, signal),
  ]);
  return (
    [...badConditions(found), ...describePods(pods), ...warning].join("; ") ||
    "the Node's conditions do not show a cause yet"
  );
}

/** Describes the conditions of a Node that show a problem. Pure. */
export function badConditions({ status }: Node): string[] {
  return (status?.conditions ?? [])
    .filter((condition) => (condition.type === "Ready") !== (condition.status === "True"))
    .map(
      ({ type, status: value, message, reason }) =>
        `${type} is ${value}: ${message ?? reason ?? "no reason given"}`,
    );
}

async function warningThatNames(client: KubeClient, node: string, signal?: AbortSignal): Promise<string[]> {
  // One page is enough for a hint, and a broken cluster has thousands of warnings.
  const warnings = await new KubeApi(client, signal).first(200, Event, { fields: { type: "Warning" } });
  const newest = oldestFirst(warnings).findLast(({ message }) => message?.includes(node));
  return newest?.message === undefined ? [] : [`last warning: ${newest.message}`];
}
