import { existsSync } from "node:fs";
import { chmod, mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { shellFile } from "../../shell/shell-file.ts";

/** The name under which the engine looks for the language host of Node programs. */
export const languageHost = "pulumi-language-nodejs";

/** The name of the binary that the launcher starts, in the same folder. */
export const builtLanguageHost = `${languageHost}-built`;

/**
 * A wrapper for a language host that is built from its Go module. The newest such module only accepts the runtime
 * options of `Pulumi.yaml` as flags, while current engines send them in a request that it ignores. The engine starts
 * the wrapper in the project's folder.
 */
const launcherFile = shellFile(import.meta.url, "./language-host.sh");

/** The folder is shared by all projects and copied into air-gap bundles, so it has a YAML parser of its own. */
export const yamlParser = "js-yaml.cjs";

/** The npm package has a copy beside this module. There, the name "js-yaml" would find Pulumi's version or none. */
export function yamlParserPath(): string {
  const copy = fileURLToPath(new URL(yamlParser, import.meta.url));
  return existsSync(copy) ? copy : createRequire(import.meta.url).resolve("js-yaml");
}

/** Writes the launcher and its parser, unless they are up to date. */
export async function writeLauncher(path: string): Promise<void> {
  const parser = await readFile(yamlParserPath(), "utf8");
  await writeIfChanged(join(dirname(path), yamlParser), parser, 0o644);
  await writeIfChanged(
    path,
    launcherFile.script({ LANGUAGE_HOST: builtLanguageHost, YAML_PARSER: yamlParser }),
    0o755,
  );
}

async function writeIfChanged(path: string, text: string, mode: number): Promise<void> {
  const existing = await readFile(path, "utf8").catch(() => "");
  if (existing === text) return;
  await mkdir(dirname(path), { recursive: true });
  const draft = `${path}.${randomUUID()}`;
  await writeFile(draft, text);
  await chmod(draft, mode);
  await rename(draft, path);
}
