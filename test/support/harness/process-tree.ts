import { readdirSync, readFileSync } from "node:fs";

/**
 * Kills a process and all of its descendants with SIGKILL. A descendant whose command line contains one of the `spared`
 * texts is meant to outlive the process, and survives with its own descendants.
 *
 * @returns the number of killed processes
 */
export function killTree(pid: number, spared: readonly string[] = []): number {
  // Stop the processes first, so that none can fork while the tree is being listed.
  const stopped = new Set<number>();
  for (
    let found = processTree(pid, spared);
    found.some((each) => !stopped.has(each));
    found = processTree(pid, spared)
  ) {
    for (const each of found) signal(each, "SIGSTOP");
    for (const each of found) stopped.add(each);
  }
  for (const each of stopped) signal(each, "SIGKILL");
  return stopped.size;
}

/** A process and its descendants. */
export function processTree(pid: number, spared: readonly string[] = []): number[] {
  const children = Map.groupBy(processes(), ({ parent }) => parent);
  const below = (at: number): number[] =>
    (children.get(at) ?? [])
      .filter((child) => !spared.some((text) => child.command.includes(text)))
      .flatMap((child) => [child.pid, ...below(child.pid)]);
  return [pid, ...below(pid)];
}

function processes(): { pid: number; parent: number; command: string }[] {
  return readdirSync("/proc").flatMap((name) => {
    if (!/^\d+$/.test(name)) return [];
    try {
      const stat = readFileSync(`/proc/${name}/stat`, "utf8");
      const [, parent = ""] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
      const command = readFileSync(`/proc/${name}/cmdline`, "utf8").replaceAll("\0", " ");
      return [{ pid: Number(name), parent: Number(parent), command }];
    } catch {
      return [];
    }
  });
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
