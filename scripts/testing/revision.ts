import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { promisify } from "node:util";

/** The committed record of passes. */
export const passesFile = "test/long/passes.json";

/** The committed record of failures. */
export const failuresFile = "test/long/failures.jsonl";

/** A change to these files is no change to what was tested. */
export const recordFiles: readonly string[] = [passesFile, failuresFile];

/** The checkout's commit, such as `4b637150ab`. */
export function currentCommit(cwd = "."): Promise<string> {
  return git(cwd, "rev-parse", "--short=10", "HEAD");
}

/** The checkout's commit. Uncommitted changes add their digest, as in `4b637150ab+1a2b3c`. */
export async function currentRevision(cwd = "."): Promise<string> {
  const commit = await currentCommit(cwd);
  const tested = ["--", ...recordFiles.map((file) => `:!${file}`)];
  const untracked = await git(cwd, "ls-files", "-z", "--others", "--exclude-standard", ...tested);
  const added = untracked.split("\0").slice(0, -1);
  const contents = added.length > 0 ? await git(cwd, "hash-object", "--", ...added) : "";
  const changes = (await git(cwd, "diff", "--binary", "HEAD", ...tested)) + contents;
  if (changes === "") return commit;
  return `${commit}+${createHash("sha256").update(changes).digest("hex").slice(0, 6)}`;
}

/** Whether a revision has no uncommitted changes. */
export function isCommit(revision: string): boolean {
  return !revision.includes("+");
}

/** The revision of a run that began at `before`. If the checkout has changed since, it matches no checkout. */
export async function revisionOfRun(before: string, cwd = "."): Promise<string> {
  return (await currentRevision(cwd)) === before ? before : `${before}+edited`;
}

/** The commits from `first` to HEAD, named as by `currentRevision`. */
export async function revisionsSince(first: string, cwd = "."): Promise<readonly string[]> {
  const start = await git(cwd, "rev-parse", "--verify", "--end-of-options", `${first}^{commit}`);
  const later = await git(cwd, "rev-list", "--ancestry-path", `${start}..HEAD`);
  return [start, ...later.split("\n").filter(Boolean)].map((commit) => commit.slice(0, 10));
}

/** The output of a git command. */
export async function git(cwd: string, ...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)("git", args, { cwd, maxBuffer: Infinity })).stdout.trim();
}
