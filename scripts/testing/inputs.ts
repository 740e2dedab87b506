// A record cannot name the commit that contains it. So some passes carry a digest of the files that they depend on, and
// count for every commit with the same digest.
import { createHash } from "node:crypto";
import { isInGate } from "./gate.ts";
import { git, recordFiles } from "./revision.ts";

/** This test checks the model against old code. */
const modelTest = "test/long/pulumi/model-finds-faults.test.ts";

/** The gate follows the tutorials and the troubleshooting guide, and the package contains the other two pages. */
const testedPages = /^docs\/(getting-started\/|guides\/troubleshooting\.md$|errors\.md$|findings\.md$)/;

const manifests = ["package.json", "package-lock.json", "cli/create/package.json"];

interface Manifest {
  version?: string;
  readonly packages?: { readonly ""?: Manifest };
  readonly dependencies?: { keelson?: string };
}

/** The digest of a test file's inputs. Undefined if its passes count for only one commit. */
export async function inputsOf(file: string): Promise<string | undefined> {
  if (isInGate(file)) return await gateInputs();
  return file === modelTest ? await modelInputs() : undefined;
}

/** The digest of everything that can affect the gate. Undefined if any of it has uncommitted changes. */
export function gateInputs(cwd = "."): Promise<string | undefined> {
  return digestOf(cwd, (path) => {
    if (/^test\/.*\.test\.ts$/.test(path)) return isInGate(path);
    if (/^(docs\/.*|[^/]*)\.md$/.test(path)) return testedPages.test(path);
    return !recordFiles.includes(path);
  });
}

/** The digest of the model and its test. Undefined if they have uncommitted changes. */
export function modelInputs(): Promise<string | undefined> {
  return digestOf(".", (path) => path === modelTest || path.startsWith("test/support/model/"));
}

async function digestOf(cwd: string, isInput: (path: string) => boolean): Promise<string | undefined> {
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

function withoutVersion(text: string): string {
  const manifest = JSON.parse(text) as Manifest;
  delete manifest.version;
  delete manifest.packages?.[""]?.version;
  delete manifest.dependencies?.keelson;
  return JSON.stringify(manifest);
}
