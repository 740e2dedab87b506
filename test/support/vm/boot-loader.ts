import { rm } from "node:fs/promises";
import { join } from "node:path";
import { runLocal } from "../../../internal/machines/command.ts";

/**
 * Does a boot loader's work, since the image has none: copies the kernel that `/vmlinuz` links to out of a stopped VM's
 * disk. Debian's kernel packages maintain that link. Returns the path of the copy.
 */
export async function loadKernel(folder: string): Promise<string> {
  const [raw, kernel] = [join(folder, "disk.raw"), join(folder, "kernel")];
  await runLocal("qemu-img", ["convert", "-O", "raw", join(folder, "disk"), raw]);
  try {
    const link = await runLocal("debugfs", ["-R", "stat /vmlinuz", raw]);
    const target = /Fast link dest: "(.+)"/.exec(link)?.[1];
    if (target === undefined) throw new Error(`The VM's /vmlinuz is not a link: ${link}`);
    await rm(kernel, { force: true });
    await runLocal("debugfs", ["-R", `dump ${target} ${kernel}`, raw]);
    return kernel;
  } finally {
    await rm(raw);
  }
}
