import type { HostFacts, OwnerToken } from "../../../clusters/facts.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { gatherFacts } from "../../inspection/facts/gather.ts";
import { isNewerOwnerRecord } from "../../inspection/facts/owner-record.ts";
import { foreignProcesses } from "../../inspection/facts/preexisting.ts";
import { withHostLock } from "../../core/lease/host-lock.ts";
import { settleUnits } from "./settle-units.ts";
import { ifReachable } from "../../core/host/if-reachable.ts";
import type { Operation, ReachableHost } from "../../core/host/operation.ts";
import { releaseScript, resetScript } from "./reset-script.ts";
import { leftovers } from "./residue.ts";
import { dataFoldersOf } from "../../core/host/data-folders.ts";
import { missingDisks } from "../../phases/os/missing-disks.ts";
import { paths } from "../../core/host/paths.ts";
import { runUnit } from "../../core/host/unit.ts";

/** `silent`: the host is unreachable. `foreign`: it does not belong to the cluster, and was left alone. */
export type ResetOutcome = "reset" | "silent" | "foreign";

interface ResetOptions {
  /** Whether the host joins again, and so keeps its snapshots and the etcd data that a restore moved aside. @default false */
  readonly keepsData?: boolean;
}

type Target = Pick<ReachableHost, "name" | "connection">;

/** Deleting the images takes minutes on a slow disk or a busy processor. */
const deadlineSeconds = 600;

const request = { files: [], units: {}, traces: true };

/**
 * Removes the cluster from a host that carries its owner record. A host that does not respond quickly is skipped.
 *
 * @throws KeelsonError KEELSON_COMMAND_FAILED if something of the cluster remains, or KEELSON_HOST_DISK_MISSING. The
 * host keeps its owner record, so that the reset can be run again.
 */
export async function resetHost(
  operation: Operation,
  clusterId: string,
  host: Target,
  { keepsData = false }: ResetOptions = {},
): Promise<ResetOutcome> {
  const { name, connection } = host;
  const { pool, signal, preview, onIntent } = operation;
  const facts = await factsIfReachable(operation, host);
  if (facts === undefined || connection === undefined) return "silent";
  if (facts.owner?.clusterId !== clusterId || runsForeignCluster(operation, name, facts)) return "foreign";
  const { role } = facts.owner;
  requireDisks(name, facts, role);
  onIntent({ host: name, what: intentOf(keepsData) });
  if (preview) return "reset";
  const runner = pool.get(name, connection);
  operation.onPhase?.(name, "reset");
  const log = (line: string): void => {
    operation.log(name, line);
  };
  const work = async (): Promise<void> => {
    // An interrupted run may have finished meanwhile. The files that it has restored are the user's.
    if ((await settleUnits(runner, facts, operation)) && (await readOwner(runner, signal)) === undefined)
      return;
    await runUnit(
      { runner, signal, log },
      { name: "reset", script: resetScript(role, keepsData), deadlineSeconds },
    );
    const left = leftovers(await gatherFacts(runner, request, signal), role).filter(
      (trace) => !keepsData || trace !== paths.state,
    );
    if (left.length > 0) {
      throw new KeelsonError(
        "KEELSON_COMMAND_FAILED",
        `Cannot reset ${name}: these files, mounts or network settings remain after the cleanup: "${left.join('", "')}"`,
        {
          fix: "Check on the host what keeps them in use or recreates them, then run the same command again",
        },
      );
    }
    await runUnit({ runner, signal, log }, { name: "release", script: releaseScript(), deadlineSeconds });
  };
  await withHostLock(runner, signal, work, { onWaiting: log });
  for (const message of sparedFolders(facts, role)) {
    if (operation.onWarning) operation.onWarning({ host: name, message });
    else log(message);
  }
  return "reset";
}

function intentOf(keepsData: boolean): string {
  return keepsData ? "reset the host, and keep its local volumes and snapshots" : "reset the host";
}

/** The keys and data on a disk that is not mounted would outlast the reset, and return with the disk. */
function requireDisks(name: string, facts: HostFacts, role: OwnerToken["role"]): void {
  const missing = missingDisks(facts, dataFoldersOf({ role })).find(({ folder }) => folder.isEssential);
  if (missing === undefined) return;
  throw new KeelsonError("KEELSON_HOST_DISK_MISSING", `Cannot reset ${name}: ${missing.message}`, {
    fix: missing.fix,
  });
}

/** A warning for each folder in which the reset does not delete. */
function sparedFolders({ folders = {} }: HostFacts, role: OwnerToken["role"]): readonly string[] {
  return dataFoldersOf({ role }).flatMap(({ path, isKept }) => {
    const { fault, target = path } = folders[path] ?? {};
    if (isKept || (fault !== "network" && fault !== "system")) return [];
    const why = fault === "network" ? "is on a network volume" : `is a symbolic link to ${target}`;
    return [`the reset did not empty ${path}, which ${why}: delete the cluster's files there yourself`];
  });
}

/** The cluster that a host belongs to; undefined if keelson has not claimed it. */
export async function readOwner(runner: Runner, signal: AbortSignal): Promise<OwnerToken | undefined> {
  return (await gatherFacts(runner, request, signal)).owner;
}

/**
 * An owner record alone does not prove that the cluster on a host is ours, and a reset would destroy another one.
 *
 * @throws KeelsonError KEELSON_NOT_SUPPORTED if a newer release wrote the host's records of what to remove
 */
function runsForeignCluster({ log }: Operation, name: string, facts: HostFacts): boolean {
  if (facts.owner !== undefined && isNewerOwnerRecord(facts.owner)) {
    throw new KeelsonError(
      "KEELSON_NOT_SUPPORTED",
      `Cannot reset ${name}: it was changed by a newer release of keelson, whose records on the host this release may misread`,
      { fix: "Use the release that changed the host last, or a newer one" },
    );
  }
  const binaries = foreignProcesses(facts, { isOurs: true, role: facts.owner?.role ?? "worker" });
  if (binaries.length === 0) return false;
  log(name, `skipping the reset: the host runs ${binaries.join(", ")}, which keelson did not start`);
  return true;
}

/** Gathers a host's facts; undefined if it does not respond within the short time that a removal allows. */
export async function factsIfReachable(
  { pool, signal }: Operation,
  { name, connection }: Target,
): Promise<HostFacts | undefined> {
  if (connection === undefined) return undefined;
  const runner = pool.get(name, connection);
  return ifReachable(runner, signal, (withTimeout) => gatherFacts(runner, request, withTimeout));
}
