// The life cycle of Jobs in the "objects" engine. Pulumi alone would keep a failed Job, and recreate one that has expired.
import * as pulumi from "@pulumi/pulumi";
import { findLive } from "../../../../delivery/inventory/live-state.ts";
import { deleteAndWait, isSameRun, revisionOf } from "../../../../delivery/jobs.ts";
import { ifForbidden } from "../../../../internal/kube/errors.ts";
import { valueAt } from "../../../../internal/kube/model/fields.ts";
import {
  declaredRevision,
  hasFailed,
  hasRevision,
  hasSucceeded,
  immutableJobFields,
  isSupersededBy,
  ttlField,
} from "../../../../internal/kube/model/job.ts";
import { Job } from "../../../../internal/kube/model/kinds.ts";
import { keyOf } from "../../../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { ignoreUnreachable } from "../../../guard/access.ts";
import { withLiveCluster } from "../../../guard/for-each-live.ts";
import type { StoredObject } from "../../../guard/stored-apps.ts";
import { lastOutputs } from "../../../pulumi-internals/last-outputs.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";
import type { KubernetesObject, ObjectInputs } from "../../../rendering/kubernetes-object.ts";
import type { RenderedApp } from "../engine.ts";
import type { StoredObjects } from "./compare-objects.ts";
import { comparableDigest } from "./interrupted-run.ts";
import { annotated, type Registration, resolved } from "./registration.ts";
import type { StartedRun } from "./started-run.ts";

/** A Job that has run. It does not count in a namespace that is newer, as on a cluster that was replaced. */
interface FinishedJob {
  readonly revision: string;
  readonly createdAt: string;
}

/** A Job of an app. `name` is its logical name. */
export interface DeclaredJob {
  readonly app: RenderedApp;
  readonly name: string;
  readonly object: KubeObject;
  readonly inputs: ObjectInputs;
  readonly stored: Promise<StoredObjects>;
}

/** What a cluster has of a Job. */
interface Found {
  readonly live: KubeObject | undefined;
  readonly superseded: readonly KubeObject[];
  readonly isNamespaceNewer: (than: string) => boolean;
}

const attemptAnnotation = "keelson.dev/job-attempt";
const stopTimeoutMs = 600_000;

/** Decides which Jobs of a Workload run, and remembers in its outputs those that have. */
export class JobRuns {
  readonly #run: StartedRun;
  readonly #last: Promise<Readonly<Record<string, FinishedJob>> | undefined>;
  readonly #finished: Record<string, FinishedJob> = {};
  readonly #pending: Promise<unknown>[] = [];

  constructor(run: StartedRun, workload: pulumi.Resource) {
    this.#run = run;
    this.#last = lastOutputs(workload).then(({ jobs }) => {
      const text: unknown = pulumi.runtime.unwrapRpcSecret(jobs);
      return typeof text === "string" ? (JSON.parse(text) as Record<string, FinishedJob>) : undefined;
    });
  }

  /** Registers a Job, unless it has run and is gone. Pulumi then drops it from the state. */
  async register(
    job: DeclaredJob,
    register: (final: Registration) => KubernetesObject,
  ): Promise<KubernetesObject | undefined> {
    const stored = (await job.stored).kept.get(job.object);
    const wanted = await resolved(job.object, job.app.late);
    if (wanted === undefined) return register(asBefore(job.inputs, stored));
    const [found, earlier] = await Promise.all([find(job), this.#earlierRun(job, wanted, stored)]);
    const finished = earlier && found?.isNamespaceNewer(earlier.createdAt) !== true ? earlier : undefined;
    if (finished !== undefined) this.#finished[idOf(job)] = finished;
    const next = nextStep(wanted, { stored, found, isFinished: finished !== undefined });
    if (next === "skip") return undefined;
    const resource = register(
      next === "run" ? again(job, stored, found) : asBefore(job.inputs, stored, wanted),
    );
    const noted = this.#note(job, wanted, resource, next === "run" ? stored : undefined);
    // Pulumi itself reports a Job that fails.
    this.#pending.push(Promise.allSettled([noted]));
    return resource;
  }

  /** The Workload's output. After a run that failed, it still has the Jobs of the release before. */
  record(completedRun: Promise<unknown>): pulumi.Output<string> {
    const text = completedRun.then(async (id) => {
      await Promise.all(this.#pending);
      return JSON.stringify({ ...(id !== this.#run.id && (await this.#last)), ...this.#finished });
    });
    // The revision of a chart's Job may cover its secrets.
    return pulumi.secret(text);
  }

  async #note(
    job: DeclaredJob,
    wanted: KubeObject,
    resource: KubernetesObject,
    replaced: StoredObject | undefined,
  ): Promise<void> {
    const [metadata, status] = await Promise.all([promiseOf(resource.metadata), promiseOf(resource.status)]);
    const live = { ...wanted, metadata: { name: "", ...metadata }, status } as KubeObject;
    // A run with --target leaves other Jobs as they are.
    if (hasRun(live) && live.metadata.uid !== replaced?.live.metadata.uid)
      this.#finished[idOf(job)] = finishedAs(wanted, live);
  }

  /** Without a record, as after an older version of keelson, the state tells whether the Job has run. */
  async #earlierRun(
    job: DeclaredJob,
    wanted: KubeObject,
    stored: StoredObject | undefined,
  ): Promise<FinishedJob | undefined> {
    const last = await this.#last;
    const recorded = last?.[idOf(job)];
    if (recorded?.revision === revisionOf(wanted)) return recorded;
    if (stored !== undefined)
      return hasRun(stored.live) && isSameRun(stored.inputs, wanted)
        ? finishedAs(wanted, stored.live)
        : undefined;
    // A refresh has dropped the Job from the state, but not its ServiceAccount or its other neighbours.
    const digest = last === undefined ? (await this.#run.completedObjects)[job.name] : undefined;
    const isSame =
      declaredRevision(wanted) === undefined ? digest === comparableDigest(job.object) : digest !== undefined;
    const neighbour = [...(await job.stored).kept.values()].find(
      ({ live }) => live.metadata.namespace === wanted.metadata.namespace,
    );
    return isSame && neighbour ? finishedAs(wanted, neighbour.live) : undefined;
  }
}

function nextStep(
  wanted: KubeObject,
  {
    stored,
    found,
    isFinished,
  }: { stored: StoredObject | undefined; found: Found | undefined; isFinished: boolean },
): "run" | "keep" | "skip" {
  if (found === undefined) return isFinished && stored === undefined ? "skip" : "keep";
  const revision = declaredRevision(wanted);
  const decided = found.live && stepForLive(found.live, revision);
  if (decided !== undefined) return decided;
  if (isFinished) return "skip";
  // Pulumi itself replaces a Job without a revision when its spec changes.
  return revision === undefined && stored !== undefined && hasRun(stored.live) ? "keep" : "run";
}

/** Undefined if the live Job is another revision, or is expiring. */
function stepForLive(live: KubeObject, revision: string | undefined): "run" | "keep" | undefined {
  if (revision !== undefined && !hasRevision(live, revision)) return undefined;
  if (hasFailed(live)) return "run";
  return live.metadata.deletionTimestamp === undefined ? "keep" : undefined;
}

/** Keeps the inputs that would replace the Job. A newer keelson may render the same revision with another pod template. */
function asBefore(inputs: ObjectInputs, stored: StoredObject | undefined, wanted?: KubeObject): Registration {
  const attempt = stored?.inputs.metadata.annotations?.[attemptAnnotation];
  const revision = wanted && declaredRevision(wanted);
  const isSame = stored !== undefined && revision !== undefined && hasRevision(stored.inputs, revision);
  return {
    inputs: attempt === undefined ? inputs : annotated(inputs, { [attemptAnnotation]: attempt }),
    options: isSame
      ? { ignoreChanges: ["metadata.namespace", "spec.template"] }
      : { replaceOnChanges: [...immutableJobFields] },
  };
}

/**
 * Pulumi deletes the Job that it replaces, but not one that a killed run has created, or an earlier version. A pod that
 * runs may finish first, because a refresh or a run with `--target` would not start the new Job.
 */
function again(
  { app, inputs }: DeclaredJob,
  stored: StoredObject | undefined,
  found: Found | undefined,
): Registration {
  const obsolete = [
    ...(found?.superseded ?? []),
    ...(found?.live && stored === undefined ? [found.live] : []),
  ];
  const prepare = async (): Promise<void> => {
    await withLiveCluster(app.cluster, async (session) => {
      for (const each of obsolete) await deleteAndWait(session, each, stopTimeoutMs);
    });
  };
  const stopping = obsolete.length > 0 && { prepare };
  if (stored === undefined) return { inputs, options: {}, ...stopping };
  return {
    inputs: annotated(inputs, { [attemptAnnotation]: stored.live.metadata.uid ?? "" }),
    options: { replaceOnChanges: [`metadata.annotations["${attemptAnnotation}"]`] },
    ...stopping,
  };
}

/** Undefined if the cluster is unreachable, or does not exist yet. */
function find({ app, object }: DeclaredJob): Promise<Found | undefined> {
  const { name, namespace = "default", labels } = object.metadata;
  return withLiveCluster(app.cluster, async (session) => {
    const live = await findLive(session, { ...object, metadata: { name, namespace } });
    const task = { "app.kubernetes.io/name": labels?.["app.kubernetes.io/name"] ?? "" };
    const others =
      live || declaredRevision(object) === undefined
        ? []
        : await session.api.list(Job, { namespace, labels: task });
    const createdAt = await findLive(session, {
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name: namespace },
    }).then((found) => found?.metadata.creationTimestamp, ifForbidden(""));
    return {
      live,
      superseded: others.filter((each) => isSupersededBy(each, object)),
      isNamespaceNewer: (than: string) => createdAt === undefined || createdAt > than,
    };
  }).catch(ignoreUnreachable);
}

/** A Job that expires while Pulumi does not wait for it leaves no result. */
function hasRun(live: KubeObject): boolean {
  const isUnawaited = live.metadata.annotations?.["pulumi.com/skipAwait"] === "true";
  return hasSucceeded(live) || (isUnawaited && valueAt(live, ttlField) !== undefined && !hasFailed(live));
}

function finishedAs(wanted: KubeObject, { metadata }: KubeObject): FinishedJob {
  return { revision: revisionOf(wanted), createdAt: metadata.creationTimestamp ?? "" };
}

function idOf({ app, object }: DeclaredJob): string {
  return `${app.cluster.name} ${keyOf(object)}`;
}
