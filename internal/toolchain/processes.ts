import { execFile } from "node:child_process";
import { readFile, readlink } from "node:fs/promises";
import { promisify } from "node:util";

/** A process's start time in the operating system's format. Undefined if the pid does not exist or is a zombie. */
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

/** Identifies the current boot of this machine. Empty on systems without a boot ID. */
export async function bootId(): Promise<string> {
  try {
    return (await readFile("/proc/sys/kernel/random/boot_id", "utf8")).trim();
  } catch {
    return "";
  }
}

/** The same for two processes only if they see the same process IDs, whatever the host name is. Empty if unknown. */
export async function processTable(): Promise<string> {
  try {
    if (process.platform === "darwin")
      return (await promisify(execFile)("/usr/sbin/sysctl", ["-n", "kern.bootsessionuuid"])).stdout.trim();
    const boot = await bootId();
    return boot && `${boot} ${await readlink("/proc/self/ns/pid")}`;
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
