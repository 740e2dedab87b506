// A record cannot name the commit that contains it. So the gate's passes carry a digest of the files that they depend on, and
// count for every commit with the same digest.
import { createHash } from "node:crypto";
import { isInGate } from "./gate.ts";
import { git, recordFiles } from "./revision.ts";

/** The gate follows the tutorials, and the package contains the other two pages. */
const testedPages = /^docs\/(getting-started\/|errors\.md$|findings\.md$)/;

const manifests = ["package.json", "package-lock.json", "cli/create/package.json"];

interface Manifest {
  version?: string;
  readonly packages?: { readonly ""?: Manifest };
  readonly dependencies?: { keelson?: string };
}

/** The digest of a test file's inputs. Undefined if its passes count for only one commit. */
export async function inputsOf(file: string): Promise<string | undefined> {
  return isInGate(file) ? await gateInputs() : undefined;
}

/** The digest of everything that can affect the gate. Undefined if any of it has uncommitted changes. */
export async function gateInputs(cwd = "."): Promise<string | undefined> {
  const list = async (command: string, ...args: readonly string[]): Promise<readonly string[]> =>
    (await git(cwd, command, "-z", ...args)).split("\0").filter(Boolean);
  const changed = await list("diff", "--name-only", "--no-renames", "HEAD");
  const added = await list("ls-files", "--others", "--exclude-standard");
  if ([...changed, ...added].some(isInput)) return undefined;
  const hash = createHash("sha256");
  for (const entry of await list("ls-tree", "-r", "HEAD")) {
    const path = entry.slice(entry.indexOf("\t") + 1);
    if (!isInput(path)) continue;
    hash.update(manifests.includes(path) ? withoutVersion(await git(cwd, "show", `HEAD:${path}`)) : entry);
  }
  return hash.digest("hex").slice(0, 16);
}

function isInput(path: string): boolean {
  if (/^test\/.*\.test\.ts$/.test(path)) return isInGate(path);
  if (/^(docs\/.*|[^/]*)\.md$/.test(path)) return testedPages.test(path);
  return !recordFiles.includes(path);
}

function withoutVersion(text: string): string {
  const manifest = JSON.parse(text) as Manifest;
  delete manifest.version;
  delete manifest.packages?.[""]?.version;
  delete manifest.dependencies?.keelson;
  return JSON.stringify(manifest);
}
