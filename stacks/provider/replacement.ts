// Pulumi can replace any resource without asking Diff: --replace, a taint, replaceOnChanges, deletedWith. It then creates
// a copy that stands for the same hosts or objects, and deletes the old copy, in either order and perhaps in a later
// run. Whatever the flags, it calls Check for the declared resource before both steps, and without old inputs if it is
// going to create it. An error in Check ends the run, even with --continue-on-error. The exception is a resource that
// a program ties, with deletedWith or replaceWith, to another one that is deleted first: it goes before its own Check.
import { KeelsonError } from "../../internal/errors.ts";
import type { DeclaredSubjects } from "./core/declared-subjects.ts";
import { type Copy, replacementPolicies, subjectWithId } from "./replacement-policies.ts";
import type { Call } from "./core/resource.ts";

/** Applies the replacement policies in one run. */
export class Replacements {
  readonly #declared: DeclaredSubjects;

  constructor(declared: DeclaredSubjects) {
    this.#declared = declared;
  }

  /** Notes that the program declares a resource, so that no other copy may delete what it stands for. */
  declare(copy: Copy): void {
    const subject = subjectOf(copy);
    if (subject !== undefined) this.#declared.add(subject);
  }

  /**
   * Admits a resource that Pulumi is about to create, as a new one or as a replacement.
   *
   * @returns whether an old copy is deleted first
   * @throws KeelsonError KEELSON_REMOVAL_REFUSED if a replacement would lose data or keys
   */
  admit(call: Call, copy: Copy): boolean {
    const policy = replacementPolicies[copy.resource.type];
    if (policy?.onReplace === "recreate") {
      this.#declared.delete(policy.subject(copy));
      return call.stored.own() !== undefined;
    }
    if (policy?.onReplace !== "refuse") return false;
    const old = call.stored.own();
    if (old === undefined || policy.holds?.(old, call) === false) return false;
    throw new KeelsonError(
      "KEELSON_REMOVAL_REFUSED",
      `Cannot replace ${old.type} "${old.name}": that would lose ${policy.loss}`,
      { fix: `${undoReplacement}. ${policy.instead}` },
    );
  }

  /** Whether the program declares a resource whose subject is its ID. */
  declares(type: string, id: string): boolean {
    return this.#declared.has(subjectWithId(type, id));
  }

  /** Whether deleting a copy must only remove it from the state. */
  isStillDeclared(copy: Copy): boolean {
    const subject = subjectOf(copy);
    return subject !== undefined && this.#declared.has(subject);
  }
}

/** How to withdraw a forced replacement. */
const undoReplacement =
  "Run `pulumi up` without the flag or resource option that replaces it, and undo a taint with `pulumi state untaint`. If `pulumi stack export` shows pendingReplacement on resources that still exist, remove those fields and import the state again";

function subjectOf(copy: Copy): string | undefined {
  return replacementPolicies[copy.resource.type]?.subject?.(copy);
}
