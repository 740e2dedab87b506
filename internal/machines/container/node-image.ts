import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { KeelsonError } from "../../errors.ts";
import { withLock } from "../../toolchain/lock.ts";
import { debianRelease } from "../debian-sources.ts";
import type { EngineFacts, MachineOptions } from "../driver.ts";
import { basePackages, maskedUnits, mirroredPackages, sshdConfig } from "../guest-system.ts";
import { lockOptions } from "../lock-options.ts";
import { namesIn } from "../records.ts";
import { type Engine, runEngine } from "./engine.ts";

const context = fileURLToPath(new URL("image", import.meta.url));

/** What the mirror container runs. */
export const serverPackages = ["busybox", "dnsmasq-base"] as const;

/** In a privileged container, these would take over the computer's terminals and reset its binary formats. */
const hostUnits = ["getty.target", "systemd-binfmt.service", "proc-sys-fs-binfmt_misc.automount"];

const pullMinutes = 5;

const fix =
  "Check that the engine reaches Docker Hub and Debian's mirror, or set KEELSON_MACHINE_BASE_IMAGE to a Debian image that uses your own";

type Arch = EngineFacts["arch"];

/** Builds the image of machines and their helper containers unless the engine has it, and returns its name. */
export async function ensureNodeImage(
  engine: Engine,
  arch: Arch,
  cache: string,
  options: MachineOptions,
): Promise<string> {
  const { signal, onProgress } = options;
  const { image, flags } = await recipeFor(arch);
  if (await hasImage(engine, image, options)) return image;
  const purpose = "build the image of local machines";
  const build = async (): Promise<void> => {
    if (await hasImage(engine, image, options)) return;
    onProgress?.(`Building the image of local machines with ${engine} (first run only, about a minute)`);
    const args = ["build", `--file=${join(context, "Containerfile")}`, `--tag=${image}`, ...flags, context];
    await runEngine(engine, purpose, args, { signal, fix });
  };
  await withLock(join(cache, "locks", `${engine}-image.lock`), purpose, build, lockOptions(options));
  return image;
}

/** Returns the name of the machines' image if the engine has it, or else that of its base, which is pulled if necessary. */
export async function ensureDebianImage(
  engine: Engine,
  arch: Arch,
  options: MachineOptions,
): Promise<string> {
  const { image, base } = await recipeFor(arch);
  for (const each of [image, base]) if (await hasImage(engine, each, options)) return each;
  options.onProgress?.(`Pulling ${base} with ${engine}`);
  const deadline = AbortSignal.timeout(pullMinutes * 60_000);
  const signal = AbortSignal.any([deadline, ...(options.signal ? [options.signal] : [])]);
  try {
    await runEngine(engine, `pull "${base}"`, ["pull", "--quiet", `--platform=linux/${arch}`, base], {
      signal,
      fix,
    });
    return base;
  } catch (error) {
    if (!deadline.aborted) throw error;
    const message = `Cannot pull "${base}": it takes more than ${String(pullMinutes)} min`;
    throw new KeelsonError("KEELSON_TIMEOUT", message, { fix: `Run \`${engine} pull ${base}\` first` });
  }
}

async function recipeFor(arch: Arch): Promise<{ image: string; base: string; flags: readonly string[] }> {
  const base =
    process.env["KEELSON_MACHINE_BASE_IMAGE"] || `docker.io/library/debian:${debianRelease()}-slim`;
  const buildArgs = Object.entries({
    BASE: base,
    PACKAGES: [...basePackages, ...serverPackages].join(" "),
    MIRRORED: mirroredPackages.join(" "),
    MASKED: [...maskedUnits, ...hostUnits].join(" "),
    SSHD_CONFIG: sshdConfig.replaceAll("\n", ";"),
  }).map(([name, value]) => `--build-arg=${name}=${value}`);
  const flags = [`--platform=linux/${arch}`, ...buildArgs];
  const hash = createHash("sha256").update(flags.join());
  for (const file of await namesIn(context)) hash.update(await readFile(join(context, file)));
  return { image: `localhost/keelson-machine:${hash.digest("hex").slice(0, 12)}`, base, flags };
}

async function hasImage(engine: Engine, image: string, options: MachineOptions): Promise<boolean> {
  // Docker lists the images of Docker Hub only by their short names.
  const name = image.replace(/^docker\.io\/(library\/)?/, "");
  return (await runEngine(engine, "list the images", ["images", "--quiet", name], options)).trim() !== "";
}
