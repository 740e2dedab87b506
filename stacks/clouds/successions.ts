import type { HostGroup } from "../components/machines.ts";
import { machineTypes, takeOver } from "../components/takeovers.ts";
import { readStackStateSync } from "../guard/stack-state-sync.ts";
import { unfinishedKey } from "../provider/state.ts";
import { machineNumber } from "../state/pool-counts.ts";
import { planSuccessions } from "./surge-plan.ts";

/**
 * Arranges that a pool's machines are replaced a few at a time. Call it before they are declared.
 *
 * @returns the hosts whose machines are created only after others have joined
 */
export function limitSurge(
  group: HostGroup,
  hosts: readonly string[],
  maxSurge: number,
): ReadonlySet<string> {
  const { cluster, name: pool, parent, serving } = group;
  const prefix = `${cluster}-`;
  const state = readStackStateSync();
  const joined = state.flatMap(({ type, name, outputs }) =>
    type === "keelson:index:WorkerNode" && !(unfinishedKey in outputs) ? name : [],
  );
  const existing = state.flatMap(({ type, name }) => {
    const number = machineTypes.has(type) ? machineNumber(prefix + pool, name) : undefined;
    return number === undefined
      ? []
      : [{ name: name.slice(prefix.length), number, hasJoined: joined.includes(name) }];
  });
  const successions = planSuccessions(hosts, existing, maxSurge);
  for (const { name, replaces, after } of successions)
    takeOver(parent, prefix + name, {
      replaces: prefix + replaces,
      after: serving.then((byHost) => after.flatMap((host) => byHost[host] ?? [])),
    });
  return new Set(successions.map(({ name }) => name));
}
