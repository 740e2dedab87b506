import assert from "node:assert/strict";
import { join } from "node:path";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import { kubeClient } from "../../../internal/kube/client.ts";
import { serveJson } from "../clouds/json-server.ts";
import { type EngineOptions, EngineProject, type EngineResult } from "../engine/project.ts";
import { bundledProgram } from "../model/bundle-program.ts";
import { simulatedProvider } from "../simulated-hosts/provider.ts";
import type { ProgramSettings } from "./program.ts";
import type { Scene } from "./scenes.ts";
import { World } from "./world.ts";
import { skipPreview } from "../engine/skip-preview.ts";

export interface CommandOptions extends Pick<EngineOptions, "env" | "kill"> {
  /** Changes the program for this command. */
  readonly edit?: Partial<ProgramSettings>;
}

const refusal = /KEELSON_(REMOVAL_REFUSED|HOST_OWNED|OBJECT_FOREIGN)/;

export const up = ["up", "--yes"];
export const upAlone = [
  ...up,
  skipPreview({ because: "the update must refuse, fail or be killed by itself" }),
];

/** A scene's stack. Every command gets a new home folder, and every check looks at the `World`. */
export class ContractStack {
  name = "prod";
  readonly world: World;
  readonly project: EngineProject;
  readonly #scene: Scene;
  readonly #settings: ProgramSettings;
  /** For the messages of failed checks. */
  #lastCommand = "";

  private constructor(scene: Scene, world: World, project: EngineProject, settings: ProgramSettings) {
    this.#scene = scene;
    this.world = world;
    this.project = project;
    this.#settings = settings;
  }

  static async create(scene: Scene): Promise<ContractStack> {
    const checkout = process.env["TEST_CHECKOUT"] ?? join(import.meta.dirname, "../../..");
    const bundle = await bundledProgram(checkout, join(import.meta.dirname, "program.ts"));
    const world = new World();
    const { env = {}, ...settings } = await scene.start(world);
    const clouds = join(import.meta.dirname, "../clouds/bin");
    const project = await EngineProject.create({
      program: `export * from ${JSON.stringify(bundle)};`,
      checkout,
      provider: await simulatedProvider(checkout),
      plugins: { aws: clouds, hcloud: clouds },
      env,
    });
    world.atEnd(() => project.remove());
    const stack = new ContractStack(scene, world, project, { scene: scene.name, ...settings });
    await stack.must(["stack", "init"]);
    return stack;
  }

  async run(args: readonly string[], { edit, env, kill }: CommandOptions = {}): Promise<EngineResult> {
    const PROGRAM = JSON.stringify({ ...this.#settings, ...edit });
    const result = await this.project.run(this.name, args, { env: { ...env, PROGRAM }, kill });
    this.#lastCommand = `pulumi ${args.join(" ")} (exit code ${result.code})\n${result.output}`;
    return result;
  }

  async must(args: readonly string[], options?: CommandOptions): Promise<void> {
    assert.ok((await this.run(args, options)).code === 0, `Failed: ${this.#lastCommand}`);
  }

  /** Runs an update, which must succeed, keep all data and leave everything working. */
  async converge(flags: readonly string[] = [], options?: CommandOptions): Promise<void> {
    await this.keepingData(() => this.must([...up, ...flags], options));
    this.assertWorks();
  }

  /** Runs a command that a guard must refuse. It must keep all data and leave everything working. */
  async refuses(args: readonly string[], options?: CommandOptions): Promise<void> {
    const cloud = this.world.listCloud();
    const { code, output } = await this.keepingData(() => this.run(args, options));
    this.#assertNone("Deleted", without(cloud, this.world.listCloud()));
    this.assertWorks();
    assert.ok(code !== 0 && refusal.test(output), `Not refused: ${this.#lastCommand}`);
  }

  /** Kills a command at a change of the world, or between the program's last registration and the first deletion. */
  async kill(args: readonly string[], at: RegExp | "before deletions"): Promise<void> {
    const killer = new AbortController();
    const server = await serveJson(() => {
      killer.abort();
      return Promise.resolve([200, {}]);
    });
    this.world.onChange = (change) => {
      if (at instanceof RegExp && at.test(change)) killer.abort();
    };
    const edit = at instanceof RegExp ? {} : { beforeExit: server.url };
    try {
      const { code } = await this.run(args, { edit, kill: killer.signal });
      assert.ok(code === null, `Ended before the kill at ${String(at)}: ${this.#lastCommand}`);
    } finally {
      server.stop();
    }
    await this.project.must(this.name, ["cancel", "--yes"]);
  }

  async keepingData<Result>(work: () => Promise<Result>): Promise<Result> {
    const before = this.world.data();
    const result = await work();
    this.#assertNone("Lost", without(before, this.world.data()));
    return result;
  }

  async changingNothing(work: () => Promise<unknown>): Promise<void> {
    const before = this.world.snapshot();
    await work();
    const after = this.world.snapshot();
    this.#assertNone("Changed", [...without(before, after), ...without(after, before)]);
  }

  async drift(isRefreshed = false): Promise<void> {
    for (const node of this.world.nodes) for (const name of ["kubelet", "services"]) node.drift(name);
    await this.#scene.drift?.(this.world, isRefreshed);
    assert.notDeepEqual(this.#problems(), []);
  }

  assertWorks(): void {
    this.#assertNone("Broken", this.#problems());
    assert.notDeepEqual(this.world.data(), [], "The scene has no data that could be lost");
  }

  async assertKubeconfigWorks(): Promise<void> {
    if (!this.#scene.servesKubeconfig) return;
    const { output } = await this.project.must(this.name, [
      "stack",
      "output",
      "kubeconfig",
      "--show-secrets",
    ]);
    const client = await kubeClient({ kubeconfig: output });
    try {
      await client.request({ path: "/api/v1/namespaces/kube-system" });
    } finally {
      client.close();
    }
  }

  assertRemoved(): void {
    const { removed } = this.#scene;
    this.#assertNone("Left behind", [
      ...[...this.world.nodes].flatMap(({ name, state }) => (state.owner === undefined ? [] : name)),
      ...(removed === undefined ? [] : this.world.objects(removed).map(([path]) => path)),
      ...this.world.listCloud(),
    ]);
  }

  /** Repeats a flag with the URN of each resource that is a `Type` or a `Type::name`. Each must be in the state. */
  async select(flag: string, selectors: readonly string[]): Promise<readonly string[]> {
    const resources = await this.project.resources(this.name);
    return selectors.flatMap((selector) => {
      const wanted = `keelson:index:${selector}`;
      const found = resources.filter(({ type, urn }) => type === wanted || urn.endsWith(wanted));
      assert.notDeepEqual(found, [], `The stack has no ${selector}`);
      return found.flatMap(({ urn }) => [flag, urn]);
    });
  }

  #problems(): readonly string[] {
    const { world } = this;
    const { nodes, objects } = this.#scene;
    const healthy = [...world.nodes].filter(({ isHealthy, isReachable }) => isHealthy && isReachable).length;
    const having = (field: string, value: unknown): string[] =>
      world
        .objects(/./)
        .flatMap(([path, object]) =>
          valueAt(object, field) === value ? `${path} has ${field}: ${String(value)}` : [],
        );
    return [
      ...(healthy === nodes ? [] : [`${healthy} nodes are healthy instead of ${nodes}`]),
      ...objects.flatMap((path) => (world.objects(path).length > 0 ? [] : `${path.source} is missing`)),
      ...having("status.readyReplicas", 0),
      ...having("spec.unschedulable", true),
      ...having("kind", "ValidatingAdmissionPolicyBinding"),
    ];
  }

  #assertNone(what: string, found: readonly string[]): void {
    assert.ok(found.length === 0, `${what}: ${found.join("\n")}\nafter ${this.#lastCommand}`);
  }
}

function without(all: readonly string[], others: readonly string[]): readonly string[] {
  return all.filter((each) => !others.includes(each));
}
