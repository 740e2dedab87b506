import { createHash } from "node:crypto";
import {
  type App,
  appIds,
  declaredApps,
  initialProgram,
  objectsOf,
  otherStack,
  type Program,
  type StackId,
  stackIds,
} from "./declarations.ts";
import { type Action, type Command, edited, type PlannedStep, type Remedy } from "./steps.ts";

/** A few steps on one stack that belong together, such as an outage and the commands that run during it. */
export type Episode = readonly PlannedStep[];

/** An endless sequence. It depends only on the seed, so every version of keelson gets the same one. */
export function* episodesOf(seed: number): Generator<Episode> {
  const dice = new Dice(seed);
  const programs = { prod: initialProgram("prod"), staging: initialProgram("staging") };
  if (dice.oneIn(3)) yield [{ stack: "prod", event: "project setting" }];
  yield stackIds.map((stack) => ({ stack, run: "up" }));
  for (;;) {
    const stack = dice.pick(stackIds);
    const actions = dice.pick(stack === "prod" ? [...plots, ...hostPlots] : plots)({
      dice,
      stack,
      program: programs[stack],
    });
    for (const action of actions) if ("edit" in action) programs[stack] = edited(programs[stack], action);
    // Without a remedy, the next episode starts from whatever this one has left.
    const ending = dice.oneIn(4) ? [{ remedy: "converge" } as const] : [];
    yield [...actions, ...ending].map((action) => ({ stack, ...action }));
  }
}

interface Scene {
  readonly dice: Dice;
  readonly stack: StackId;
  readonly program: Program;
}

type Plot = (scene: Scene) => readonly (Action | Remedy)[];

const edits: Plot = (scene) => [edit(scene), edit(scene), command(scene)];
const drifts: Plot = (scene) => [...drift(scene), command(scene)];

/** A plot that is listed twice is twice as likely. */
const plots: readonly Plot[] = [
  edits,
  edits,
  edits,
  drifts,
  drifts,
  (scene) => [{ run: "rename" }, ...maybeChange(scene), command(scene)],
  (scene) => [{ event: "project setting" }, edit(scene), command(scene)],
  (scene) => [{ event: "revoke token" }, ...maybeChange(scene), command(scene)],
  (scene) => [{ event: "replace cluster", sameAddress: scene.dice.oneIn(2) }, command(scene)],
  (scene) => [
    { event: "cluster reachable", is: false },
    ...maybeChange(scene),
    command(scene),
    { event: "cluster reachable", is: true },
  ],
  (scene) => [
    { edit: "shop", to: { isBroken: true } },
    command(scene),
    ...(scene.dice.oneIn(2) ? [up(scene)] : []),
    { edit: "shop", to: { isBroken: false } },
  ],
  (scene) => [...maybeChange(scene), { ...up(scene), replace: scene.dice.pick(appTypes) }],
  (scene) => [
    edit(scene),
    edit(scene),
    { ...command(scene, ["up", "up", "destroy"]), killAt: scene.dice.pick([1, 1, 2, 3, 5]) },
  ],
  mixUp,
  mixUp,
];

const hostPlots: readonly Plot[] = [
  (scene) => [{ ...up(scene), replace: scene.dice.pick(hostTypes) }],
  (scene) => [{ event: "host drift" }, command(scene)],
  (scene) => [
    { event: "worker reachable", is: false },
    command(scene),
    { event: "worker reachable", is: true },
  ],
  (scene) => [{ edit: "clusters", to: { hasWorker: !scene.program.hasWorker } }, command(scene)],
  (scene) => [
    { edit: "clusters", to: { metal: "renamed" } },
    up(scene),
    { edit: "clusters", to: { metal: "declared" } },
  ],
];

const appTypes = [
  "AppliedSet",
  "AppliedSet",
  "DeletionGuard",
  "Deployment",
  "PersistentVolumeClaim",
  "Namespace",
];
const hostTypes = [
  "ClusterHosts",
  "ClusterHosts",
  "ClusterIdentity",
  "ControlPlane",
  "ClusterServices",
  "WorkerNode",
];

/** Somebody runs a command with the other stack's kubeconfig, and corrects the mistake. */
function mixUp(scene: Scene): ReturnType<Plot> {
  return [
    ...maybeChange(scene),
    { edit: "clusters", to: { kubeconfig: otherStack(scene.stack) } },
    command(scene, ["preview", "preview", "up", "up", "up", "refresh", "destroy"]),
    { remedy: "undo mix-up" },
    { edit: "clusters", to: { kubeconfig: scene.stack } },
    command(scene, ["up", "up", "destroy"]),
  ];
}

function maybeChange(scene: Scene): readonly Action[] {
  return scene.dice.pick([[], [edit(scene)], drift(scene)]);
}

function edit({ dice, program }: Scene): Action {
  const id = dice.pick(appIds);
  const app = program.apps[id];
  const changes: readonly Partial<App>[] = [
    { version: app.version + 1 },
    { version: app.version + 1 },
    { isDeclared: false },
    { renames: app.renames + 1 },
    {
      configMaps: dice.pick(
        [[], ["a"], ["b"], ["a", "b"]].filter((names) => names.join() !== app.configMaps.join()),
      ),
    },
    { claims: app.claims.length > 0 ? [] : ["uploads"], allowRemoval: dice.oneIn(2) },
    { claims: app.claims.includes("archive") ? ["uploads"] : [...app.claims, "archive"] },
    { allowRemoval: !app.allowRemoval },
  ];
  return { edit: id, to: app.isDeclared ? dice.pick(changes) : { isDeclared: true } };
}

function drift({ dice, program }: Scene): readonly Action[] {
  const paths = declaredApps(program).flatMap((id) => [...objectsOf(id, program.apps[id]).keys()]);
  if (paths.length === 0) return [];
  const path = dice.pick(paths);
  return [{ event: path.includes("/configmaps/") && !dice.oneIn(3) ? "change field" : "delete", path }];
}

const usualCommands = ["up", "up", "up", "up", "up", "up", "preview", "refresh", "destroy"] as const;

function command(scene: Scene, choice: readonly Command["run"][] = usualCommands): Command {
  const { dice } = scene;
  const run = dice.pick(choice);
  return { ...withFlags(dice, run), ...(dice.oneIn(7) && { target: dice.pick(appIds) }) };
}

function up({ dice }: Scene): Command {
  return withFlags(dice, "up");
}

function withFlags(dice: Dice, run: Command["run"]): Command {
  return {
    run,
    ...(run !== "refresh" && dice.oneIn(4) && { refresh: true }),
    ...(dice.oneIn(3) && { runProgram: dice.pick(["flag", "variable"] as const) }),
    ...((run === "up" || run === "destroy") && dice.oneIn(5) && { continueOnError: true }),
    ...(dice.oneIn(3) && { newHome: true }),
  };
}

/** Hashes a counter, so that no update of a library changes what the recorded seeds mean. */
class Dice {
  readonly #seed: number;
  #throws = 0;

  constructor(seed: number) {
    this.#seed = seed;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)]!;
  }

  oneIn(count: number): boolean {
    return this.#below(count) === 0;
  }

  #below(limit: number): number {
    this.#throws += 1;
    return createHash("sha256").update(`${this.#seed}/${this.#throws}`).digest().readUInt32BE() % limit;
  }
}
