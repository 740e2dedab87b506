import { describeDeleted, describeKept } from "../deletion/describe-losses.ts";
import { type FieldChange, masked, maskValues, unknownValue } from "../diff.ts";
import { formatFields } from "./format-fields.ts";
import type { Preview } from "./preview.ts";
import { printable } from "../../internal/printable.ts";

const signs: Readonly<Partial<Record<Preview["action"], string>>> = {
  created: "+",
  changed: "~",
  drifted: "!",
  pruned: "-",
  kept: "=",
};

const countLabels: Readonly<Partial<Record<Preview["action"] | "moved", string>>> = {
  created: "to create",
  changed: "to change",
  drifted: "drifted (not corrected)",
  pruned: "to delete",
  moved: "to hand over",
  kept: "to keep in the cluster unmanaged",
  unchanged: "unchanged",
};

/** A shorter secret, such as `postgres`, is masked only where it is a field's whole value. */
export const shortestDistinctSecret = 12;

export interface FormatOptions {
  /** The secret values that objects other than Secrets may hold. @default - not known, so new objects are only named */
  readonly secrets?: readonly string[];
  /** Limits the lines of fields, and names the command that shows the rest. Effects and objects are never cut. @default - none */
  readonly limit?: { readonly lines: number; readonly command: string } | undefined;
}

/**
 * Formats a preview for people to read: a summary line, the effects, then each object that differs with its fields and its
 * field manager conflicts.
 */
export function formatPreviews(all: readonly Preview[], { secrets, limit }: FormatOptions = {}): string {
  const previews = all.map((preview) => withShownChanges(preview, secrets));
  const fields = new Map<Preview, readonly string[]>();
  let { lines: left = Infinity } = limit ?? {};
  // What changes in a running app comes before the content of new objects.
  for (const preview of previews.toSorted((one, other) => Number(isNew(one)) - Number(isNew(other)))) {
    if (preview.changes.length > left) continue;
    const lines = formatFields(preview.changes);
    if (lines.length > left) continue;
    fields.set(preview, lines);
    left -= lines.length;
  }
  const omitted = previews.length - fields.size;
  const lines = [
    summaryOf(previews),
    ...[deletion, overwrite, restart, run, exposure].flatMap((effect) => previews.flatMap(effect)),
    ...previews.flatMap(describeData),
    ...previews.flatMap(describeNote),
    ...previews.flatMap((preview) => describe(preview, fields.get(preview) ?? [])),
    ...(omitted > 0
      ? [`To see the fields of ${omitted} more of these objects, run \`${limit?.command ?? ""}\``]
      : []),
  ];
  return printable(lines.map(withVisibleCharacters).join("\n"));
}

/** The first line of a preview. */
export function summaryOf(previews: readonly Preview[]): string {
  const parts = Object.entries(countLabels).flatMap(([action, word]) => {
    const count = previews.filter(
      (each) => (each.movesTo === undefined ? each.action : "moved") === action,
    ).length;
    return count === 0 ? [] : [`${count} ${word}`];
  });
  return parts.length === 0 ? "no objects" : parts.join(", ");
}

/** A change must not start a line of its own, or hide in characters that a terminal does not show. */
function withVisibleCharacters(line: string): string {
  return line.replaceAll(
    /[^\t\P{Cc}]|[\p{Cf}\p{Zl}\p{Zp}]/gu,
    (character) => `\\u{${character.codePointAt(0)?.toString(16) ?? ""}}`,
  );
}

function isNew({ action, replaces }: Preview): boolean {
  return action === "created" && replaces === undefined;
}

/** The preview with the values masked that are, or contain, one of the secrets. */
export function withShownChanges(preview: Preview, secrets: FormatOptions["secrets"]): Preview {
  if (preview.action === "pruned" || (secrets === undefined && preview.action === "created"))
    return { ...preview, changes: [] };
  const distinct = (secrets ?? []).filter(({ length }) => length >= shortestDistinctSecret);
  const maskIn = (text: string): string =>
    distinct.reduce((rest, each) => rest.replaceAll(each, masked), text);
  const isHidden = (value: unknown): boolean =>
    typeof value === "string" && (secrets?.includes(value) === true || maskIn(value) !== value);
  return {
    ...preview,
    changes: preview.changes.map((change) => ({
      ...maskValues(change, isHidden),
      path: maskIn(change.path),
    })),
    exposes: preview.exposes?.map(maskIn) ?? [],
  };
}

function deletion({ object, action }: Preview): readonly string[] {
  return action === "pruned" ? [`Deletes ${object}`] : [];
}

function overwrite({ object, overwrites = [] }: Preview): readonly string[] {
  return overwrites.map(
    (volume) => `Replaces the files of volume "${volume}" of ${object} with a backup, once for each label`,
  );
}

function restart({ object, restarts, changes }: Preview): readonly string[] {
  const causes = changes.filter(({ path }) => path.startsWith("spec.template."));
  if (restarts !== true) return [];
  if (causes.length === 0) {
    const resumes = changes.some(({ path }) => /^spec\.(?:paused|updateStrategy)/u.test(path));
    return resumes ? [`Restarts the outdated pods of ${object}: its rollout resumes`] : [];
  }
  const verb = causes.every(({ after }) => after === unknownValue) ? "May restart" : "Restarts";
  return [`${verb} the pods of ${object}: ${[...new Set(causes.map(causeOf))].join(", ")}`];
}

/** The part of a pod template that a change belongs to, such as `image`, `env LOG_LEVEL` or `ConfigMap settings`. */
function causeOf({ path, after }: FieldChange): string {
  const [, source] = /\.(configMap|secret)(?:Ref|KeyRef)?\.(?:name|secretName)$/u.exec(path) ?? [];
  if (source !== undefined && typeof after === "string")
    return `${source === "secret" ? "Secret" : "ConfigMap"} ${after}`;
  const [, part = path, item] =
    /^spec\.template\.\w+\.(?:\w*[cC]ontainers\[.*?\]\.)?(\w+)(?:\[(?:name=|")(.*?)"?\])?/u.exec(path) ?? [];
  return item === undefined ? part : `${part} ${item}`;
}

function run({ object, runs, runsAgain, hook }: Preview): readonly string[] {
  const isStarted = runs === true || runsAgain === true || (hook !== undefined && object.startsWith("Pod "));
  return isStarted ? [`Runs ${object}`] : [];
}

function exposure({ object, exposes = [] }: Preview): readonly string[] {
  return exposes.length === 0 ? [] : [`Exposes ${object}: ${exposes.join(", ")}`];
}

function describeData({ action, losses = [] }: Preview): readonly string[] {
  return (action === "kept" ? describeKept : describeDeleted)(losses).map((line) => `! ${line}`);
}

function describeNote({ object, note }: Preview): readonly string[] {
  return note === undefined ? [] : [`! ${object}: ${note}`];
}

function whyUnverified({ rejectedBy, awaitsCrd }: Preview): string {
  if (awaitsCrd === true) return "its CRD changes first";
  return rejectedBy === undefined
    ? "its CRD or namespace does not exist yet"
    : `${rejectedBy} rejects it, and is deleted first`;
}

function describe(preview: Preview, fields: readonly string[]): readonly string[] {
  const { object, action, conflicts } = preview;
  const sign = signs[action];
  const refused = conflicts.map(({ field, owner }) => `    ! ${field} is owned by field manager ${owner}`);
  if (sign === undefined) return refused.length === 0 ? [] : [`! ${object}`, ...refused];
  const remark = remarkOn(preview);
  const heading = `${sign} ${object}${remark === undefined ? "" : ` (${remark})`}`;
  return [heading, ...fields.map((field) => `    ${field}`), ...refused];
}

function remarkOn(preview: Preview): string | undefined {
  const { hook, runsAgain, isVerified, replaces, movesTo, comesFrom } = preview;
  if (movesTo !== undefined) return `moves to workload "${movesTo}"`;
  if (comesFrom !== undefined) return `moves here from workload "${comesFrom}"`;
  if (hook !== undefined) return `runs as a ${hook} hook`;
  if (runsAgain === true) return "runs again, because it has failed or changed";
  if (!isVerified) return `not validated by a dry run: ${whyUnverified(preview)}`;
  return replaces && `replaces ${replaces}`;
}
