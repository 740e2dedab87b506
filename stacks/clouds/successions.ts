import { randomBytes } from "node:crypto";
import type { HostGroup } from "../components/machines.ts";
import { machineTypes, takeOver } from "../components/takeovers.ts";
import { readStackStateSync } from "../pulumi-internals/stack-state-sync.ts";
import { unfinishedKey } from "../provider/state.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { machineNumber } from "../state/pool-counts.ts";
import { SshKey } from "./resources.ts";
import { planSuccessions, type Succession } from "./surge-plan.ts";

/** The machines of a pool that this run creates only after it has deleted old ones. They are named as hosts. */
export function successionsOf(
  { cluster, name: pool }: HostGroup,
  hosts: readonly string[],
  maxSurge: number,
): readonly Succession[] {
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
  return planSuccessions(hosts, existing, maxSurge);
}

/** Declares the host key of such a machine, and makes the machine that is declared next replace the old one. */
export function declareSuccessorKey(
  { cluster, parent, serving, secretGeneration }: HostGroup,
  succession: Succession,
): SshKey {
  const name = `${cluster}-${succession.name}`;
  const run = randomBytes(6).toString("hex");
  const key = new SshKey(name, { parent }, { run, secretGeneration });
  takeOver(parent, name, {
    // A run with --target that skips the pool would only rename the old machine. It skips the key too.
    replaces: promiseOf(key.run).then((seen) =>
      seen === run ? `${cluster}-${succession.replaces}` : undefined,
    ),
    after: serving.then((byHost) => succession.after.flatMap((host) => byHost[host] ?? [])),
  });
  return key;
}
