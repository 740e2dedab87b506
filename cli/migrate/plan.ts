// Plans an app's first release as a set, as if its objects had already been handed over.
import type { Session } from "../../delivery/api/session.ts";
import { partOfLabel, scopeOf, setId, type SetRecord } from "../../delivery/inventory/apply-set.ts";
import {
  findAllLive,
  type LiveState,
  readLiveState,
  readParentOf,
} from "../../delivery/inventory/live-state.ts";
import { isAppliedBy } from "../../delivery/inventory/membership.ts";
import { recordedOwner } from "../../delivery/inventory/stack-owner.ts";
import { resolveRelease } from "../../delivery/inventory/desired.ts";
import { planHooks } from "../../delivery/plan/hook-plan.ts";
import { planApply } from "../../delivery/plan/plan.ts";
import { rulesOf } from "../../delivery/plan/prepare.ts";
import { type Preview, previewHooks, previewLeftover, previewStep } from "../../delivery/preview/preview.ts";
import { KeelsonError, type Problem, ProblemsError } from "../../internal/errors.ts";
import { idOf, keyOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { objectsInState } from "../../stacks/state/set-inputs.ts";
import { isChartUnchanged, withoutEngineMarks } from "./changes.ts";
import { onCluster, pulumiManagerOf } from "./cluster.ts";
import type { Move } from "./select.ts";

export interface Handover extends Move {
  /** What the set's inventory starts with. */
  readonly record: SetRecord;
  /** What the first release changes. Undefined if the app has values that a preview does not know. */
  readonly previews: readonly Preview[] | undefined;
}

/** @throws KeelsonError KEELSON_WRONG_CLUSTER, and whatever the set would refuse */
export function planHandover(move: Move, signal: AbortSignal): Promise<Handover> {
  const { app, set } = move;
  return onCluster(set, signal, async (session) => {
    const parent = await readParentOf(session, set.inventory);
    if (recordedOwner(parent)?.id !== app.location.ownerId) {
      const message = `Cannot migrate "${app.label}": the cluster has no inventory Secret that names this stack as the app's owner`;
      throw new KeelsonError("KEELSON_WRONG_CLUSTER", message, {
        fix: 'Check the kubeconfig. If it is correct, run `pulumi up --refresh` with the "objects" engine, then migrate',
      });
    }
    const stored = app.objects.map(({ live }) => live);
    const live = await findAllLive(session, stored);
    refuse(
      move,
      live.flatMap((object) => foreignProblems(object, move)),
    );
    const jobs = new Map([...app.finishedJobs].map(([key, revision]) => [key, { revision, digest: "" }]));
    const record = { ...scopeOf(set.inventory, stored.map(idOf)), release: "", jobs };
    const objects = objectsInState(set);
    if (objects === undefined) return { ...move, record, previews: undefined };
    const members = new Map(live.map((object) => [keyOf(object), asMember(object, move)]));
    return planRelease(session, move, objects, { parent, record, members });
  });
}

async function planRelease(
  session: Session,
  move: Move,
  objects: readonly KubeObject[],
  handedOver: Pick<LiveState, "parent" | "record" | "members">,
): Promise<Handover> {
  const { app, set } = move;
  const { inventory } = set;
  const { parent, members } = handedOver;
  const rules = rulesOf(set);
  const release = await resolveRelease(session, objects, rules);
  const now = await readLiveState(session, { inventory, parent, members, wanted: release.objects });
  const others = [...now.others].map(
    ([key, each]) => [key, members.has(key) ? asMember(each, move) : each] as const,
  );
  const seen = { ...now, ...handedOver, others: new Map(others) };
  const { steps, leftovers } = await planApply(session, { release, seen, rules, previous: undefined });

  const changes = leftovers.map(previewLeftover);
  for (const step of steps) {
    // The set inherits the fields of Pulumi's manager, so a dry run under that name shows what the set will do.
    const former = pulumiManagerOf(app, step.wanted.key);
    const manager =
      step.live !== undefined && isAppliedBy(step.live, new Set([former])) ? former : rules.manager;
    changes.push(withoutEngineMarks(await previewStep(session, { ...step, manager }, rules)));
  }
  refuse(move, changes.flatMap(conflictProblems));

  const { finished } = await planHooks(session, { release, seen, inventory });
  const done = [...finished].filter(([name]) => isChartUnchanged(name, { app, release, changes }));
  const record = { ...seen.record, hooks: new Map(done) };
  const { runs } = await planHooks(session, { release, seen: { ...seen, record }, inventory });
  const hooks = runs.flatMap(({ pre, post }) => [pre, post]).flatMap(previewHooks);
  return { ...move, record, previews: [...hooks, ...changes] };
}

function asMember(object: KubeObject, { set }: Move): KubeObject {
  const labels = { ...object.metadata.labels, [partOfLabel]: setId(set.inventory) };
  return { ...object, metadata: { ...object.metadata, labels } };
}

function foreignProblems(live: KubeObject, { set }: Move): readonly Problem[] {
  const owner = live.metadata.labels?.[partOfLabel];
  if (owner === undefined || owner === setId(set.inventory) || set.adopt === "always") return [];
  const message = `it also belongs to another app (ApplySet "${owner}")`;
  const fix = 'To take it from that app, set adopt: "always" for the migration';
  return [{ code: "KEELSON_OBJECT_FOREIGN", where: keyOf(live), message, fix }];
}

function conflictProblems({ object, conflicts }: Preview): readonly Problem[] {
  return conflicts.map(({ field, owner }) => ({
    code: "KEELSON_FIELD_CONFLICT",
    where: object,
    message: `"${owner}" has changed ${field}`,
    fix: "Put the live value into the program, keep it with set.ignore, or overwrite it with set.force",
  }));
}

function refuse({ app }: Move, problems: readonly Problem[]): void {
  if (problems.length > 0) throw new ProblemsError(`migrate "${app.label}"`, problems);
}
