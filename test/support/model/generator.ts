import {
  type App,
  type AppId,
  appIds,
  declaredApps,
  faults,
  initialProgram,
  objectsOf,
  otherStack,
  type Program,
  type StackId,
  stackIds,
} from "./declarations.ts";
import { Dice } from "./dice.ts";
import { type Action, type Command, edited, type PlannedStep, type Remedy } from "./steps.ts";

/** A few steps on one stack that belong together, such as an outage and the commands that run during it. */
export type Episode = readonly PlannedStep[];

/** An endless sequence. It depends only on the seed, so every version of keelson gets the same one. */
export function* episodesOf(seed: number): Generator<Episode> {
  // With dice of their own, a new kind of incident leaves the other episodes' throws as they are.
  const [everydayDice, incidentDice] = [new Dice(`${seed}`), new Dice(`incidents/${seed}`)];
  const [moveDice, fenceDice] = [new Dice(`moves/${seed}`), new Dice(`fences/${seed}`)];
  const onlyDice = new Dice(`only/${seed}`);
  const programs = { prod: initialProgram("prod"), staging: initialProgram("staging") };
  if (everydayDice.oneIn(3)) yield [{ stack: "prod", event: "project setting" }];
  yield stackIds.map((stack) => ({ stack, run: "up" }));
  const episode = (dice: Dice, ofApps: readonly Plot[], ofHosts: readonly Plot[] = []): Episode => {
    const stack = dice.pick(stackIds);
    const actions = dice.pick(stack === "prod" ? [...ofApps, ...ofHosts] : ofApps)({
      dice,
      stack,
      program: programs[stack],
    });
    for (const action of actions) if ("edit" in action) programs[stack] = edited(programs[stack], action);
    // Without a remedy, the next episode starts from whatever this one has left.
    const ending = dice.oneIn(4) ? [{ remedy: "converge" } as const] : [];
    return [...actions, ...ending].map((action) => ({ stack, ...action }));
  };
  for (;;) {
    if (fenceDice.oneIn(10)) yield episode(fenceDice, [unknownKind]);
    yield incidentDice.oneIn(4)
      ? episode(incidentDice, incidents, hostIncidents)
      : episode(everydayDice, plots, hostPlots);
    if (moveDice.oneIn(6)) yield episode(moveDice, moves);
    if (onlyDice.oneIn(5)) yield episode(onlyDice, [oneAppAlone]);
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
    { edit: "shop", to: { fault: "web crashes" } },
    command(scene),
    ...(scene.dice.oneIn(2) ? [up(scene)] : []),
    { edit: "shop", to: { fault: "none" } },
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

const incidents: readonly Plot[] = [badRelease, badRelease, degradedDatabase, sharedNamespace];
const hostIncidents: readonly Plot[] = [deadWorker, deadWorker];

/** An incident starts from a healthy stack whose sets wait. */
function healthyWith(change: Action): ReturnType<Plot> {
  return [{ event: "project setting" }, change, { remedy: "update" }];
}

/** A release fails. It may stay in the program while another app changes, and is then reverted. */
function badRelease(scene: Scene): ReturnType<Plot> {
  const { dice } = scene;
  return [
    ...healthyWith({ edit: "shop", to: { isDeclared: true, hasDatabase: true } }),
    { edit: "shop", to: { fault: dice.pick(faults) } },
    up(scene),
    ...(dice.oneIn(2)
      ? [edit(scene, ["blog", "wiki"]), up(scene), { run: "up", exclude: "shop" } as const]
      : []),
    { edit: "shop", to: { fault: "none" } },
    up(scene),
  ];
}

/** An object of an unknown kind makes a release fail. The update may be killed, and more releases may fail, before it is dropped. */
function unknownKind(scene: Scene): ReturnType<Plot> {
  const { dice } = scene;
  const { version } = scene.program.apps.shop;
  const again = [{ edit: "shop", to: { version: version + 1 } }, up(scene)] as const;
  return [
    ...healthyWith({ edit: "shop", to: { isDeclared: true } }),
    { edit: "shop", to: { fault: "fence" } },
    { ...up(scene), ...(dice.oneIn(3) && { killAt: dice.pick([2, 3]) }) },
    ...dice.pick([[], [up(scene)], again]),
    { edit: "shop", to: { fault: "none", version: dice.pick([version, version + 2]) } },
    up(scene),
  ];
}

function degradedDatabase(scene: Scene): ReturnType<Plot> {
  return [
    ...healthyWith({ edit: "shop", to: { isDeclared: true, hasDatabase: true } }),
    { event: "database degraded", is: true },
    { edit: "shop", to: { version: scene.program.apps.shop.version + 1 } },
    up(scene),
    ...scene.dice.pick([edits, drifts])(scene),
    { event: "database degraded", is: false },
  ];
}

/** A worker stays dead until it is removed. The repaired host then joins again. */
function deadWorker(scene: Scene): ReturnType<Plot> {
  const hotfix = [{ edit: "clusters", to: { agent: 2 } }, edit(scene), up(scene)] as const;
  return [
    ...healthyWith({ edit: "clusters", to: { hasWorker: true, agent: 1 } }),
    { event: "worker reachable", is: false },
    ...(scene.dice.oneIn(2) ? hotfix : []),
    { edit: "clusters", to: { hasWorker: false } },
    up(scene),
    { event: "worker reachable", is: true },
    ...healthyWith({ edit: "clusters", to: { hasWorker: true, agent: 0 } }),
  ];
}

/** A Workload is removed while another stack uses its Namespace. With `allowRemoval`, no claim keeps that Namespace. */
function sharedNamespace(scene: Scene): ReturnType<Plot> {
  const { dice } = scene;
  const id = dice.pick(appIds);
  const removal = [{ edit: id, to: { isDeclared: false } }, up(scene)] as const;
  return [
    { edit: id, to: { isDeclared: true, allowRemoval: true } },
    { remedy: "update" },
    { event: "guest arrives", namespace: id, engine: dice.pick(["set", "objects"] as const) },
    ...(dice.oneIn(3) ? [withFlags(dice, "destroy")] : removal),
    { event: "guest leaves" },
  ];
}

const moves: readonly Plot[] = [splitAndMerge, splitAndMerge, moveToOtherStack];

const backends = [["web"], ["db", "uploads", "archive"], ["web", "db", "a"], ["db", "a", "b"]];

/** Objects move to a second Workload, maybe between the two, and back. A move may be left unfinished. */
function splitAndMerge(scene: Scene): ReturnType<Plot> {
  const { dice } = scene;
  const stages = [dice.pick(backends), ...(dice.oneIn(2) ? [dice.pick(backends)] : []), []];
  return [
    ...healthyWith({ edit: "shop", to: { isDeclared: true, hasDatabase: true } }),
    ...stages.flatMap((backend): ReturnType<Plot> => {
      const attempt = attemptMove(scene);
      // Pulumi cannot remove a Workload whose creation it never recorded, so a killed split is always repeated.
      const mustFinish = backend.length === 0 || attempt.some((action) => "killAt" in action);
      const ending = mustFinish || dice.oneIn(2) ? [{ remedy: "update" } as const] : [];
      return [{ edit: "shop", to: { backend } }, ...attempt, ...ending];
    }),
  ];
}

function attemptMove(scene: Scene): readonly Action[] {
  const { dice } = scene;
  const part = dice.pick(["main", "backend"] as const);
  return dice.pick<readonly Action[]>([
    [{ run: "preview" }, up(scene)],
    [{ ...up(scene), killAt: dice.pick([1, 2, 3, 4, 5, 6, 8]) }],
    [{ run: "up", target: "shop", part }],
    [{ run: "up", exclude: "shop", part }],
    [{ edit: "shop", to: { fault: dice.pick(faults) } }, up(scene), { edit: "shop", to: { fault: "none" } }],
  ]);
}

/** The app goes to a third stack and comes back. The former owner may try to deploy it once more. */
function moveToOtherStack(scene: Scene): ReturnType<Plot> {
  const { dice, program } = scene;
  // Only the state knows that the inventory of a renamed Workload has its former name.
  const ways =
    program.apps.shop.renames === 0 ? (["state move", "annotation"] as const) : (["state move"] as const);
  return [
    ...healthyWith({ edit: "shop", to: { isDeclared: true } }),
    { event: "app leaves", by: dice.pick(ways) },
    ...(dice.oneIn(2) ? [up(scene)] : []),
    { edit: "shop", to: { isDeclared: false } },
    { remedy: "update" },
    { event: "app returns", by: dice.pick(ways) },
    { edit: "shop", to: { isDeclared: true } },
    { remedy: "update" },
    { event: "heir is destroyed" },
  ];
}

/** `keelson up --only` takes turns with whole runs, while all apps change and objects move. */
function oneAppAlone(scene: Scene): ReturnType<Plot> {
  const { dice } = scene;
  const only = (part?: Command["part"]): Command => ({
    run: "up",
    target: "shop",
    isOnly: true,
    ...(part && { part }),
  });
  const round = (): readonly Action[] => [
    edit(scene, ["blog", "wiki"]),
    ...dice.pick<readonly Action[]>([
      [edit(scene, ["shop"]), only()],
      [...drift(scene), only()],
      [{ edit: "shop", to: { backend: dice.pick(backends) } }, only(dice.pick([undefined, "main"] as const))],
      [
        { edit: "shop", to: { backend: dice.pick(backends) } },
        only("backend"),
        only("main"),
        only("backend"),
      ],
      [
        { edit: "shop", to: { fault: dice.pick(faults) } },
        only(),
        { edit: "shop", to: { fault: "none" } },
        only(),
      ],
    ]),
    ...(dice.oneIn(2) ? [up(scene)] : []),
  ];
  return [
    ...healthyWith({ edit: "shop", to: { isDeclared: true, hasDatabase: true } }),
    ...round(),
    ...round(),
    { edit: "shop", to: { backend: [] } },
    { remedy: "update" },
  ];
}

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

function edit({ dice, program }: Scene, choice: readonly AppId[] = appIds): Action {
  const id = dice.pick(choice);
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
