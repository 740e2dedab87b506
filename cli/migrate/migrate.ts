import { formatPreviews } from "../../delivery/preview/format-previews.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import { updateCommand } from "../stack/update-command.ts";
import { askProgram } from "./ask-program.ts";
import { handOver } from "./hand-over.ts";
import type { MigrateArguments } from "./options.ts";
import { type Handover, planHandover } from "./plan.ts";
import { awaitsUpdate, candidatesIn, movesOf, selectSetEngine, workloadsNamed } from "./select.ts";
import { type MigratedStack, StackState } from "./stack-state.ts";
import { withoutObjects, withSets } from "./state-edits.ts";

interface Terminal {
  readonly signal: AbortSignal;
  readonly print: (line: string) => void;
  readonly progress: (line: string) => void;
  readonly confirm: (question: string) => Promise<boolean>;
}

/** Moves apps from the "objects" engine to the "set" engine. Returns false if the user declines or the update fails. */
export async function migrate(
  stack: MigratedStack,
  args: Pick<MigrateArguments, "names" | "yes" | "preview">,
  terminal: Terminal,
): Promise<boolean> {
  const { print, progress } = terminal;
  const state = await StackState.open(stack);
  const handovers = await plan(stack, state, args.names, terminal);
  if (handovers.length === 0 && !awaitsUpdate(state.resources)) {
    print("Nothing to migrate.");
    return true;
  }
  if (handovers.length > 0) state.assertEditable();
  for (const line of handovers.flatMap(describe)) print(line);
  print("The migration ends with `pulumi up`, which also applies any other changes of the program.");
  if (args.preview) return true;
  if (handovers.length > 0) {
    if (!args.yes && !(await terminal.confirm('Move these apps to the "set" engine?'))) return false;
    await transfer(state, handovers, terminal);
  }
  terminal.signal.throwIfAborted();
  if ((await stack.openPulumi().run([...updateCommand(args), ...stack.stackFlags])) === 0) return true;
  progress(
    "The update did not finish. To complete the migration, run the same command again, or `pulumi up`.",
  );
  return false;
}

/** Checks every app on every cluster before anything changes. */
async function plan(
  stack: MigratedStack,
  { resources }: StackState,
  names: readonly string[],
  { progress, signal }: Terminal,
): Promise<readonly Handover[]> {
  const named = workloadsNamed(resources, names);
  const candidates = candidatesIn(resources);
  // An app that already has its set is part of an interrupted migration.
  const required = candidates.filter(({ workload, set }) => named.includes(workload) || set !== undefined);
  const requested = names.length === 0 ? candidates : required;
  if (requested.length === 0) return [];
  progress("Running the program to compare it with the clusters");
  const declared = await askProgram(stack, requested);
  const moves = movesOf(candidates, declared, required);
  const staying = requested.filter((app) => !moves.some((move) => move.app === app));
  for (const { label } of staying) progress(`${label} keeps the "objects" engine. ${selectSetEngine}.`);
  return parallel(
    moves,
    { what: "migrate the stack", where: ({ app }) => app.label, limit: 8, signal },
    (move) => planHandover(move, signal),
  );
}

/**
 * While the state has both an app's set and its objects, the guard refuses an update with either engine. So no update can
 * meet objects of which only some have changed hands.
 */
async function transfer(
  state: StackState,
  handovers: readonly Handover[],
  { progress, signal }: Terminal,
): Promise<void> {
  const apps = handovers.map(({ app }) => app);
  await state.edit((resources) => withSets(resources, apps));
  progress("The migration has started. If it is interrupted, run the same command again.");
  for (const handover of handovers) {
    await handOver(handover, signal);
    progress(`${handover.app.label}: handed over to the "set" engine`);
  }
  await state.edit((resources) => withoutObjects(resources, apps));
}

function describe({ app, previews }: Handover): readonly string[] {
  const changes =
    previews === undefined
      ? "its changes cannot be previewed, because some of its values are not known until the update"
      : formatPreviews(previews);
  return `${app.label} moves to the "set" engine: ${changes}`.split("\n");
}
