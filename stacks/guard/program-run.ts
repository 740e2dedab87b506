import { setImmediate } from "node:timers/promises";
import type * as pulumi from "@pulumi/pulumi";
import type { Hosting } from "../../clusters/cluster.ts";
import type { RecordedAccess } from "../../fleet/store/stack-records.ts";
import { idOf, idText } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { pause } from "../../internal/waiting/pause.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { watchProgram } from "../pulumi-internals/after-program.ts";
import { currentRun, hasEngine } from "../pulumi-internals/current-run.ts";
import type { LateValues } from "../rendering/late-values.ts";
import { graceMs, stateBeforeRun } from "../sdk/stack-facts.ts";
import { fleetRequest } from "../state/fleet-request.ts";
import type { ChartRelease } from "./match-moves.ts";
import { type EngineName, type StoredApp, storedApps } from "./stored-apps.ts";

/** What the guards need to know about the engine of a declared app. */
export interface GuardedEngine {
  readonly name: EngineName;
  /** Whether it reports an unreachable cluster itself, and may continue without it. */
  readonly toleratesUnreachable: boolean;
  /** Its kubeconfig for a cluster and, if it connects through SSH, its `ssh` route. */
  routeTo(cluster: Cluster): pulumi.Inputs;
}

/** A Workload on one cluster, as the program declares it. */
export interface AppDeclaration {
  readonly parent: pulumi.Resource;
  readonly workload: string;
  /** The names in the Workload's `aliases`. */
  readonly formerNames?: readonly string[];
  readonly namespace: string;
  readonly cluster: Cluster;
  readonly objects: readonly KubeObject[];
  readonly late: LateValues;
  /** Rejects if the app was rendered before it had all of its constructs. */
  readonly complete?: Promise<void>;
  readonly allowRemoval: boolean;
  readonly engine: GuardedEngine;
  /** Whether its releases wait for their waves. @default false */
  readonly isLocked?: boolean;
  /** Set if the app is declared again once its charts have read the cluster. @default - this declaration is final */
  readonly provisional?: {
    /** The charts that cannot be rendered until then, so that `objects` lacks theirs. */
    readonly unrendered: readonly ChartRelease[];
  };
}

/** A declaration that has been registered with the run. */
export interface DeclaredApp extends AppDeclaration {
  /** `<cluster>/<workload>`. */
  readonly label: string;
  /** Its objects by their identity in the cluster. */
  readonly wanted: ReadonlyMap<string, KubeObject>;
}

const runs = new WeakMap<object, ProgramRun>();

/** What one run of a program declares, and what the state had before it. */
export class ProgramRun {
  /** Read once, before the first object or set is registered. */
  readonly #state = stateBeforeRun().then((resources) => ({
    apps: storedApps(resources),
    hosted: resources.filter(({ type }) => type === "keelson:index:HostedEndpoint").map(({ name }) => name),
  }));
  readonly stored: Promise<readonly StoredApp[]> = this.#state.then(({ apps }) => apps);
  /** Set if the run is limited to some apps. */
  readonly only = fleetRequest().only;
  readonly declared: DeclaredApp[] = [];
  /** The apps that the program renders for a cluster, but that wait for their first wave there, by label. */
  readonly unreleased = new Map<string, DeclaredApp>();
  /** The hosted clusters that the program declares, by name. */
  readonly hosted = new Map<string, Hosting>();
  /** Stored apps that match a declared app, whose check covers the objects that they lose. */
  readonly continued = new Set<StoredApp>();
  /** Stored apps that may be on a new, unreachable cluster under its former name, with an app of that cluster. */
  readonly uncompared = new Map<StoredApp, DeclaredApp>();
  /** URNs of the state that the program registers again, or takes over by an alias. */
  readonly carried = new Set<string>();
  /** The program's credentials for each stored app that was checked, if they are new and lead to its cluster. */
  readonly newCredentials = new Map<StoredApp, Promise<RecordedAccess | undefined>>();
  /** The names of the program's Workloads, each with those in its `aliases`. */
  readonly workloads = new Map<string, readonly string[]>();
  /** The Workloads that a partial run does not render, and of which the state has nothing. */
  readonly undeployed = new Set<pulumi.Resource>();
  /** The error that has kept the program from declaring an app. The guards lack its objects, so they refuse all apps. */
  failure: Error | undefined;
  readonly #program = watchProgram();
  /** Resolves once the code that has declared the latest Workload has finished, failed or reached an `await`. */
  #paused: Promise<void> | undefined;
  #graceEnd: number | undefined;
  #runningApps = 0;
  readonly #byLabel = new Map<string, DeclaredApp[]>();
  #storedByLabel: Promise<ReadonlyMap<string, readonly StoredApp[]>> | undefined;

  /** The Automation API runs several programs in one process, each with a monitor of its own. */
  static current(): ProgramRun {
    const monitor = currentRun();
    const run = runs.get(monitor) ?? new ProgramRun();
    runs.set(monitor, run);
    return run;
  }

  /** Notes a Workload. An error of the code that follows it may have kept the program from declaring others. */
  addWorkload(name: string, formerNames: readonly string[]): void {
    this.workloads.set(name, formerNames);
    // Node reports an uncaught error before the next task. The guards wait for that, so it is none of theirs.
    this.#paused = setImmediate().then(() => {
      this.failure ??= this.#program.error();
    });
  }

  /** Follows an app function to its end. An async one that throws has added only some of its objects. */
  async follow(app: Promise<void>): Promise<void> {
    this.#runningApps++;
    try {
      await app;
    } catch (error) {
      this.failure ??= error as Error;
      throw error;
    } finally {
      this.#runningApps--;
    }
  }

  /** Rejects with the error that has kept the program from declaring all that it was about to. */
  async requireNoFailure(): Promise<void> {
    await this.#paused;
    if (this.failure !== undefined) throw this.failure;
  }

  /**
   * Which of these stored apps the program has no Workload for. One may still follow an `await`, so this waits for it,
   * and rejects if the program fails meanwhile. The wait is limited, because the program may be awaiting the caller.
   */
  async awaitWorkloads(apps: readonly StoredApp[]): Promise<readonly StoredApp[]> {
    const end = (this.#graceEnd ??= performance.now() + graceMs);
    for (;;) {
      await this.requireNoFailure();
      const names = new Set([...this.workloads].flat(2));
      const missing = apps.filter(({ workload, label }) => !names.has(workload) && !this.#byLabel.has(label));
      const mayFollow = missing.length > 0 && !this.#program.hasEnded();
      if (!hasEngine() || (!mayFollow && this.#runningApps === 0)) return missing;
      const error = this.#program.error();
      if (error !== undefined) throw error;
      if (performance.now() >= end) return missing;
      await pause(100);
    }
  }

  /** Declaring an app again as it is returns the same object, so that what was derived from it stays valid. */
  declare(declaration: AppDeclaration): DeclaredApp {
    const former = this.declaredAs(labelOf(declaration)).find(({ parent }) => parent === declaration.parent);
    if (
      former !== undefined &&
      hasSameProperties(former, { ...declaration, label: former.label, wanted: former.wanted })
    )
      return former;
    const app = declaredApp(declaration);
    this.unreleased.delete(app.label);
    if (former === undefined) this.declared.push(app);
    else this.declared[this.declared.indexOf(former)] = app;
    this.#byLabel.set(app.label, [...this.declaredAs(app.label).filter((each) => each !== former), app]);
    return app;
  }

  /** Notes an app that gets no resources until its wave, so that no other app deletes the objects that move to it. */
  declareUnreleased(declaration: AppDeclaration): void {
    const app = declaredApp(declaration);
    this.unreleased.set(app.label, app);
  }

  /** Whether a stored app stays as it is, because this run neither renders nor targets it. */
  leavesAlone({ workload, label }: StoredApp): boolean {
    return this.only?.apps.includes(workload) === false && this.declaredAs(label).length === 0;
  }

  /** Whether `keelson up --only` targets an app. It must not delete what may have moved to an app that it does not render. */
  updatesAlone(workload: string): boolean {
    return this.only?.sources !== undefined && this.only.apps.includes(workload);
  }

  /** The names of the state's hosted clusters that the program has not declared. */
  async removedHosted(): Promise<readonly string[]> {
    return (await this.#state).hosted.filter((name) => !this.hosted.has(name));
  }

  /** More than one only if Workloads below different parents have the same name. */
  declaredAs(label: string): readonly DeclaredApp[] {
    return this.#byLabel.get(label) ?? [];
  }

  async storedAs(label: string): Promise<readonly StoredApp[]> {
    this.#storedByLabel ??= this.stored.then((apps) => Map.groupBy(apps, (app) => app.label));
    return (await this.#storedByLabel).get(label) ?? [];
  }
}

function declaredApp(declaration: AppDeclaration): DeclaredApp {
  const wanted = new Map(declaration.objects.flatMap((each) => keysOf(each).map((key) => [key, each])));
  return { ...declaration, label: labelOf(declaration), wanted };
}

function labelOf({ cluster, workload }: AppDeclaration): string {
  return `${cluster.name}/${workload}`;
}

function hasSameProperties(left: DeclaredApp, right: DeclaredApp): boolean {
  return Object.keys({ ...left, ...right }).every(
    (key) => Reflect.get(left, key) === Reflect.get(right, key),
  );
}

/** A chart gives its namespace to cluster-scoped objects too, and only the cluster knows which those are. */
function keysOf(object: KubeObject): readonly string[] {
  const { namespace, ...id } = idOf(object);
  return [idText(id), ...(namespace === undefined ? [] : [idText({ ...id, namespace })])];
}
