// A request that fails once in thousands does not fail again on demand, and the test deletes its cluster.
import { timeOfEvent } from "../../../internal/kube/model/event-time.ts";
import type { Event } from "../../../internal/kube/model/types/cluster.ts";
import type { Reply } from "./gateway-requests.ts";

type Moment = readonly [at: number, what: string];

const aroundMs = 30_000;

/** Describes what happened around each failed request to the demo app. */
export function describeFailures(replies: readonly Reply[], events: readonly Event[]): string {
  const failed = replies.filter(({ status }) => status !== 200);
  const moments: readonly Moment[] = [
    ...failed.map(({ began, ended, status, text }): Moment => {
      return [began, `A REQUEST FAILED after ${String(ended - began)} ms: ${String(status)} ${text}`];
    }),
    ...[...lastReplies(replies)].map(([pod, at]): Moment => [at, `${pod} got its last request`]),
    ...events.map((event): Moment => {
      return [timeOf(event), `${event.involvedObject.name} ${event.reason ?? ""}: ${event.message ?? ""}`];
    }),
  ];
  return moments
    .filter(([at]) => failed.some(({ began }) => Math.abs(at - began) < aroundMs))
    .toSorted(([a], [b]) => a - b)
    .map(([at, what]) => `${new Date(at).toISOString()} ${what}`)
    .join("\n");
}

/**
 * For how many seconds each stopped pod still got requests after its kubelet had begun to stop it. Requests can fail if
 * that reaches the preStop sleep. Events have whole seconds, so each figure is up to one too high.
 *
 * Most of that time is Traefik's. Without a default certificate, it generates an RSA key before it applies each change
 * (`getDefaultCertificate` in its pkg/tls/tlsmanager.go), which takes seconds on a node that is short of CPU.
 */
export function secondsUntilRemoval(replies: readonly Reply[], events: readonly Event[]): readonly number[] {
  const last = lastReplies(replies);
  return events.flatMap((event) => {
    const at = last.get(event.involvedObject.name);
    const isStop = event.reason === "Killing" && timeOf(event) >= (replies[0]?.began ?? 0);
    return isStop && at !== undefined ? Math.round((at - timeOf(event)) / 1000) : [];
  });
}

function lastReplies(replies: readonly Reply[]): ReadonlyMap<string, number> {
  return new Map(
    replies
      .filter(({ status }) => status === 200)
      .map(({ text, began }) => [(JSON.parse(text) as { pod: string }).pod, began]),
  );
}

const timeOf = (event: Event) => Date.parse(timeOfEvent(event));
