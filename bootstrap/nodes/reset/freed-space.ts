import type { HostFacts } from "../../../clusters/facts.ts";
import { shellFile } from "../../../internal/shell/shell-file.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { diskOf, fileSystemOf } from "../../core/host/disks.ts";
import { pathVariables } from "../../core/host/paths.ts";

const freedSpace = shellFile(import.meta.url, "./freed-space.sh");

/** Adds the space that a reset would free to a host's disks. It is slow, because it visits every file of every image. */
export async function withFreedSpace(
  runner: Runner,
  facts: HostFacts,
  signal: AbortSignal,
): Promise<HostFacts> {
  // du exits with 1 for a missing file, which frees nothing.
  const { stdout } = await runner.run(freedSpace.script(pathVariables), { signal, okCodes: [0, 1] });
  const sizes = Map.groupBy(stdout.matchAll(/^(\d+)\t(.+)$/gmu), ([, , path = ""]) => {
    const disk = diskOf(facts, path);
    return disk && fileSystemOf(disk);
  });
  const disks = facts.disks.map((disk) => {
    const freedKiB = (sizes.get(fileSystemOf(disk)) ?? []).reduce((sum, [, size]) => sum + Number(size), 0);
    return { ...disk, freeMiB: disk.freeMiB + Math.floor(freedKiB / 1024) };
  });
  return { ...facts, disks };
}
