// The program's side of provider/core/shared-facts.ts.
import { createHash } from "node:crypto";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryFolder } from "../../../pulumi-cli/temporary-folder.ts";

let folder: Promise<string> | undefined;

/**
 * Returns the path of a private file with these facts, which exists until this process ends. If the process is killed, the
 * next run removes it. Equal facts get one file.
 */
export async function writeSharedFacts(facts: object): Promise<string> {
  folder = (folder ?? newFolder()).then((path) => (existsSync(path) ? path : newFolder()));
  const text = JSON.stringify(facts);
  const path = join(await folder, createHash("sha256").update(text).digest("hex"));
  if (!existsSync(path)) writeFileSync(path, text, { mode: 0o600 });
  return path;
}

async function newFolder(): Promise<string> {
  const { path } = await temporaryFolder();
  process.once("exit", () => {
    rmSync(path, { recursive: true, force: true });
  });
  return path;
}
