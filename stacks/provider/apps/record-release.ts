// Adds each attempt to a set's history: the log to its outputs, and the objects to its cluster.
import { randomBytes } from "node:crypto";
import type { Session } from "../../../delivery/api/session.ts";
import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import {
  afterAttempt,
  contentOf,
  type LoggedRelease,
  packLog,
  type ReleaseLog,
  type ReleaseResult,
  trimLog,
  withFailure,
} from "../../../delivery/history/release-log.ts";
import { StoredReleases } from "../../../delivery/history/stored-releases.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import {
  concealedValues,
  digestOfManifests,
  type PackedObjects,
  packManifests,
  unpackManifests,
} from "../../state/manifests.ts";
import { imagesIn, keptIn, logOf, type SetHistory } from "../../state/set-history.ts";
import { possibleInputs } from "../core/prior.ts";
import type { Call } from "../core/resource.ts";
import type { ReleaseFacts } from "../core/stack-facts.ts";
import { lastObjects } from "./read-set.ts";
import { recordedRelease } from "./recorded-release.ts";
import type { AppliedSetInputs, PriorSet } from "./set-properties.ts";

type Inputs = AppliedSetInputs & { readonly release: string };

/** Undefined in a preview. A set that replaces another one continues its history. */
export function recorderFor(
  call: Call,
  inputs: Inputs,
  prior: PriorSet | undefined,
): ReleaseRecorder | undefined {
  if (call.operation.preview) return undefined;
  return new ReleaseRecorder(call, inputs, prior ?? (call.existing as PriorSet | undefined));
}

/** The history of a set during one update. */
class ReleaseRecorder {
  /** The outputs of the last `record`. */
  outputs: Partial<SetHistory> = {};
  readonly #call: Call;
  readonly #inputs: Inputs;
  readonly #prior: PriorSet | undefined;
  readonly #facts: ReleaseFacts;
  readonly #key: string;
  /** The releases whose objects this call has, by digest. */
  readonly #known: Map<string, PackedObjects>;

  constructor(call: Call, inputs: Inputs, prior: PriorSet | undefined) {
    this.#call = call;
    this.#inputs = inputs;
    this.#prior = prior;
    this.#facts = call.stored.release() ?? {};
    this.#key = prior?.outputs.historyKey ?? randomBytes(32).toString("hex");
    const given = [...possibleInputs(prior), inputs].flatMap(({ release, manifests, secretValues }) =>
      release === undefined || manifests === undefined
        ? []
        : [[release, { manifests, secretValues }] as const],
    );
    this.#known = new Map([
      ...(call.backend.delivery.movingHistories.get(call.urn) ?? []),
      ...Object.entries(keptIn(prior?.outputs ?? {})),
      ...given,
    ]);
  }

  /** Runs `apply` and records its result. An error counts as a failed release only once that has begun to change the cluster. */
  async around<Outputs extends { readonly applied?: string }>(
    session: Session,
    apply: () => Promise<Outputs>,
    hasBegun: () => boolean,
  ): Promise<Outputs> {
    // An outage of the store must not come between a release and its entry.
    await this.#load(this.#inputs.release);
    await this.#announce(session);
    const outputs = await apply().catch(async (error: unknown) => {
      const canWrite = !isUnreachable(error) && !this.#call.operation.signal.aborted;
      if (hasBegun()) this.#call.saveOutputs(await this.record("failed", canWrite ? session : undefined));
      throw error;
    });
    return outputs.applied === this.#inputs.release
      ? { ...outputs, ...(await this.record("deployed", session)) }
      : outputs;
  }

  /** If the update is killed, only the cluster can give a later program the objects of a release that has arrived. */
  async #announce(session: Session): Promise<void> {
    if (this.#inputs.isHeld !== true || this.#prior?.outputs.historyKey === undefined) return;
    const { releases } = logOfSet(this.#prior);
    // `record` tries again, and warns.
    await this.#write(session, [...releases, this.#inputs]).catch(unlessOwn);
  }

  /** The outputs after an attempt. Without a session, the cluster is not asked. */
  async record(result: ReleaseResult, session?: Session): Promise<Partial<SetHistory>> {
    const { release } = this.#inputs;
    const { rolloutStep } = this.#facts;
    const log = await this.#logAfter(result);
    if (log === undefined) return {};
    const stored = session && (await this.#store(session, log));
    const running = result === "pending" ? (recordedRelease(this.#prior?.outputs ?? {}) ?? release) : release;
    return (this.outputs = {
      history: packLog(log),
      historyKey: this.#key,
      ...this.#kept(running, stored),
      ...(rolloutStep !== undefined && { rolloutStep }),
    });
  }

  /** Undefined if the release store lacks the release. */
  async #logAfter(result: ReleaseResult): Promise<ReleaseLog | undefined> {
    const { release, inventory } = this.#inputs;
    const { next, undoes, keep, failed } = this.#facts;
    const described = await this.#describe(release);
    if (described === undefined) return undefined;
    const before = withFailure(
      await this.#completed(logOfSet(this.#prior)),
      failed === release ? undefined : failed,
    );
    const commit = await this.#call.backend.delivery.readCommit?.();
    const attempt = {
      ...(next ?? { number: (before.releases.at(-1)?.number ?? 0) + 1 }),
      ...described,
      ...(commit !== undefined && { commit }),
      undoes,
      release,
      namespace: inventory.namespace,
      time: new Date().toISOString(),
      result,
    };
    return trimLog(afterAttempt(before, attempt), keep);
  }

  /** A release that ran before the set had a history is known only by its digest. */
  async #completed(log: ReleaseLog): Promise<ReleaseLog> {
    const releases = log.releases.map(async (each) =>
      each.content === "" ? { ...each, ...(await this.#describe(each.release)) } : each,
    );
    return { ...log, releases: await Promise.all(releases) };
  }

  async #describe(release: string): Promise<Pick<LoggedRelease, "content" | "images"> | undefined> {
    await this.#load(release).catch((error: unknown) => {
      if (!KeelsonError.is(error)) throw error;
      this.#call.warn(`${this.#inputs.cluster}: cannot add a release to the app's history: ${error.message}`);
    });
    const packed = this.#known.get(release);
    if (packed === undefined) return undefined;
    const objects = unpackManifests(packed);
    return {
      content: contentOf(digestOfManifests(objects, this.#key)),
      images: imagesIn(objects, concealedValues(packed)),
    };
  }

  /** Reads a release from the release store, unless this call has it. */
  async #load(release: string): Promise<void> {
    const source = [this.#inputs, ...possibleInputs(this.#prior)].find(({ store }) => store !== undefined);
    if (source === undefined || this.#known.has(release)) return;
    const { manifests: _manifests, ...inStore } = source;
    const objects = await lastObjects(this.#call, { ...inStore, release });
    if (objects !== undefined) this.#known.set(release, packManifests(objects));
  }

  async #store(session: Session, { releases }: ReleaseLog): Promise<ReadonlySet<string> | undefined> {
    try {
      return await this.#write(session, releases);
    } catch (error) {
      if (!KeelsonError.is(error)) throw error;
      this.#call.warn(
        `${session.cluster}: cannot save the release in the app's history, so \`keelson rollback\` cannot return to it: ${error.message}`,
      );
      return undefined;
    }
  }

  async #write(
    session: Session,
    releases: readonly { readonly release: string }[],
  ): Promise<ReadonlySet<string>> {
    const history = await StoredReleases.read(session, this.#inputs.inventory, this.#key);
    const wanted = [...releases.map(({ release }) => release), ...(this.#facts.keep ?? [])];
    const textOf = (release: string): string | undefined =>
      this.#known.has(release) ? JSON.stringify(this.#known.get(release)) : undefined;
    return history.write(wanted, textOf);
  }

  /** A program cannot read a set's inputs, so the outputs repeat the objects unless the program renders them. */
  #kept(running: string, stored: ReadonlySet<string> | undefined): Partial<SetHistory> {
    const { isHeld = false, store } = this.#inputs;
    const { keep = [], undoes } = this.#facts;
    const isNeeded = store === undefined && (isHeld || undoes !== undefined);
    const wanted = isNeeded ? [running, ...keep.filter((release) => stored?.has(release) !== true)] : [];
    const kept = [...this.#known].filter(([release]) => wanted.includes(release));
    if (kept.length > 0) return { kept: JSON.stringify(Object.fromEntries(kept)) };
    return this.#prior?.outputs.kept === undefined ? {} : { kept: "" };
  }
}

/** Remembers the history of a set that moves to another namespace or cluster, for the set that replaces it. */
export async function carryHistory(call: Call, session: Session, prior: PriorSet): Promise<void> {
  const { historyKey } = prior.outputs;
  if (historyKey === undefined) return;
  try {
    const history = await StoredReleases.read(session, prior.inputs.inventory, historyKey);
    const found = logOfSet(prior).releases.flatMap(({ release }) => {
      const text = history.find(release);
      return text === undefined ? [] : [[release, JSON.parse(text) as PackedObjects] as const];
    });
    call.backend.delivery.movingHistories.set(call.urn, new Map(found));
  } catch (error) {
    if (!KeelsonError.is(error)) throw error;
    call.warn(`${session.cluster}: the app moves without its earlier releases: ${error.message}`);
  }
}

function logOfSet(prior: PriorSet | undefined): ReleaseLog {
  if (prior === undefined) return { releases: [] };
  const { inputs, outputs } = prior;
  return logOf(outputs, { release: recordedRelease(outputs), namespace: inputs.inventory.namespace });
}

function unlessOwn(error: unknown): void {
  if (!KeelsonError.is(error)) throw error;
}
