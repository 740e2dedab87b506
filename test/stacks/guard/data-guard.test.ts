import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { dataIn, installDatabases, list } from "../../support/data/controllers.ts";
import { anyEdit, anyProgram, type Edit, edited } from "../../support/data/edits.ts";
import type { App, Item, Program } from "../../support/data/program.ts";
import { type DataStack, dataScenarios } from "../../support/data/scenarios.ts";
import { SimulatedStack } from "../../support/data/simulated-stack.ts";
import { MemoryCluster } from "../../support/kube/memory-cluster.ts";

describe("The data of apps, with a simulated engine", () => {
  const former = process.env["KEELSON_STATE"];
  let cluster: MemoryCluster;
  let stack: DataStack;
  let folder: string;

  const reset = async (): Promise<void> => {
    cluster.objects.clear();
    await installDatabases(cluster.client);
    stack = new SimulatedStack(cluster, { readsCluster: true });
  };

  before(async () => {
    cluster = await MemoryCluster.start();
    folder = await mkdtemp(join(tmpdir(), "keelson-data-"));
    process.env["KEELSON_STATE"] = folder;
  });

  beforeEach(reset);

  after(async () => {
    if (former === undefined) delete process.env["KEELSON_STATE"];
    else process.env["KEELSON_STATE"] = former;
    await cluster.stop();
    await rm(folder, { recursive: true, force: true });
  });

  dataScenarios(() => stack);

  it("is deleted by no sequence of edits without consent", async () => {
    const seen = { applied: 0, refused: 0, deleted: 0 };
    const step = fc.record({
      edits: fc.array(anyEdit, { minLength: 1, maxLength: 2 }),
      undoesRefusal: fc.boolean(),
    });
    const sequence = fc.asyncProperty(
      anyProgram,
      fc.array(step, { minLength: 2, maxLength: 4 }),
      async (first, steps) => {
        await reset();
        await runSequence(stack, first, steps, seen);
      },
    );

    await fc.assert(sequence, { numRuns: Number(process.env["TEST_RUNS"] ?? 30) });

    assert.ok(seen.applied > 0 && seen.refused > 0 && seen.deleted > 0, JSON.stringify(seen));
  }).timeout(600_000);
});

const refusals =
  /\[KEELSON_(REMOVAL_REFUSED|OBJECT_FOREIGN|FIELD_CONFLICT)\]|Kubernetes does not allow a change/u;

interface Step {
  readonly edits: readonly Edit[];
  readonly undoesRefusal: boolean;
}

async function runSequence(
  stack: DataStack,
  first: Program,
  steps: readonly Step[],
  seen: Record<"applied" | "refused" | "deleted", number>,
): Promise<void> {
  /** The last program that was applied as a whole, and those tried since: the cluster may have parts of each. */
  let recent: readonly Program[] = [];
  const history: Program[] = [];
  const run = async (program: Program | undefined): Promise<boolean> => {
    const before = await dataIn(stack.client);
    const { isOk, output } = await (program === undefined ? stack.destroy() : stack.up(program));
    const after = await dataIn(stack.client);
    const context = `${JSON.stringify(program)}\n${output}`;
    for (const [, name] of [...before].filter(([uid]) => !after.has(uid))) {
      assert.ok(hasConsent(name, { program, recent, history }), `${name} was deleted by ${context}`);
      seen.deleted += 1;
    }
    if (!isOk) assert.match(output, refusals, context);
    if (isOk && program !== undefined) assert.deepEqual(await missingOf(stack, program), [], context);
    seen[isOk ? "applied" : "refused"] += 1;
    if (program === undefined) return isOk;
    recent = [...(isOk ? [] : recent), program];
    history.push(program);
    return isOk;
  };
  let [program, serial] = [first, 0];
  await run(first);
  for (const { edits, undoesRefusal } of steps) {
    const next = edits.reduce((before, edit) => edited(before, edit, (serial += 1)), program);
    if ((await run(next)) || !undoesRefusal) program = next;
  }
  await run(undefined);
}

interface Programs {
  /** Undefined for `destroy`. */
  readonly program: Program | undefined;
  readonly recent: readonly Program[];
  readonly history: readonly Program[];
}

/** Decides from the programs alone, as the user who wrote them would. */
function hasConsent(data: string, { program, recent, history }: Programs): boolean {
  const current = program === undefined ? [] : [program];
  const declared = declarationsOf(data, current);
  // What the program says now counts. Otherwise what any program said that may have reached the cluster.
  const said =
    [declared, declarationsOf(data, recent), declarationsOf(data, history).slice(-1)].find(
      ({ length }) => length > 0,
    ) ?? [];
  const isConstruct = ({ kind }: Item): boolean => kind === "volume" || kind === "stateful";
  if (said.some((item) => isConstruct(item) && item.whenDeleted === "Delete")) return true;
  if (said.some(({ kind }) => kind === "volume")) return false;
  const concerns = (app: App): boolean =>
    data.startsWith(`${app.namespace ?? app.name}/`) || app.items.some((item) => dataOf(app, item) === data);
  const apps = [...recent, ...current].flatMap(({ workloads }) =>
    workloads.map((app, index) => ({ app, index })),
  );
  // A Workload keeps its place in the list through every rename, unless one before it is removed.
  const places = new Set(apps.filter(({ app }) => concerns(app)).map(({ app }) => app.name));
  const indexes = new Set(apps.filter(({ app }) => concerns(app)).map(({ index }) => index));
  return apps.some(
    ({ app, index }) => app.allowRemoval === true && (places.has(app.name) || indexes.has(index)),
  );
}

function declarationsOf(data: string, programs: readonly Program[]): readonly Item[] {
  const apps = programs.flatMap(({ workloads }) => workloads);
  return apps.flatMap((app) => app.items.filter((item) => dataOf(app, item) === data));
}

function dataOf({ name: workload, namespace = workload }: App, { name, kind }: Item): string {
  if (kind === "operator") return "default/theirs";
  return `${namespace}/${kind === "stateful" ? `data-${name}-0` : kind === "database" ? `${name}-1` : name}`;
}

/** What a program declares and the cluster lacks: a rename must not delete the app either. */
async function missingOf({ client }: DataStack, { workloads }: Program): Promise<readonly string[]> {
  const kinds = ["claims", "statefulSets", "databases", "crds"] as const;
  const live = (await Promise.all(kinds.map((kind) => list(client, kind)))).flat();
  const names = new Set(live.map(({ metadata }) => `${metadata.namespace ?? ""}/${metadata.name}`));
  return workloads
    .flatMap(({ name, namespace = name, items }) =>
      items.map((item) => (item.kind === "operator" ? "/widgets.example.org" : `${namespace}/${item.name}`)),
    )
    .filter((name) => !names.has(name));
}
