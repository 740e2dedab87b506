import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";

/** When a process started, in the words of its system; undefined when there is none of that pid (a zombie counts as none). */
export async function startTime(pid: number): Promise<string | undefined> {
  if (process.platform !== "linux") return startTimeFromPs(pid);
  try {
    const stat = await readFile(`/proc/${pid}/stat`, "utf8");
    // The command's name, in parentheses, may hold spaces and parentheses itself.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return fields[0] === "Z" || fields[0] === "X" ? undefined : fields[19];
  } catch {
    return undefined;
  }
}

/** Tells this boot of the machine from earlier ones; empty where the system has no such word. */
export async function bootId(): Promise<string> {
  try {
    return (await readFile("/proc/sys/kernel/random/boot_id", "utf8")).trim();
  } catch {
    return "";
  }
}

async function startTimeFromPs(pid: number): Promise<string | undefined> {
  try {
    // ps prints local time in the user's language, and other processes compare this text with theirs.
    const env = { ...process.env, TZ: "UTC", LC_ALL: "C" };
    const { stdout } = await promisify(execFile)("ps", ["-o", "lstart=", "-p", String(pid)], { env });
    return stdout.trim() || undefined;
  } catch {
    return undefined;
  }
}
