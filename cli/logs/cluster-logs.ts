import type { Session } from "../../delivery/api/session.ts";
import { isUnreachable } from "../../internal/kube/unreachable.ts";
import { causeOf, crashOf, statusesOf } from "../../delivery/health/pod-cause.ts";
import { maskSecretsOf } from "../../delivery/health/pod-log.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { hasStatus } from "../../internal/kube/errors.ts";
import type { Pod } from "../../internal/kube/model/kinds.ts";
import type { ContainerStatus } from "../../internal/kube/model/types/pods.ts";
import { isUnready } from "../../internal/kube/unready-pods.ts";
import { pause } from "../../internal/waiting/pause.ts";
import type { RecordedApp } from "../doctor/recorded.ts";
import { AppPods } from "./app-pods.ts";
import { ContainerLog } from "./container-log.ts";

const listIntervalMs = 2000;

export interface LogsOptions {
  /** How many lines of each existing container are shown, or undefined for all. */
  readonly tailLines: number | undefined;
  readonly follow: boolean;
  /** Gets each line of a log. */
  readonly print: (line: string) => void;
  /** Gets what keelson has to say. */
  readonly note: (line: string) => void;
}

interface Reader {
  readonly log: ContainerLog;
  reading: Promise<void> | undefined;
}

/** Shows the logs of an app's pods on one cluster. */
export class ClusterLogs {
  readonly #session: Session;
  readonly #pods: AppPods;
  readonly #options: LogsOptions;
  /** By the pod's UID, and then by container. */
  readonly #readers = new Map<string | undefined, Map<string, Reader>>();
  /** The last note about each subject. */
  readonly #noted = new Map<string, string>();
  #isComplete = true;
  #hasListed = false;

  constructor(session: Session, app: Pick<RecordedApp, "inventory" | "objects">, options: LogsOptions) {
    this.#session = session;
    this.#pods = new AppPods(session, app);
    this.#options = options;
  }

  /** Returns whether all logs could be read. With `follow`, it lasts until the session's signal aborts. */
  async run(): Promise<boolean> {
    const { signal, cluster } = this.#session;
    if (!this.#options.follow) await this.#visitPods();
    while (this.#options.follow && signal?.aborted !== true) {
      await this.#visitPods().catch((error: unknown) => {
        if (!isUnreachable(error)) throw error;
        this.#note(cluster, "the API server is unreachable, and is tried again");
      });
      await pause(listIntervalMs, signal);
    }
    const readers = [...this.#readers.values()].flatMap((own) => [...own.values()]);
    await Promise.all(readers.flatMap(({ reading }) => reading ?? []));
    return this.#isComplete;
  }

  async #visitPods(): Promise<void> {
    const { cluster } = this.#session;
    const pods = await this.#pods.list();
    this.#note(cluster, pods.length === 0 ? "the app has no pods" : "");
    const present = new Set(pods.map(({ metadata }) => metadata.uid));
    for (const uid of this.#readers.keys()) if (!present.has(uid)) this.#readers.delete(uid);
    for (const pod of pods) {
      const readers = this.#readers.get(pod.metadata.uid) ?? new Map<string, Reader>();
      this.#readers.set(pod.metadata.uid, readers);
      for (const status of statusesOf(pod)) await this.#visitContainer(pod, status, readers);
      this.#note(`${cluster}/${pod.metadata.name}`, this.#troubleOf(pod));
    }
    this.#hasListed = true;
  }

  async #visitContainer(pod: Pod, status: ContainerStatus, readers: Map<string, Reader>): Promise<void> {
    const { tailLines, follow } = this.#options;
    // A pod that starts later is shown from its first line.
    const log = (): ContainerLog =>
      new ContainerLog(this.#session.api, pod, this.#hasListed ? undefined : tailLines);
    const reader = readers.get(status.name) ?? { log: log(), reading: undefined };
    readers.set(status.name, reader);
    if (reader.reading !== undefined || !reader.log.hasMore(status)) return;
    reader.reading = this.#read(pod, status, reader.log).finally(() => {
      reader.reading = undefined;
    });
    // Otherwise the lines of a stack trace would mix with those of other containers.
    if (!follow) await reader.reading;
  }

  async #read(pod: Pod, status: ContainerStatus, log: ContainerLog): Promise<void> {
    const { cluster, mask, signal } = this.#session;
    const source = `${cluster}/${pod.metadata.name}/${status.name}`;
    let problem: string | undefined;
    try {
      // A restarted container gets the current values.
      problem = await maskSecretsOf(this.#session, pod);
      if (problem === undefined)
        await log.read(status, this.#options.follow, (line) => {
          this.#options.print(`${source} ${mask(line)}`);
        });
    } catch (error) {
      if (!KeelsonError.is(error)) throw error;
      // A pod may be deleted at any time.
      if (signal?.aborted !== true && !hasStatus(error, 404)) problem = mask(error.message);
    }
    this.#isComplete &&= problem === undefined;
    this.#note(source, problem === undefined ? "" : `its log is not shown: ${problem}`);
  }

  /** What a log does not say: how its container ended, or why it does not start. */
  #troubleOf(pod: Pod): string {
    const hasNoLog = statusesOf(pod).every(({ state }) => state?.waiting !== undefined);
    if (!isUnready(pod) || (crashOf(pod) === undefined && !hasNoLog)) return "";
    const { reason, summary } = causeOf(pod, []);
    return `${reason}: ${summary}`;
  }

  /** Says something once, until it changes. An empty text means that all is well. */
  #note(subject: string, text: string): void {
    if (text !== "" && text !== this.#noted.get(subject)) this.#options.note(`${subject}: ${text}`);
    if (text === "") this.#noted.delete(subject);
    else this.#noted.set(subject, text);
  }
}
