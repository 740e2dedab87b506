import { randomBytes } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import { lastOutputs } from "../../../pulumi-internals/last-outputs.ts";
import { withoutWaiting } from "./backends.ts";
import { possiblyStaleObjects, type RunRecord } from "./interrupted-run.ts";
import { succeed } from "./registration.ts";
import { stillAwaited } from "./still-awaited.ts";

/** The preview shows this for an object that is applied although the program has not changed it. */
const reason = "reapplied because the last run was interrupted";

/**
 * Records in the state which objects a run is about to apply. After an interrupted update Pulumi keeps the old inputs,
 * so it would consider an object unchanged if the program were then reverted, although the cluster may have the new one.
 */
export class StartedRun extends pulumi.ComponentResource {
  /** The ID of this run. */
  readonly id = randomBytes(6).toString("hex");
  /** The ID of the Workload's last completed run. */
  readonly lastCompleted: Promise<unknown>;
  /** Whether the last run has failed or was interrupted. */
  readonly followsFailure: Promise<boolean>;
  /** The digests of the last run's objects, if it has completed. */
  readonly completedObjects: Promise<RunRecord["objects"]>;
  readonly #doubtful: Promise<ReadonlySet<string>>;
  readonly #last: Promise<Partial<RunRecord>>;
  /** The objects that were applied without the skipAwait annotation, and that this run has no other reason to update. */
  readonly #awaited: Promise<readonly string[]>;

  constructor(name: string, objects: RunRecord["objects"], parent: pulumi.Resource) {
    super("keelson:index:StartedRun", name, {}, { parent });
    const last = lastOutputs(this);
    this.#last = last;
    const workload = lastOutputs(parent);
    this.lastCompleted = workload.then(({ run }) => run);
    const both = Promise.all([this.#last, this.lastCompleted]);
    this.followsFailure = both.then(([{ run }, finished]) => run !== undefined && run !== finished);
    this.completedObjects = both.then(([{ run, objects: all = {} }, finished]) =>
      run === finished ? all : {},
    );
    this.#doubtful = both.then(([last, finished]) => possiblyStaleObjects(objects, { last, finished }));
    this.#awaited = Promise.all([last, workload, this.#doubtful]).then(([last, { addresses }, doubtful]) =>
      stillAwaited(objects, last, addresses !== undefined).filter((key) => !doubtful.has(key)),
    );
    const intent = this.#doubtful.then((doubtful): RunRecord => {
      // An object stays uncertain until a run has completed.
      const known = Object.entries(objects).map(([key, digest]) => [key, doubtful.has(key) ? "" : digest]);
      return { run: this.id, objects: Object.fromEntries(known) as RunRecord["objects"] };
    });
    this.registerOutputs(intent.then((all) => ({ ...all, awaited: this.#awaited })));
  }

  /**
   * Makes Pulumi apply an object whose state is uncertain, by setting a field that the API server drops. Neither the
   * cluster nor the next run sees that field.
   */
  reapplyIfUncertain<T extends { readonly metadata: object }>(name: string, object: T): T {
    const selfLink = this.#doubtful.then((doubtful) => (doubtful.has(name) ? reason : undefined));
    return { ...object, metadata: { ...object.metadata, selfLink } };
  }

  /** Annotates an object so that the provider does not wait for it, unless that would be its only change. */
  skipAwait<T extends { readonly metadata: object }>(name: string, object: T): T {
    const { annotations: own }: { readonly annotations?: object } = object.metadata;
    const annotations = this.#awaited.then((awaited) => (awaited.includes(name) ? own : withoutWaiting(own)));
    return { ...object, metadata: { ...object.metadata, annotations } };
  }

  /**
   * Waits for the backends of a new Service that the provider does not wait for. This returns a promise, because with
   * an Output every consumer of the address would be replaced together with a backend.
   */
  async waitForBackends(
    name: string,
    backends: readonly Promise<pulumi.Resource | undefined>[],
  ): Promise<void> {
    const isNew = (await this.#last).objects?.[name] === undefined;
    if (isNew && !(await this.#awaited).includes(name)) await succeed(backends);
  }

  /** The ID of the Workload's last completed run: this run's if all of the resources succeed, else the previous one. */
  async completedRun(resources: readonly Promise<pulumi.Resource | undefined>[]): Promise<unknown> {
    return (await succeed(resources)) ? this.id : await this.lastCompleted;
  }
}
