import { describeDeleted, describeKept } from "../deletion/describe-losses.ts";
import { formatChanges } from "../diff.ts";
import type { Preview } from "./preview.ts";

const signs: Readonly<Partial<Record<Preview["action"], string>>> = {
  created: "+",
  changed: "~",
  drifted: "!",
  pruned: "-",
  kept: "=",
};

const countLabels: Readonly<Partial<Record<Preview["action"], string>>> = {
  created: "to create",
  changed: "to change",
  drifted: "drifted (not corrected)",
  pruned: "to delete",
  kept: "to keep in the cluster unmanaged",
  unchanged: "unchanged",
};

export interface FormatOptions {
  /** The maximum number of lines. @default 100 */
  readonly lines?: number;
}

/**
 * Formats a preview for people to read: a summary line, then each object that differs with its changed fields and its
 * field manager conflicts.
 */
export function formatPreviews(
  previews: readonly Preview[],
  { lines: maxLines = 100 }: FormatOptions = {},
): string {
  // Data loss, notes and delete hooks come first, so that the line limit never hides them.
  const ordered = previews.toSorted(
    (left, right) => Number(isDeleteHook(right)) - Number(isDeleteHook(left)),
  );
  const lines = [
    counts(previews),
    ...previews.flatMap(describeData),
    ...previews.flatMap(describeNote),
    ...ordered.flatMap(describe),
  ];
  if (lines.length <= maxLines) return lines.join("\n");
  return [...lines.slice(0, maxLines), `… and ${lines.length - maxLines} more lines`].join("\n");
}

function isDeleteHook({ hook }: Preview): boolean {
  return hook?.endsWith("-delete") ?? false;
}

function counts(previews: readonly Preview[]): string {
  const parts = Object.entries(countLabels).flatMap(([action, word]) => {
    const count = previews.filter((preview) => preview.action === action).length;
    return count === 0 ? [] : [`${count} ${word}`];
  });
  return parts.length === 0 ? "no objects" : parts.join(", ");
}

function describeData({ action, losses = [] }: Preview): readonly string[] {
  return (action === "kept" ? describeKept : describeDeleted)(losses).map((line) => `! ${line}`);
}

function describeNote({ object, note }: Preview): readonly string[] {
  return note === undefined ? [] : [`! ${object}: ${note}`];
}

function whyUnverified(rejectedBy: string | undefined): string {
  return rejectedBy === undefined
    ? "its CRD or namespace does not exist yet"
    : `${rejectedBy} rejects it, and is deleted first`;
}

function describe({
  object,
  action,
  changes,
  conflicts,
  isVerified,
  hook,
  runsAgain,
  rejectedBy,
}: Preview): readonly string[] {
  if (hook !== undefined) return [`+ ${object} (runs as a ${hook} hook)`];
  if (runsAgain === true) return [`+ ${object} (runs again, because it has failed or changed)`];
  const sign = signs[action];
  const refused = conflicts.map(({ field, owner }) => `    ! ${field} is owned by field manager ${owner}`);
  if (sign === undefined) return refused.length === 0 ? [] : [`! ${object}`, ...refused];
  const fields = action === "changed" || action === "drifted" ? formatChanges(changes).split("\n") : [];
  const caveat = isVerified ? "" : ` (not validated by a dry run: ${whyUnverified(rejectedBy)})`;
  return [`${sign} ${object}${caveat}`, ...fields.map((field) => `    ${field}`), ...refused];
}
