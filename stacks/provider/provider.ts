import { KeelsonError } from "../../errors.ts";
import { Masker } from "../../remote/mask.ts";
import type { RunnerPool } from "../../remote/runner.ts";
import { type ApiProxy, openApiProxy, type ApiProxySettings } from "./api-proxy.ts";
import { checkInputs, type CheckProblem } from "./check-inputs.ts";
import { openCall, type OpenCall, type CallTarget, typeOf } from "./call.ts";
import { CurrentAccess } from "./current-access.ts";
import { diffResource, type ResourceDiff } from "./diff.ts";
import { describeFailure, PartialFailure } from "./failure.ts";
import { waitAtMost, InFlight } from "./in-flight.ts";
import { migrate, migrateState, withFormatVersion } from "./state-migrations.ts";
import type { EngineLog } from "./progress.ts";
import type { AnyResource, CallMode, Prior } from "./resource.ts";
import { mergeOutputs, type ResourceState, markedValues, triedInputs } from "./state.ts";
import { isValueRecord, unwrapSecret, reveal, type Value, type ValueRecord } from "./values.ts";
import type { ProviderBackend } from "./backend.ts";
import { withClusterTimeouts } from "./cluster-timeouts.ts";

export interface Outcome {
  readonly id: string;
  readonly outputs: Value;
  readonly refreshBeforeUpdate: boolean;
}

export interface ProviderOptions {
  readonly resources: readonly AnyResource[];
  readonly backend: ProviderBackend;
  readonly engine: EngineLog;
}

/** Implements Pulumi's provider protocol for keelson's resources, independently of gRPC. */
export class Provider {
  readonly #resources: ReadonlyMap<string, AnyResource>;
  readonly #options: ProviderOptions;
  readonly #masker = new Masker();
  readonly #currentAccess = new CurrentAccess(this.#masker);
  readonly #reportedUnreachable = new Set<string>();
  readonly #warnings = new Set<string>();
  readonly #existing = new Map<string, Prior<unknown, Record<string, unknown>>>();
  readonly #declared = new Map<string, Value>();
  readonly #artifactProgress = { at: 0 };
  #pool: RunnerPool | undefined;
  readonly #inFlight = new InFlight();
  #leasesReleased = Promise.resolve();
  #proxy: ApiProxy | undefined;
  #cancel = new AbortController();

  constructor(options: ProviderOptions) {
    this.#options = options;
    this.#resources = new Map(options.resources.map((resource) => [resource.type, resource]));
  }

  /**
   * Applies the provider's configuration. `apiProxy` starts a proxy to a cluster's API that runs until the provider
   * exits.
   */
  async configure(config: Value): Promise<void> {
    const text = unwrapSecret(isValueRecord(config) ? config["apiProxy"] : undefined);
    if (typeof text !== "string") return;
    const settings = JSON.parse(text) as ApiProxySettings;
    for (const password of [settings.password, ...(settings.formerPasswords ?? [])])
      this.#masker.add(password);
    await this.#proxy?.close();
    this.#proxy = await openApiProxy(settings, this.#openPool());
  }

  /** Runs one of the provider's functions. */
  invoke(token: string, args: Value): void {
    if (token !== "keelson:index:useCredentials")
      throw new KeelsonError("KEELSON_NOT_SUPPORTED", `keelson's provider has no function "${token}"`);
    this.#currentAccess.use(args);
  }

  /** The inputs in the form that Pulumi stores. */
  toStore(urn: string, inputs: Value): Value {
    return withFormatVersion(this.#resource(urn), inputs);
  }

  /** Validates the inputs, without I/O. */
  check(urn: string, inputs: Value): readonly CheckProblem[] {
    this.#declared.set(urn, inputs);
    return checkInputs(this.#resource(urn).inputs, inputs);
  }

  /** Compares the inputs with the state, without I/O. */
  diff(urn: string, state: ResourceState, news: Value): ResourceDiff {
    const resource = this.#resource(urn);
    const stored = migrateState(resource, state);
    this.#existing.set(urn, priorOf(resource, stored));
    return diffResource(resource, stored, migrate(resource, "inputs", news));
  }

  /** Creates a resource, or previews that. */
  async create(target: CallTarget, news: Value, preview: boolean): Promise<Outcome> {
    const resource = this.#resource(target.urn);
    const inputs = migrate(resource, "inputs", news);
    const call = this.#open(target, preview ? "preview" : "work", [inputs]);
    const plain = reveal(inputs);
    try {
      const created = await withClusterTimeouts(inputs, () => resource.create(call, plain));
      const id = created.id ?? (preview ? "" : resource.id(plain));
      return outcome(resource, id, mergeOutputs(resource, { outputs: created.outputs, preview }));
    } catch (error) {
      throw this.#failed(resource, call, error, () => ({
        id: resource.id(plain),
        outputs: mergeOutputs(resource, { outputs: {}, unfinished: { reason: call.explain(error) } }),
      }));
    } finally {
      await this.#close(call);
    }
  }

  /** Updates a resource or resumes an interrupted operation, or previews that. */
  async update(target: CallTarget, state: ResourceState, news: Value, preview: boolean): Promise<Outcome> {
    const resource = this.#resource(target.urn);
    const stored = migrateState(resource, state);
    const inputs = migrate(resource, "inputs", news);
    const values = [inputs, ...markedValues(stored)];
    const call = this.#open(target, preview ? "preview" : "work", values);
    try {
      const changed = await withClusterTimeouts(inputs, () =>
        resource.update(call, reveal(inputs), priorOf(resource, stored)),
      );
      const outputs = mergeOutputs(resource, { before: stored.outputs, outputs: changed, preview });
      return outcome(resource, stored.id, outputs);
    } catch (error) {
      const unfinished = { reason: call.explain(error), inputs: withFormatVersion(resource, inputs) };
      throw this.#failed(resource, call, error, () => ({
        id: stored.id,
        outputs: mergeOutputs(resource, { before: stored.outputs, outputs: {}, unfinished }),
      }));
    } finally {
      await this.#close(call);
    }
  }

  /** Reads the live state. Returns undefined if the resource no longer exists. An unreachable one keeps its state. */
  async read(target: CallTarget, state: ResourceState): Promise<Outcome | undefined> {
    const resource = this.#resource(target.urn);
    const stored = migrateState(resource, state);
    if (!isValueRecord(stored.inputs) || Object.keys(stored.inputs).length === 0)
      throw cannotImport(resource.type);
    const call = this.#open(target, "read", markedValues(stored));
    try {
      const found = await withClusterTimeouts(stored.inputs, () =>
        readLeniently(resource, call, priorOf(resource, stored)),
      );
      this.#existing.delete(target.urn);
      if (found === "gone") return undefined;
      this.#existing.set(target.urn, priorOf(resource, stored));
      const outputs =
        found === "unchanged"
          ? stored.outputs
          : mergeOutputs(resource, { before: stored.outputs, outputs: found, keepUnfinished: true });
      return outcome(resource, stored.id, outputs);
    } finally {
      await this.#close(call);
    }
  }

  /** Deletes a resource. */
  async delete(target: CallTarget, state: ResourceState): Promise<void> {
    const resource = this.#resource(target.urn);
    const stored = migrateState(resource, state);
    this.#existing.set(target.urn, priorOf(resource, stored));
    const call = this.#open(target, "work", markedValues(stored));
    try {
      await withClusterTimeouts(stored.inputs, () => resource.delete(call, priorOf(resource, stored)));
    } catch (error) {
      throw new Error(call.explain(error), { cause: error });
    } finally {
      await this.#close(call);
    }
  }

  /**
   * Aborts the calls in progress, which then save their partial state. Later calls are not affected. Pulumi also
   * cancels at the end of every run and treats a slow response as a failure, so Leases are released afterwards, once no
   * call is in progress.
   */
  cancel(): void {
    this.#cancel.abort();
    this.#cancel = new AbortController();
    const { leases } = this.#options.backend;
    this.#leasesReleased = this.#leasesReleased
      .then(() => this.#inFlight.idle())
      .then(() => leases.release())
      // A Lease that cannot be released expires by itself.
      .catch(() => undefined);
  }

  /**
   * Waits for the calls in progress and releases the Leases, so that the next run need not wait for them to expire,
   * then closes all connections. Both waits are short, because the process has only a few seconds to exit.
   */
  async close({ releaseMs = 3000, disconnectMs = 300 } = {}): Promise<void> {
    this.cancel();
    await waitAtMost(releaseMs, this.#leasesReleased);
    const proxy = this.#proxy;
    const pool = this.#pool;
    this.#proxy = undefined;
    this.#pool = undefined;
    await waitAtMost(disconnectMs, Promise.allSettled([proxy?.close(), pool?.close()]));
  }

  /** Hides every registered secret. */
  mask(text: string): string {
    return this.#masker.mask(text);
  }

  #resource(urn: string): AnyResource {
    const type = typeOf(urn);
    const resource = this.#resources.get(type);
    if (resource !== undefined) return resource;
    const known = [...this.#resources.keys()].join(", ");
    throw new KeelsonError(
      "KEELSON_NOT_SUPPORTED",
      `Cannot manage resource type "${type}": this version of keelson's provider only supports ${known}`,
      { fix: "Upgrade keelson to the version that last updated this stack, or a later one" },
    );
  }

  async #close(call: OpenCall): Promise<void> {
    this.#inFlight.end();
    await call.close();
  }

  #open(target: CallTarget, mode: CallMode, values: readonly Value[]): OpenCall {
    const { backend: world, engine } = this.#options;
    this.#inFlight.begin();
    const context = {
      backend: world,
      engine,
      masker: this.#masker,
      pool: this.#openPool(),
      cancelled: this.#cancel.signal,
      reportedUnreachable: this.#reportedUnreachable,
      warnings: this.#warnings,
      existing: this.#existing,
      currentAccess: this.#currentAccess,
      declared: this.#declared,
      artifactProgress: this.#artifactProgress,
    };
    return openCall(context, target, mode, values);
  }

  #openPool(): RunnerPool {
    const { backend: world, engine } = this.#options;
    this.#pool ??= world.openPool(this.#masker, (line) => {
      // Logged without a URN, because many resources share the host.
      void engine.log({ urn: "", severity: "info", message: this.#masker.mask(line), ephemeral: false });
    });
    return this.#pool;
  }

  #failed(
    resource: AnyResource,
    call: OpenCall,
    error: unknown,
    state: () => { id: string; outputs: Value },
  ): Error {
    const message = call.explain(error);
    if (!call.hasChanged) return new Error(message, { cause: error });
    const { id, outputs } = state();
    return new PartialFailure(message, outcome(resource, id, outputs));
  }
}

/**
 * Uses the latest inputs that were attempted: those of a failed update, which Pulumi does not store, or else the stored
 * ones.
 */
function priorOf(resource: AnyResource, stored: ResourceState): Prior<unknown, Record<string, unknown>> {
  const outputs: ValueRecord = isValueRecord(stored.outputs) ? stored.outputs : {};
  const tried = triedInputs(outputs);
  return {
    id: stored.id,
    inputs: reveal(tried === undefined ? stored.inputs : migrate(resource, "inputs", tried)),
    lastCompleted: reveal(stored.inputs),
    outputs: reveal(outputs) as Record<string, unknown>,
  };
}

async function readLeniently(
  resource: AnyResource,
  call: OpenCall,
  prior: Prior<unknown, Record<string, unknown>>,
): ReturnType<AnyResource["read"]> {
  try {
    return await resource.read(call, prior);
  } catch (error) {
    call.warn(`Could not read the live state, so the last known state is used: ${describeFailure(error)}`);
    return "unchanged";
  }
}

function outcome(resource: AnyResource, id: string, outputs: Value): Outcome {
  const refreshBeforeUpdate =
    resource.refreshes?.(reveal(outputs) as Record<string, unknown>) ?? resource.refreshBeforeUpdate;
  return { id, outputs: withFormatVersion(resource, outputs), refreshBeforeUpdate };
}

function cannotImport(type: string): KeelsonError {
  return new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    `Cannot import a ${type}: keelson's resources do not support \`pulumi import\``,
    { fix: "To import a running cluster, use `keelson adopt`" },
  );
}
