import { shellFile } from "../../../internal/shell/shell-file.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { services } from "../../core/host/managed.ts";

const journals = shellFile(import.meta.url, "./unit-journals.sh");

/** A service that keelson has installed on a host, as systemd sees it. */
export interface UnitJournal {
  /** `kubelet.service`, for example. */
  readonly name: string;
  /** "stopped" if it has ended without an error, as after `systemctl stop`. */
  readonly state: "running" | "stopped" | "failed" | "crash-looping";
  readonly restarts: number;
  /** Why its last run has failed or, while it is running, its last recent error. @default - the journal has none */
  readonly error?: string;
  /** The end of its journal. Each line starts with the time, in seconds since 1970. */
  readonly lines: readonly string[];
}

/** Reads keelson's services on a host of any role, in dependency order. Changes nothing. */
export async function readUnitJournals(runner: Runner, signal: AbortSignal): Promise<readonly UnitJournal[]> {
  const { stdout } = await runner.run("sh -s", { stdin: journals.script({ UNITS: services }), signal });
  // The names end up in commands and file names. With the flag "m", a U+2028 in a journal would start a unit too.
  const units = stdout
    .split(/(?:^|\n)@/)
    .slice(1)
    .map(parseUnit);
  return units.filter(({ name }) => services.includes(name));
}

/** A crash-looping service is active between its failures, but never for this long. */
const settledSeconds = 30;
/** An older error of a running service says nothing about its present state. */
const recentSeconds = 300;

function parseUnit(text: string): UnitJournal {
  const [name = "", ...rest] = text.trimEnd().split("\n");
  const lines = rest.filter((line) => line.startsWith(" ")).map((line) => line.slice(1));
  const shown = (key: string): string =>
    rest.find((line) => line.startsWith(`${key}=`))?.slice(key.length + 1) ?? "";
  const state = stateOf(shown);
  const entries = lines.flatMap(parseEntry);
  const error = {
    running: () => lastError(entries.filter(({ time }) => Number(shown("Now")) - time < recentSeconds)),
    stopped: () => undefined,
    failed: () => causeOfExit(entries),
    "crash-looping": () => causeOfExit(entries.filter(({ pid }) => pid !== shown("MainPID"))),
  }[state]();
  return { name, state, restarts: Number(shown("NRestarts")), ...(error !== undefined && { error }), lines };
}

function stateOf(shown: (key: string) => string): UnitJournal["state"] {
  const active = shown("ActiveState");
  if (active === "failed") return "failed";
  if (active === "inactive") return "stopped";
  if (shown("SubState").startsWith("auto-restart")) return "crash-looping";
  const age = Number(shown("Now")) - Date.parse(shown("ActiveEnterTimestamp")) / 1000;
  const isSettled = active === "active" && age >= settledSeconds;
  return Number(shown("NRestarts")) >= 3 && !isSettled ? "crash-looping" : "running";
}

interface Entry {
  readonly time: number;
  /** "1" for what systemd says about the unit. */
  readonly pid: string;
  readonly message: string;
}

function parseEntry(line: string): readonly Entry[] {
  const [, time, pid = "", message = ""] = /^(\d+)\.\d+ \S+\[(\d+)\]: (.*)$/.exec(line) ?? [];
  return time === undefined ? [] : [{ time: Number(time), pid, message }];
}

/**
 * An earlier run may have failed for another reason, and the next one may have started. So only the process counts that
 * wrote last before systemd reported an exit.
 */
function causeOfExit(entries: readonly Entry[]): string | undefined {
  const exit = entries.findLast(({ pid, message }) => pid === "1" && /\bcode=\w+, status=/.test(message));
  const last = entries.slice(0, exit && entries.indexOf(exit)).findLast(({ pid }) => pid !== "1");
  const own = entries.filter(({ pid }) => pid === last?.pid);
  // A process that was killed has said nothing about it.
  if (exit && /\bcode=killed/.test(exit.message)) return exit.message;
  // A fatal error is among the last lines, unless a stack trace follows it.
  const fatal = own.find(({ message }) => /^(?:panic|fatal error): /.test(message))?.message;
  return fatal ?? lastError(own.slice(-5)) ?? (last ?? exit)?.message;
}

/** The severities of klog, logrus and HAProxy. */
function lastError(entries: readonly Entry[]): string | undefined {
  const severe = /^[EF]\d{4} |\blevel=(?:error|fatal)\b|^\[ALERT\]/;
  return entries.findLast(({ pid, message }) => pid !== "1" && severe.test(message))?.message;
}
