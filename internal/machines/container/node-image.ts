import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { withLock } from "../../toolchain/lock.ts";
import { debianRelease } from "../debian-sources.ts";
import type { MachineOptions } from "../driver.ts";
import { basePackages, maskedUnits, mirroredPackages, sshdConfig } from "../guest-system.ts";
import { namesIn } from "../records.ts";
import { type Engine, runEngine } from "./engine.ts";

const context = fileURLToPath(new URL("image", import.meta.url));

/** What the mirror container runs. */
export const serverPackages = ["busybox", "dnsmasq-base"] as const;

/** In a privileged container, these would take over the computer's terminals and reset its binary formats. */
const hostUnits = ["getty.target", "systemd-binfmt.service", "proc-sys-fs-binfmt_misc.automount"];

/** Builds the image of machines and their helper containers unless the engine has it, and returns its name. */
export async function ensureNodeImage(
  engine: Engine,
  cache: string,
  options: MachineOptions,
): Promise<string> {
  const { signal, onProgress } = options;
  const buildArgs = Object.entries({
    BASE: process.env["KEELSON_MACHINE_BASE_IMAGE"] || `docker.io/library/debian:${debianRelease()}-slim`,
    PACKAGES: [...basePackages, ...serverPackages].join(" "),
    MIRRORED: mirroredPackages.join(" "),
    MASKED: [...maskedUnits, ...hostUnits].join(" "),
    SSHD_CONFIG: sshdConfig.replaceAll("\n", ";"),
  }).map(([name, value]) => `--build-arg=${name}=${value}`);
  const hash = createHash("sha256").update(buildArgs.join());
  for (const file of await namesIn(context)) hash.update(await readFile(join(context, file)));
  const image = `localhost/keelson-machine:${hash.digest("hex").slice(0, 12)}`;
  const purpose = "build the image of local machines";
  const exists = async (): Promise<boolean> =>
    (await runEngine(engine, purpose, ["images", "--quiet", image], { signal })).trim() !== "";
  if (await exists()) return image;
  const build = async (): Promise<void> => {
    if (await exists()) return;
    onProgress?.(`Building the image of local machines with ${engine} (first run only, about a minute)`);
    const args = [
      "build",
      `--file=${join(context, "Containerfile")}`,
      `--tag=${image}`,
      ...buildArgs,
      context,
    ];
    const fix =
      "Check that the engine reaches Docker Hub and Debian's mirror, or set KEELSON_MACHINE_BASE_IMAGE to a Debian image that uses your own";
    await runEngine(engine, purpose, args, { signal, fix });
  };
  await withLock(join(cache, "locks", `${engine}-image.lock`), purpose, build, signal && { signal });
  return image;
}
