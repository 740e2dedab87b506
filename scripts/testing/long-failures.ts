// The record of failures shows which files find faults in the product, and which only cost time.
import { createHash } from "node:crypto";
import { appendFile, mkdir } from "node:fs/promises";
import { homedir, tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import * as z from "zod/mini";
import { KeelsonError } from "../../internal/errors.ts";
import { readOptional, writeAtomically } from "../../internal/machines/records.ts";
import { UsageError } from "./long-plan.ts";
import { failuresFile } from "./revision.ts";

/** Where a checkout keeps its own failures. Lines are only added, because several shards may run in it. */
export const ownFailuresFile = ".keelson/long-failures.jsonl";

const causes = ["product", "test", "load"] as const;

/** It has no error message and no output, because those can hold secrets. */
const failureSchema = z.object({
  id: z.string(),
  file: z.string(),
  /** The full title of the test or hook. */
  test: z.string(),
  /** As `currentRevision` gives it. */
  revision: z.string(),
  /** When the file ended, in ISO 8601. */
  date: z.string(),
  /** As `currentLoad` gives it. */
  load: z.number(),
  /** A developer decides this, because a high load does not rule out a fault. */
  cause: z.optional(z.enum(causes)),
  note: z.optional(z.string()),
  /** When the cause was set, in ISO 8601. */
  classified: z.optional(z.string()),
});

export type RecordedFailure = z.infer<typeof failureSchema>;

/** Adds a failure whose cause is not known yet. */
export async function recordFailure(
  failure: Pick<RecordedFailure, "file" | "test" | "revision" | "date" | "load">,
  root = ".",
): Promise<void> {
  const id = createHash("sha256").update(JSON.stringify(failure)).digest("hex").slice(0, 8);
  await append([{ id, ...failure, test: withoutLocalPaths(failure.test, root) }], root);
}

/** A checkout's own failures and those of its repository, oldest first, each with the cause that was set last. */
export async function knownFailures(root = "."): Promise<readonly RecordedFailure[]> {
  const all = [...(await read(join(root, failuresFile))), ...(await read(join(root, ownFailuresFile)))];
  const inOrder = all.toSorted((a, b) => (a.classified ?? "").localeCompare(b.classified ?? ""));
  const byId = new Map(inOrder.map((failure) => [failure.id, failure]));
  return [...byId.values()].sort((a, b) => a.date.localeCompare(b.date) || a.id.localeCompare(b.id));
}

/** Sets or corrects the cause of the failures with these IDs. */
export async function classifyFailures(
  ids: readonly string[],
  given: Readonly<{ cause?: string; note?: string }>,
  root = ".",
): Promise<void> {
  const cause = causes.find((each) => each === given.cause);
  if (cause === undefined)
    throw new UsageError(`--cause takes product, test or load, not "${given.cause ?? ""}"`);
  const note = withoutLocalPaths(given.note?.trim() ?? "", root);
  if (note === "") throw new UsageError("--cause needs a --note that says what went wrong");
  if (ids.length === 0) throw new UsageError("--cause needs the ID of a failure, which --report shows");
  const known = await knownFailures(root);
  const classified = ids.map((id) => {
    const failure = known.find((each) => each.id === id);
    if (failure === undefined) throw new UsageError(`No failure has the ID "${id}". --report shows the IDs`);
    return { ...failure, cause, note, classified: new Date().toISOString() };
  });
  await append(classified, root);
}

/** Writes all known failures to the committed file, also those without a cause. */
export async function saveFailures(root = "."): Promise<void> {
  await writeAtomically(join(root, failuresFile), linesOf(await knownFailures(root)), 0o644);
}

/** One line per file that has failed for a known cause, with the number of failures for each cause. */
export function formatCauses(failures: readonly RecordedFailure[]): string {
  const classified = failures.filter(({ cause }) => cause !== undefined);
  const lines = [...Map.groupBy(classified, ({ file }) => file)].map(([file, own]) => {
    const counts = causes.map((cause) => `${cause} ${own.filter((each) => each.cause === cause).length}`);
    return `  ${file}: ${counts.join(", ")}\n`;
  });
  return lines.length === 0 ? "" : `Failures by cause:\n${lines.sort().join("")}\n`;
}

/** The failures without a cause, and the command that sets one. */
export function formatUnclassified(failures: readonly RecordedFailure[]): string {
  const lines = failures
    .filter(({ cause }) => cause === undefined)
    .map(
      ({ id, file, test, revision, date, load }) =>
        `  ${id}  ${file} at ${revision} on ${date.slice(0, 10)}, with load ${load}: ${test}\n`,
    );
  const command = 'npm run test:long -- --cause product|test|load --note "What went wrong" ID…';
  return lines.length === 0 ? "" : `Failures without a cause:\n${lines.join("")}To set one: ${command}\n\n`;
}

async function append(failures: readonly RecordedFailure[], root: string): Promise<void> {
  const path = join(root, ownFailuresFile);
  await mkdir(dirname(path), { recursive: true });
  await appendFile(path, linesOf(failures));
}

function linesOf(failures: readonly RecordedFailure[]): string {
  return failures.map((failure) => `${JSON.stringify(failure)}\n`).join("");
}

async function read(path: string): Promise<readonly RecordedFailure[]> {
  const lines = ((await readOptional(path)) ?? "").split("\n");
  return lines.flatMap((line, index) => {
    try {
      return line === "" ? [] : [failureSchema.parse(JSON.parse(line))];
    } catch (cause) {
      throw new KeelsonError(
        "KEELSON_INVALID_INPUT",
        `Cannot read the failures in "${path}": line ${index + 1} is damaged`,
        { fix: "Correct or delete that line", cause },
      );
    }
  });
}

/** A title may be computed from a path. The checkout comes first, because it is often inside another of these. */
function withoutLocalPaths(text: string, root: string): string {
  return text
    .replaceAll(`${resolve(root)}/`, "")
    .replaceAll(`${tmpdir()}/`, "$TMPDIR/")
    .replaceAll(`${homedir()}/`, "~/");
}
