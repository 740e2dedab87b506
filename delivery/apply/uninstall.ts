/** Prunes the members of a set, with the delete hooks of its Helm releases in between. */
import { KeelsonError } from "../../internal/errors.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { partOfLabel, setId } from "../inventory/apply-set.ts";
import { secretOf } from "../inventory/delete-hook-records.ts";
import { digestAnnotation } from "../inventory/digest.ts";
import { guardLeftovers } from "../deletion/guard-leftovers.ts";
import type { HookBatch } from "../plan/hook-plan.ts";
import { helmReleaseIdOf, helmReleaseOf, isHook } from "../hooks.ts";
import { type Leftover, leftoversOf } from "../deletion/leftovers.ts";
import { findAllLive } from "../inventory/live-state.ts";
import { describeCommand, keyOf } from "../../internal/kube/model/object-id.ts";
import { finalizersOf } from "../../internal/kube/model/order-operators.ts";
import { withImplied } from "../../internal/kube/model/order.ts";
import { prune, type Pruned, type PruneOptions } from "../deletion/prune.ts";
import { type HookOptions, runHooks } from "./run-hooks.ts";
import { sendObject } from "../api/send.ts";
import type { Session } from "../api/session.ts";
import { isUnreachable } from "../../internal/kube/unreachable.ts";
import { skipFix, type Uninstall, uninstalling, type UninstallPlan } from "../plan/uninstall-plan.ts";

/** The members that a set loses. */
export interface Pruning {
  readonly leftovers: readonly Leftover[];
  readonly uninstalls: UninstallPlan;
}

/**
 * Deletes the Secrets of the hooks that must not run. This comes before any other change, because a later run may no
 * longer see the reason.
 */
export async function dropSkippedHooks(
  session: Session,
  { skipped }: UninstallPlan,
  options: PruneOptions,
): Promise<void> {
  warnOfSkippedHooks(session, { skipped });
  const secrets = skipped.map(({ secret }) => ({ object: secret, stays: false }));
  await prune({ ...session, emit: () => undefined }, secrets, options);
}

/** Emits a warning for each release whose delete hooks do not run. */
export function warnOfSkippedHooks(session: Session, { skipped }: Pick<UninstallPlan, "skipped">): void {
  for (const { secret, warning } of skipped)
    session.emit({ type: "warning", object: keyOf(secret), message: warning });
}

/**
 * Like `prune`. For each Helm release with delete hooks, it deletes what depends on the release, runs the pre-delete
 * hooks, deletes the release's objects, and runs the post-delete hooks. All other members go last, since hooks may need
 * them.
 *
 * @throws KeelsonError KEELSON_HOOK_FAILED, KEELSON_TIMEOUT
 */
export async function pruneWithHooks(
  session: Session,
  { leftovers, uninstalls }: Pruning,
  options: PruneOptions & HookOptions,
): Promise<Pruned> {
  if (uninstalls.due.length === 0) return prune(session, leftovers, options);
  session.addSecrets(uninstalls.due.flatMap(({ record }) => record.hooks));
  const removal = new Removal(session, leftovers, options);
  return removal.run(uninstalls.due);
}

class Removal {
  readonly #session: Session;
  readonly #options: PruneOptions & HookOptions;
  /** The members that have not been pruned yet, or are still terminating. */
  readonly #left: Map<string, Leftover>;
  readonly #pruned: Pruned["objects"][number][] = [];
  readonly #pending = new Set<Uninstall>();

  constructor(session: Session, leftovers: readonly Leftover[], options: PruneOptions & HookOptions) {
    this.#session = session;
    this.#options = options;
    this.#left = new Map(leftovers.map((each) => [keyOf(each.object), each]));
  }

  async run(uninstalls: readonly Uninstall[]): Promise<Pruned> {
    for (const each of uninstalls) this.#pending.add(each);
    for (const each of this.#pending) await this.#uninstall(each);
    const { objects, terminating } = await prune(this.#session, [...this.#left.values()], this.#options);
    return { objects: [...this.#pruned, ...objects], terminating };
  }

  async #uninstall(uninstall: Uninstall): Promise<void> {
    const { secret, pre, post } = uninstall;
    this.#pending.delete(uninstall);
    for (const other of this.#pending)
      if (this.#dependentsOf(secret).some((each) => isOfRelease(each, other.secret)))
        await this.#uninstall(other);
    const [stuck] = await this.#prune(this.#dependentsOf(secret));
    if (stuck !== undefined) throw stillNeededError(this.#session, secret, stuck);
    await this.#runHooks(secret, pre);
    await this.#markStarted(uninstall);
    // As in Helm, objects that are still terminating do not hold up the hooks, which may be what removes their finalizers.
    await this.#prune(this.#objectsOf(secret));
    await this.#runHooks(secret, post);
    await this.#prune([secret]);
    await this.#adoptHooks(uninstall);
  }

  /** The release's earlier hooks and its Namespaces stay, as the post-delete hooks may need them. */
  #objectsOf(secret: KubeObject): readonly KubeObject[] {
    return this.#members().filter((each) => isOfRelease(each, secret) && keyOf(each) !== keyOf(secret));
  }

  /** The members that need a release, directly or not, such as the custom resources of its operator. */
  #dependentsOf(secret: KubeObject): readonly KubeObject[] {
    const members = this.#members();
    const needs = withImplied(members, finalizersOf(members));
    const reached = new Set(this.#objectsOf(secret).map(keyOf));
    const others = members.filter((each) => !isOfRelease(each, secret));
    for (let size = -1; size !== reached.size;) {
      size = reached.size;
      for (const each of others) if (needs(each).some((key) => reached.has(key))) reached.add(keyOf(each));
    }
    return others.filter((each) => reached.has(keyOf(each)));
  }

  #members(): readonly KubeObject[] {
    return [...this.#left.values()]
      .map(({ object }) => object)
      .filter((each) => !isHook(each) && each.kind !== "Namespace");
  }

  async #prune(members: readonly KubeObject[]): Promise<readonly KubeObject[]> {
    const leftovers = members.flatMap((each) => this.#left.get(keyOf(each)) ?? []);
    const { objects, terminating } = await prune(this.#session, leftovers, this.#options);
    for (const each of objects.filter(({ action }) => action !== "terminating")) {
      this.#left.delete(each.object);
      this.#pruned.push(each);
    }
    return terminating;
  }

  async #runHooks(secret: KubeObject, batch: HookBatch): Promise<void> {
    try {
      await runHooks(this.#session, batch, this.#options);
    } catch (cause) {
      if (isUnreachable(cause) || !KeelsonError.is(cause) || cause.code === "KEELSON_ABORTED") throw cause;
      throw new KeelsonError(cause.code, cause.message, { fix: `${cause.fix}. ${skipFix(secret)}`, cause });
    }
  }

  /** The pre-delete hooks must not run again once the objects that they need are being deleted. */
  async #markStarted({ record }: Uninstall): Promise<void> {
    const { inventory, manager } = this.#options;
    const secret = secretOf(inventory, record);
    const metadata = {
      ...secret.metadata,
      labels: { [partOfLabel]: setId(inventory) },
      annotations: { ...secret.metadata.annotations, [digestAnnotation]: uninstalling },
    };
    const object = await sendObject(this.#session, { ...secret, metadata }, { manager, force: true });
    this.#left.set(keyOf(object), { object, stays: false });
  }

  /** Helm leaves hooks without a delete policy behind. Here they are pruned with the other members. */
  async #adoptHooks({ secret, record }: Uninstall): Promise<void> {
    const live = (await findAllLive(this.#session, record.hooks)).filter((each) => isOfRelease(each, secret));
    const found = await guardLeftovers(this.#session, leftoversOf(live, []), { keepData: true });
    for (const each of found) this.#left.set(keyOf(each.object), each);
  }
}

function isOfRelease(object: KubeObject, secret: KubeObject): boolean {
  return helmReleaseIdOf(object) === helmReleaseIdOf(secret);
}

function stillNeededError({ cluster }: Session, secret: KubeObject, dependent: KubeObject): KeelsonError {
  return new KeelsonError(
    "KEELSON_TIMEOUT",
    `Cannot remove Helm release "${helmReleaseOf(secret)}" from cluster "${cluster}": ${nameOf(dependent)}, which depends on it, is still terminating`,
    {
      fix: `Run \`${describeCommand(dependent)}\` to see what blocks its deletion, then run the same command again`,
    },
  );
}
