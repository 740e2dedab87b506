import type { Event } from "./types/cluster.ts";

/** When an event happened, or "" if it does not say. Events of the `events.k8s.io` API have no `lastTimestamp`. */
export function timeOfEvent({ lastTimestamp, eventTime }: Event): string {
  return lastTimestamp ?? eventTime ?? "";
}
