import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, type Stats, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative } from "node:path";
import { gunzipSync } from "node:zlib";
import type { ChartSource } from "./chart-source.ts";
import { withTemporaryFolder } from "./run-helm.ts";

/** Whether a chart or one of its subcharts may contain one of these words. It saves renders for those that do not. */
export function mayMention(source: ChartSource, words: readonly string[]): boolean {
  return mayHave(source, words.join(), (content) => words.some((word) => content.includes(word)));
}

/** Whether a chart is known to contain this text. */
export function surelyMentions(source: ChartSource, text: string): boolean {
  return search(source, (content) => content.includes(text), false);
}

/** Whether a chart or one of its subcharts may have a `crds/` folder. An archive has its files' paths in its content. */
export function mayHaveCrdsFolder(source: ChartSource): boolean {
  return mayHave(source, "a crds folder", (content, path) =>
    path === undefined ? content.includes("/crds/") : basename(dirname(path)) === "crds",
  );
}

/** Whether a template of a chart may depend on the time at which it is rendered, or on the time zone. */
export function mayReadClock(source: ChartSource): boolean {
  return mayHave(source, "the clock", (content) => readsClock(content.toString("latin1")));
}

/** Whether a text may have an action that calls one of Sprig's functions that read the clock or the time zone. */
export function readsClock(text: string): boolean {
  return [...text.matchAll(clockFunction)].some(({ index }) => {
    const nearest = text.lastIndexOf("{{", index);
    // The nearest braces may stand in a string of an action that has begun before them.
    const near = text.slice(Math.max(0, index - 1000), index);
    const earlier = [...near.matchAll(/\{\{/gu)].map((start) => near.slice(start.index));
    return nearest !== -1 && [text.slice(nearest, index), ...earlier].some(isOpenAction);
  });
}

/** A digest of all that helm can read of a chart; undefined if that is unknown. */
export function contentDigest({ id }: ChartSource): string | undefined {
  if (!isAbsolute(id)) return id;
  const hash = createHash("sha256");
  try {
    for (const { path, content } of filesAt(id, !ignoresGit(id))) {
      if (content === undefined) return undefined;
      hash.update(`${relative(id, path)}\0${content.length}\0`).update(content);
    }
  } catch {
    // Helm may ignore the file that cannot be read.
    return undefined;
  }
  return hash.digest("hex");
}

/**
 * Differs once a file of a chart has changed, and is much cheaper than the digest. Undefined for a chart that has changed
 * since this process began, because file times are too coarse to show a second change right after the first.
 */
export function fileTimes({ id }: ChartSource): string | undefined {
  if (!isAbsolute(id)) return id;
  try {
    const all = [...entriesAt(id, !ignoresGit(id))].map(({ stats }) => stats);
    return all.some(isNew) ? undefined : all.map(({ ino, ctimeMs }) => `${ino} ${ctimeMs}`).join();
  } catch {
    // Helm may ignore the file that cannot be read.
    return undefined;
  }
}

/** Whether a local chart has changed since this process began. A program that writes a chart may soon reuse its folder. */
export function isNewlyWritten({ id }: ChartSource): boolean {
  try {
    return isAbsolute(id) && [...entriesAt(id)].some(({ stats }) => isNew(stats));
  } catch {
    // Helm may ignore the file that cannot be read.
    return true;
  }
}

function isNew({ ctimeMs }: Stats): boolean {
  return ctimeMs >= performance.timeOrigin;
}

/** False if the action has ended, or if the text ends in a comment or a raw string, as in a dashboard. */
function isOpenAction(text: string): boolean {
  return !/\}\}|`|^\{\{-? *\/\*/u.test(text.replaceAll(/"(?:[^"\\\n]|\\.)*"|`[^`]*`/gu, ""));
}

/** Helm has no such rule of its own, so `.Files` can read the commit of a chart at the top of a repository. */
function ignoresGit(chart: string): boolean {
  const path = join(chart, ".helmignore");
  return existsSync(path) && /^\.git\/?\s*$/mu.test(readFileSync(path, "utf8"));
}

/** An unpacked archive has no `path`. */
type Test = (content: Buffer, path?: string) => boolean;

function mayHave(source: ChartSource, name: string, test: Test): boolean {
  const known = searches.get(source) ?? new Map<string, boolean>();
  const isFound = known.get(name) ?? search(source, test, true);
  searches.set(source, known.set(name, isFound));
  return isFound;
}

function search(source: ChartSource, test: Test, ifUnsure: boolean): boolean {
  const isIn = ({ content, path }: ChartFile): boolean => {
    if (content === undefined) return ifUnsure;
    if (!content.subarray(0, gzipStart.length).equals(gzipStart)) return test(content, path);
    const unpacked = gunzipSync(content, { maxOutputLength: maxUnpackedBytes });
    // An archive inside an archive is not searched.
    return (ifUnsure && unpacked.includes(gzipStart)) || test(unpacked);
  };
  try {
    return withTemporaryFolder((folder) => {
      for (const file of filesAt(source.pathIn(folder))) if (isIn(file)) return true;
      return false;
    });
  } catch {
    // Helm may ignore the file that cannot be read.
    return ifUnsure;
  }
}

interface ChartFile {
  readonly path: string;
  /** Undefined if it is too large, or no regular file. */
  readonly content: Buffer | undefined;
}

function* filesAt(top: string, withGit = false): Generator<ChartFile> {
  for (const { path, stats } of entriesAt(top, withGit)) {
    if (stats.isDirectory()) continue;
    const isReadable = stats.isFile() && stats.size <= maxUnpackedBytes;
    yield { path, content: isReadable ? readFileSync(path) : undefined };
  }
}

/** A file, or a folder with everything in it. */
function* entriesAt(path: string, withGit = false): Generator<{ path: string; stats: Stats }> {
  const stats = statSync(path);
  yield { path, stats };
  for (const name of stats.isDirectory() ? readdirSync(path).sort() : [])
    if (withGit || name !== ".git") yield* entriesAt(join(path, name), withGit);
}

/** Those that format a date take the current one for an argument that is no time. `now.Unix` is a call too. */
const clockFunction =
  /(?<=[\s({|=]|\\[nt])(?:now|ago|date|dateInZone|date_in_zone|htmlDate|htmlDateInZone|durationRound|toDate|mustToDate)(?=[\s)}|]|\.[A-Z]|\\[nrt])/gu;
const searches = new WeakMap<ChartSource, Map<string, boolean>>();
const gzipStart = Buffer.from([0x1f, 0x8b, 0x08]);
const maxUnpackedBytes = 100 * 2 ** 20;
