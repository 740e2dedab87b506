import { BrokenGuarantee } from "./broken-guarantee.ts";
import { stackIds } from "./declarations.ts";
import { episodesOf } from "./generator.ts";
import { violationsOf, violationsOfMove } from "./guarantees.ts";
import { Model, type StackModel } from "./model.ts";
import { failedByRelease } from "./obstacles.ts";
import { stepsOf } from "./remedies.ts";
import { type Command, isStackMove, type PlannedStep, type StackMove, type Step } from "./steps.ts";
import { World } from "./world.ts";

/** A step that has run. A command has an exit code, which is null after a kill. */
type TakenStep = Step & { readonly code?: number | null };

/**
 * Runs at least `length` steps of a seed. The last ones repair both stacks and destroy them.
 *
 * @throws BrokenGuarantee
 */
export function runSeed(seed: number, length: number): Promise<readonly TakenStep[]> {
  return withSequence(`Seed ${seed}`, async (sequence) => {
    const ending = stackIds.flatMap(
      (stack) =>
        [
          { stack, remedy: "converge" },
          { stack, remedy: "destroy" },
        ] as const,
    );
    for (const episode of episodesOf(seed)) {
      if (sequence.taken.length + ending.length >= length) break;
      await sequence.follow(episode);
    }
    await sequence.follow(ending);
  });
}

/** Runs given steps, such as a shortened copy of those that a failure has printed. */
export function runSteps(steps: readonly PlannedStep[]): Promise<readonly TakenStep[]> {
  return withSequence("The sequence", (sequence) => sequence.follow(steps));
}

async function withSequence(
  name: string,
  work: (sequence: Sequence) => Promise<void>,
): Promise<readonly TakenStep[]> {
  const world = await World.start();
  try {
    const sequence = new Sequence(name, world);
    await work(sequence);
    return sequence.taken;
  } finally {
    await world.stop();
  }
}

class Sequence {
  readonly taken: TakenStep[] = [];
  readonly #model = new Model();
  readonly #name: string;
  readonly #world: World;

  constructor(name: string, world: World) {
    this.#name = name;
    this.#world = world;
  }

  async follow(plan: readonly PlannedStep[]): Promise<void> {
    for (const planned of plan) {
      const { stack } = planned;
      const isRemedy = "remedy" in planned;
      const actions = isRemedy
        ? stepsOf(planned, this.#model, this.#model.stacks[stack], () => this.#world.snapshot())
        : [planned];
      for (const action of actions) await this.#take({ stack, ...action }, isRemedy);
    }
  }

  async #take(step: Step, isRemedy: boolean): Promise<void> {
    const stack = this.#model.stacks[step.stack];
    if ("run" in step) return this.#run(stack, avoidEngineCrash(stack, step), isRemedy);
    if (!this.#isPossible(step)) return;
    this.taken.push(step);
    if ("edit" in step) {
      stack.noteEdit(step);
    } else if (isStackMove(step)) {
      await this.#move(stack, step);
    } else {
      const before = this.#world.snapshot();
      await this.#world.cause(stack.id, step);
      this.#model.noteEvent(stack, step, before, this.#world.snapshot());
    }
  }

  async #move(stack: StackModel, move: StackMove): Promise<void> {
    const before = this.#world.snapshot();
    const { code, output } = await this.#world.move(stack.id, stack.program, move);
    const after = this.#world.snapshot();
    const violations = [
      ...violationsOfMove(before, after),
      ...(code === 0 ? [] : ["the documented move failed"]),
    ];
    if (violations.length > 0) throw new BrokenGuarantee(this.#name, violations, this.taken, output);

    this.#model.noteMove(stack, move, after);
    stack.noteState(await this.#world.resources(stack.id));
  }

  /** The generator does not know what exists by now. */
  #isPossible(step: Step): boolean {
    const { objects, hosts } = this.#world.snapshot();
    if ("path" in step)
      return objects.some(
        ({ cluster, path }) => cluster === (step.cluster ?? step.stack) && path === step.path,
      );
    if ("event" in step) return step.event !== "project setting" || !this.#model.isRecommended;
    const isRename = "edit" in step && step.edit === "clusters" && step.to.metal === "renamed";
    return !isRename || hosts.controlPlane.isHealthy;
  }

  async #run(stack: StackModel, command: Command, isRemedy: boolean): Promise<void> {
    const before = this.#world.snapshot();
    const flags = command.run === "preview" && stack.isSettled ? ["--expect-no-changes"] : [];
    const { code, output } = await this.#world.run(stack.id, stack.program, command, flags);
    this.taken.push({ stack: stack.id, ...command, code });

    const outcome = { model: this.#model, stack, command, before, after: this.#world.snapshot(), code };
    const violations = [
      ...violationsOf(outcome),
      ...(isRemedy && code !== 0 ? ["the documented remedy failed"] : []),
    ];
    if (violations.length > 0) throw new BrokenGuarantee(this.#name, violations, this.taken, output);

    stack.failedRelease = failedByRelease(outcome) ? stack.program.apps.shop : undefined;
    this.#model.noteCommand(outcome);
    stack.noteState(await this.#world.resources(stack.id));
    if (code === null) await this.#run(stack, { run: "cancel" }, true);
  }
}

/** Pulumi 3.259 panics with "had not been marked as seen" if it refreshes a component while the program renames it. */
function avoidEngineCrash({ hasPendingRename }: StackModel, command: Command): Command {
  const crashes = hasPendingRename && command.refresh === true && command.runProgram !== undefined;
  return crashes ? { ...command, refresh: false } : command;
}
