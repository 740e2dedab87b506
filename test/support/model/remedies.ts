import { type Attempt, isClaim, type Model, type StackModel } from "./model.ts";
import { blockingClaims, hasFieldConflict, needsTakeOver } from "./obstacles.ts";
import type { Action, Command, Remedy } from "./steps.ts";
import type { LiveObject, Snapshot } from "./world.ts";

/** The steps that the manual prescribes. Each is chosen after the previous one has run, and each command must succeed. */
export function* stepsOf(
  { remedy }: Remedy,
  model: Model,
  stack: StackModel,
  look: () => Snapshot,
): Iterable<Action> {
  const attempt = (run: "up" | "destroy"): Attempt => ({ model, stack, command: { run }, before: look() });
  if (remedy === "undo mix-up") {
    yield* removeStrayApps(attempt("destroy"));
  } else if (remedy === "destroy") {
    yield* blockingClaims(attempt("destroy")).map(giveUp);
    yield { run: "destroy", newHome: true };
  } else {
    yield* blockingClaims(attempt("up")).map(giveUp);
    yield* refreshState(attempt("up"));
    // The first update may leave a change to the Kubernetes provider.
    for (let count = 0; count < 2 && !stack.isSettled; count += 1) yield update(attempt("up"));
    if (remedy === "converge") yield { run: "preview", newHome: true };
  }
}

function update(attempt: Attempt): Command {
  const { hasLostCluster, recorded, program } = attempt.stack;
  const removesApp = [...recorded.keys()].some((app) => !program.apps[app].isDeclared);
  return {
    run: "up",
    ...(hasLostCluster && removesApp && { deleteUnreachable: true }),
    ...(hasFieldConflict(attempt) && { patchForce: true }),
    ...(needsTakeOver(attempt) && { takeOver: true }),
  };
}

function* refreshState({ stack }: Attempt): Iterable<Action> {
  const { hasLostCluster, wasKilled, unnoticed, hasOldToken } = stack;
  if (!hasLostCluster && !wasKilled && unnoticed.size === 0) return;
  yield {
    run: "refresh",
    ...(wasKilled && { clearPendingCreates: true }),
    ...(hasLostCluster ? { deleteUnreachable: true } : hasOldToken && { runProgram: "flag" }),
  };
}

/** An app that is new to both clusters goes wherever the kubeconfig leads, because nothing shows that to be a mistake. */
function* removeStrayApps({ model, stack, before }: Attempt): Iterable<Action> {
  const isElsewhere = ({ cluster }: LiveObject): boolean => cluster !== stack.id;
  for (const target of new Set(
    model
      .ownedBy(stack, before)
      .filter(isElsewhere)
      .flatMap(({ app }) => app ?? []),
  )) {
    yield* before.objects
      .filter((live) => isElsewhere(live) && isClaim(live) && live.app === target)
      .map(giveUp);
    yield { run: "destroy", target };
  }
}

function giveUp({ cluster, path, object }: LiveObject): Action {
  return { event: object.metadata.name === "archive" ? "delete" : "annotate consent", cluster, path };
}
