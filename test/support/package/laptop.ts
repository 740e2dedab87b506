import { existsSync } from "node:fs";
import { cp, mkdir, readdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { cacheDirectory, resolve, resolvePulumi } from "../../../internal/toolchain/index.ts";
import { runCommand, succeed } from "../harness/command.ts";

const manifest = await readFile(join(import.meta.dirname, "../../../package.json"), "utf8");

/** The first release that `engines` allows. */
export const oldestNode = `${(JSON.parse(manifest) as { engines: { node: string } }).engines.node.slice(2)}.0`;

/** The npm that comes with Node 22.18. */
const npm = "10.9.3";

/** The variables that are needed to reach the npm registry and the internet. */
const network = /^(https?_proxy|no_proxy|NODE_EXTRA_CA_CERTS|SSL_CERT_(FILE|DIR))$/i;

/**
 * Installs the first-cluster guide's prerequisites into a home folder, and returns the environment for a shell there.
 */
export async function installLaptop(home: string): Promise<Record<string, string>> {
  const [bin, opt] = [join(home, "bin"), join(home, "opt")];
  const pulumi = await resolvePulumi({ providerOnDemand: true });
  const tools = [...pulumi.tools, await resolve("kubectl")];
  // Copies, since the user cannot read root's cache.
  for (const { directory } of tools) await cp(directory, bin, { recursive: true, dereference: true });
  await cp(await installedNode(), opt, { recursive: true, verbatimSymlinks: true });
  await symlink(join(opt, `node-linux-${process.arch}/bin/node`), join(bin, "node"));
  for (const name of ["npm", "npx"]) await symlink(join(opt, `npm/bin/${name}-cli.js`), join(bin, name));
  await writeFile(join(home, ".npmrc"), await npmSettings());
  const inherited = Object.entries(process.env).filter(([name]) => network.test(name));
  return {
    ...(Object.fromEntries(inherited) as Record<string, string>),
    PATH: `${bin}:${await systemWithoutGo(join(home, "system"))}`,
    // Pulumi takes the home folder from /etc/passwd.
    PULUMI_HOME: join(home, ".pulumi"),
    PULUMI_SKIP_UPDATE_CHECK: "true",
    // The guide needs no plugin.
    PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
  };
}

/** The `node_modules` with the oldest Node and its npm, which the first call installs into keelson's cache. */
export async function installedNode(): Promise<string> {
  const prefix = join(cacheDirectory(), "upstream-stand-in", `node-${oldestNode}-npm-${npm}`);
  const modules = join(prefix, "node_modules");
  // npm writes this file last.
  if (existsSync(join(modules, ".package-lock.json"))) return modules;
  const packages = [`node-linux-${process.arch}@${oldestNode}`, `npm@${npm}`];
  succeed(await runCommand("npm", ["install", "--no-save", "--prefix", prefix, ...packages]));
  return modules;
}

/** Keeps npx from downloading and running a package named keelson when keelson is not installed. */
async function npmSettings(): Promise<string> {
  const { stdout } = succeed(await runCommand("npm", ["config", "get", "registry", "cafile"]));
  const own = stdout.split("\n").filter((line) => !/^$|=(null|undefined)$/.test(line));
  return [...own, "yes=false", "audit=false", "fund=false", "update-notifier=false", ""].join("\n");
}

/** A folder with links to the system's commands, since a distribution may have Go and another Node in /usr/bin. */
async function systemWithoutGo(folder: string): Promise<string> {
  await mkdir(folder);
  const names = (await readdir("/usr/bin")).filter((name) => !/^(go|gofmt|node|nodejs|npm|npx)$/.test(name));
  await Promise.all(names.map((name) => symlink(join("/usr/bin", name), join(folder, name))));
  return folder;
}
