import { readFile, stat } from "node:fs/promises";
import { namesIn } from "../records.ts";

/** The `Layout.state` folders from which this user runs a machine of that name. Its supervisor's arguments show them. */
export async function foldersRunning(name: string): Promise<readonly string[]> {
  const folders = new Set<string>();
  for (const pid of (await namesIn("/proc")).filter((entry) => /^\d+$/.test(entry))) {
    const [shell, script = ""] = await ownArguments(pid);
    const [, folder, machine] =
      /^(\/.*)\/fleets\/[^/]+\/machines\/([^/]+)\/supervise\.sh$/.exec(script) ?? [];
    if (shell === "sh" && machine === name && folder !== undefined) folders.add(folder);
  }
  return [...folders];
}

/** None for a process that has ended, or for another user's, who could name any folder. */
async function ownArguments(pid: string): Promise<readonly string[]> {
  try {
    if ((await stat(`/proc/${pid}`)).uid !== process.geteuid?.()) return [];
    return (await readFile(`/proc/${pid}/cmdline`, "utf8")).split("\0");
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return [];
    throw error;
  }
}
