import { existsSync } from "node:fs";
import { glob, readFile, stat } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { KeelsonError } from "../../errors.ts";
import { execute } from "../execute.ts";
import { resolvePulumi } from "../pulumi.ts";
import { resolve } from "../resolve.ts";
import { settings, type ToolchainOptions } from "../settings.ts";
import type { TarEntry } from "../tar.ts";
import { versions } from "../versions.ts";
import { folderEntries } from "./project-files.ts";

/** Files for the computer that runs the program, and their versions by name. */
export interface Tools {
  readonly entries: readonly TarEntry[];
  readonly versions: Readonly<Record<string, string>>;
}

/** A resource plugin, as the `pulumi` property of an npm package describes it. */
interface Plugin {
  readonly name: string;
  readonly version: string;
  readonly server?: string;
}

/**
 * Node, Pulumi with its language host, helm and kubectl in `bin`, and the plugins of these Pulumi packages in `plugins`.
 *
 * @param root the folder with the project's npm packages
 */
export async function collectTools(
  root: string,
  packages: readonly string[],
  given: ToolchainOptions,
): Promise<Tools> {
  requirePortableNode();
  // An installed tool may be a version manager's shim, or need libraries that the other computer lacks.
  const options = { ...given, sources: settings(given).sources.filter((source) => source !== "path") };
  const plugins = await pluginsOf(root, ["kubernetes", ...packages]);
  const providerOnDemand = !plugins.some(({ name }) => name === "kubernetes");
  const pulumi = await resolvePulumi({ ...options, providerOnDemand });
  const entries = [
    ...folderEntries(dirname(pulumi.program), "bin"),
    await binary("bin/node", process.execPath),
  ];
  const found: Record<string, string> = { node: process.versions.node, pulumi: versions.pulumi };
  for (const name of ["helm", "kubectl"]) {
    const { directory, version } = await resolve(name, options);
    entries.push(await binary(`bin/${name}`, join(directory, name)));
    found[name] = version;
  }
  for (const plugin of plugins) {
    const [file, folder] = [
      `pulumi-resource-${plugin.name}`,
      `plugins/resource-${plugin.name}-v${plugin.version}`,
    ];
    const own = pulumi.plugins.find(({ name }) => name === file);
    found[file] = plugin.version;
    if (own?.version === plugin.version)
      entries.push(await binary(`${folder}/${file}`, join(own.directory, file)));
    else if (own === undefined || options.sources.includes("download"))
      entries.push(...folderEntries(await installPlugin(plugin, pulumi.program, options), folder));
    else {
      // Pulumi accepts another version from the PATH, with a warning.
      entries.push(await binary(`bin/${file}`, join(own.directory, file)));
      found[file] = own.version;
    }
  }
  return { entries, versions: found };
}

async function binary(path: string, from: string): Promise<TarEntry> {
  return { kind: "file", path, from, size: (await stat(from)).size, mode: 0o755 };
}

function requirePortableNode(): void {
  const shared = Object.entries(process.config.variables).filter(
    ([name, value]) => name.startsWith("node_shared") && String(value) === "true",
  );
  if (shared.length === 0) return;
  throw new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    `Cannot add Node to the bundle: "${process.execPath}" needs shared libraries that another computer may lack`,
    { fix: "Run the command with an official build from nodejs.org, such as those that nvm and fnm install" },
  );
}

async function pluginsOf(root: string, wanted: readonly string[]): Promise<readonly Plugin[]> {
  const plugins = new Map<string, Plugin>();
  for await (const path of glob("node_modules/{*,@*/*}/package.json", { cwd: root })) {
    const {
      name = "",
      version = "",
      pulumi,
    } = JSON.parse(await readFile(join(root, path), "utf8")) as Partial<Plugin> & {
      readonly pulumi?: Partial<Plugin> & { readonly resource?: boolean; readonly parameterization?: Plugin };
    };
    if (pulumi?.resource !== true) continue;
    const plugin = {
      name: name.replace(/^@pulumi\//, ""),
      ...pulumi,
      version: (pulumi.version ?? version).replace(/^v/, ""),
    };
    if (wanted.includes(pulumi.parameterization?.name ?? plugin.name))
      plugins.set(`${plugin.name} ${plugin.version}`, plugin);
  }
  return [...plugins].sort(([left], [right]) => (left < right ? -1 : 1)).map(([, plugin]) => plugin);
}

/** Returns the plugin's folder in Pulumi's home, and has Pulumi download it if it is not there. */
async function installPlugin(
  { name, version, server }: Plugin,
  program: string,
  options: ToolchainOptions,
): Promise<string> {
  const { env, signal, progress, sources } = settings(options);
  const home = env["PULUMI_HOME"] ?? join(homedir(), ".pulumi");
  const folder = join(home, "plugins", `resource-${name}-v${version}`);
  // Pulumi marks an interrupted installation with this file.
  if (existsSync(folder) && !existsSync(`${folder}.partial`)) return folder;
  const args = [
    "plugin",
    "install",
    "resource",
    name,
    version,
    "--exact",
    ...(server ? ["--server", server] : []),
  ];
  let cause = "KEELSON_SOURCES does not allow downloads";
  if (sources.includes("download")) {
    progress(`Downloading the Pulumi plugin ${name} ${version}`);
    const own = { PULUMI_HOME: home, PULUMI_SKIP_UPDATE_CHECK: "true" };
    const { code, tail } = await execute(program, args, { env: { ...env, ...own }, signal });
    if (code === 0) return folder;
    cause = tail;
  }
  throw new KeelsonError(
    "KEELSON_DOWNLOAD_FAILED",
    `Cannot add the Pulumi plugin ${name} ${version}: ${cause}`,
    {
      fix: `Install it with \`pulumi ${args.join(" ")}\`, then run the same command again`,
    },
  );
}
