import { KeelsonError } from "../../internal/errors.ts";
import { KubeApi } from "../../internal/kube/api.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { lastWarningEvent } from "../../internal/kube/unready-pods.ts";
import type { Session } from "../api/session.ts";
import { isHook } from "../hooks.ts";
import type { Inventory } from "../inventory/apply-set.ts";
import { readSet } from "../inventory/live-state.ts";
import { appNameOf } from "./cluster-apps.ts";
import { areDependenciesReady } from "./crash-dependencies.ts";
import { describeFailingPod, type FailingPod, readFailingPods } from "./failing-pods.ts";
import type { Crash } from "./pod-cause.ts";
import { type LogEnd, maskSecretsOf, readLogEnd } from "./pod-log.ts";

/** With the kubelet's backoff, that is about half a minute after the first crash. */
const fatalRestarts = 3;
/** The run after the first of these may have met a dependency that had only just become ready. */
const fatalRestartsSinceReady = 2;
const mostWorkloads = 5;

export interface WatchedRelease {
  readonly inventory: Inventory;
  /** The objects that it declares. @default - all members of the inventory */
  readonly objects?: readonly KubeObject[];
  /** Whether new pods that keep crashing end the wait. */
  readonly failsOnCrashes: boolean;
}

/** What the pods say about a slow wait. */
export interface PodReport {
  /** A line for each workload, by its key. It starts with the cause, and has no log. */
  readonly causes: ReadonlyMap<string, string>;
  /** Whether a container has run, so that it has a log. */
  readonly hasCrashes: boolean;
  /** Whether waiting longer is pointless. */
  readonly keepsCrashing: boolean;
}

/**
 * Looks at the pods while a release waits, because a workload's own status does not say that a container crashes or an
 * image is missing. The log of each crash is emitted as a warning. Pods that cannot be read are left out.
 */
export class PodWatch {
  readonly #session: Session;
  readonly #release: WatchedRelease | undefined;
  readonly #followed: KubeObject[] = [];
  readonly #crds = new Map<string, KubeObject>();
  /** The log that was last shown for each way in which a container of a workload has crashed. */
  readonly #shown = new Map<string, LogEnd>();
  /** How often each crashing container had restarted when all that it uses was first seen ready. */
  readonly #restartsWhenReady = new Map<string, number>();

  constructor(session: Session, release?: WatchedRelease) {
    this.#session = session;
    this.#release = release;
  }

  /** What to do about the causes in a report. */
  get advice(): string {
    const command = this.#release
      ? `keelson logs ${appNameOf({ metadata: this.#release.inventory })}`
      : "kubectl logs";
    return `Run \`${command}\` for the pods' logs, then deploy a corrected or the previous version`;
  }

  /** Reports the crashes of a changed object also while the release waits for another one. */
  follow(object: KubeObject): void {
    this.#followed.push(object);
  }

  /** Examines the pods of the objects that are not ready. A crash is shown once. */
  inspect(awaited: readonly KubeObject[], signal?: AbortSignal): Promise<PodReport> {
    const { client } = this.#session;
    const session = signal ? { ...this.#session, signal, api: new KubeApi(client, signal) } : this.#session;
    return this.#examine(session, awaited, { isLast: false });
  }

  /** Examines the pods when a wait has failed. A crash is shown again if its log has changed. */
  conclude(failed: readonly KubeObject[] = this.#release?.objects ?? []): Promise<PodReport> {
    return this.#examine(this.#session, failed, { isLast: true });
  }

  /** The last warning about each object. It explains a controller that is stuck although no pod fails. */
  async warningsAbout(objects: readonly KubeObject[]): Promise<readonly string[]> {
    const { api, mask } = this.#session;
    const lines = objects.slice(0, mostWorkloads).map(async (object) => {
      const { name, namespace } = object.metadata;
      const fields = { "involvedObject.kind": object.kind, "involvedObject.name": name };
      const event = await lastWarningEvent(api, fields, namespace).catch(ifUnreadable(undefined));
      if (event?.message === undefined) return [];
      // Events last for an hour, so this one may be about an earlier problem.
      const time = typeof event.lastTimestamp === "string" ? `, at ${event.lastTimestamp}` : "";
      return [`The last warning about ${nameOf(object)}${time}: ${mask(event.message)}`];
    });
    return (await Promise.all(lines)).flat();
  }

  async #examine(
    session: Session,
    awaited: readonly KubeObject[],
    { isLast }: { readonly isLast: boolean },
  ): Promise<PodReport> {
    const keys = new Set(awaited.map(keyOf));
    const objects = [...awaited, ...this.#followed.filter((each) => !keys.has(keyOf(each)))];
    const failing = await readFailingPods(session, objects).catch(ifUnreadable([]));
    const causes = new Map<string, string>();
    for (const each of failing.slice(0, mostWorkloads))
      causes.set(keyOf(each.workload), await this.#explain(session, each, isLast));
    const crashing = failing.filter(({ crash, isNew }) => crash !== undefined && isNew);
    const fatal = isLast ? [] : await this.#hopeless(session, crashing);
    return {
      causes,
      hasCrashes: failing.some(
        ({ crash, cause }) => crash !== undefined || cause.reason === "CrashLoopBackOff",
      ),
      keepsCrashing: fatal.some(({ workload }) => keys.has(keyOf(workload))),
    };
  }

  async #explain(session: Session, failing: FailingPod, isLast: boolean): Promise<string> {
    const { workload, pod, cause, crash } = failing;
    if (crash === undefined && cause.detail === undefined) return describeFailingPod(failing, session.mask);
    const problem = await maskSecretsOf(session, pod);
    const safe = problem === undefined ? failing : { ...failing, cause: { ...cause, detail: undefined } };
    const line = describeFailingPod(safe, session.mask);
    if (crash === undefined) return line;
    const read = (): Promise<LogEnd> =>
      problem === undefined ? readLogEnd(session, pod, crash) : Promise.resolve({ problem });
    const end = await this.#unseenLog(workload, crash, read, isLast);
    if (end !== undefined)
      session.emit({ type: "warning", object: keyOf(workload), ...warningOf(line, end) });
    return line;
  }

  /** Reads the log of a crash, unless one like it has been shown. A log that could not be read is tried again. */
  async #unseenLog(
    workload: KubeObject,
    { container, end: { reason = "", exitCode = 0 } }: Crash,
    read: () => Promise<LogEnd>,
    isLast: boolean,
  ): Promise<LogEnd | undefined> {
    const key = `${keyOf(workload)} ${container} ${reason} ${exitCode}`;
    const earlier = this.#shown.get(key);
    if (earlier !== undefined && "lines" in earlier && !isLast) return undefined;
    const end = await read();
    if (!isNews(end, earlier)) return undefined;
    this.#shown.set(key, end);
    return end;
  }

  async #hopeless(session: Session, crashing: readonly FailingPod[]): Promise<readonly FailingPod[]> {
    if (this.#release?.failsOnCrashes !== true || crashing.length === 0) return [];
    const { inventory, objects } = this.#release;
    const declared = objects && new Set(objects.map(keyOf));
    const check = async (): Promise<boolean> => {
      const { members } = await readSet(session, inventory, { crds: this.#crds });
      const own = [...members.values()].filter(
        (each) => !isHook(each) && (declared?.has(keyOf(each)) ?? true),
      );
      return areDependenciesReady(session, crashing, own);
    };
    if (await check().catch(ifUnreadable(false)))
      return crashing.filter(({ pod, crash }) => crash && this.#hasUsedUpRestarts(pod, crash));
    this.#restartsWhenReady.clear();
    return [];
  }

  #hasUsedUpRestarts({ metadata }: KubeObject, { container, restarts, isRunning }: Crash): boolean {
    const key = `${metadata.uid ?? ""} ${container}`;
    const before = this.#restartsWhenReady.get(key) ?? restarts;
    this.#restartsWhenReady.set(key, before);
    return !isRunning && restarts >= Math.max(fatalRestarts, before + fatalRestartsSinceReady);
  }
}

function isNews(end: LogEnd, earlier: LogEnd | undefined): boolean {
  if (earlier === undefined) return true;
  return "lines" in end && (!("lines" in earlier) || end.lines.join("\n") !== earlier.lines.join("\n"));
}

function warningOf(line: string, end: LogEnd): { readonly message: string; readonly log: readonly string[] } {
  if ("problem" in end) return { message: `${line}. Its log is not shown: ${end.problem}`, log: [] };
  return { message: end.lines.length === 0 ? `${line}. Its log is empty` : line, log: end.lines };
}

/** The wait has its own requests, which report an outage or missing RBAC permissions. */
function ifUnreadable<Value>(value: Value): (error: unknown) => Value {
  return (error) => {
    if (KeelsonError.is(error)) return value;
    throw error;
  };
}
