import { chown, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { homedir, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { quote } from "../../../internal/shell/quote.ts";
import { linkPlugins, pulumiEnvironment, resolvePulumi } from "../../../internal/toolchain/index.ts";
import { settings } from "../../../internal/toolchain/settings.ts";
import { type CommandResult, runCommand, type RunOptions, succeed } from "./command.ts";
import { installLaptop } from "../package/laptop.ts";

/** The user and group ID of "nobody". */
const nobody = 65_534;

/**
 * A user with an empty home folder, Node and Pulumi. The shell's working folder and variables persist between commands.
 */
export class NewUser {
  readonly home: string;
  readonly #env: Readonly<Record<string, string>>;
  readonly #id: number | undefined;

  private constructor(home: string, env: Readonly<Record<string, string>>, id?: number) {
    this.home = home;
    this.#env = env;
    this.#id = id;
  }

  /** A user who shares this process' account, Node and caches. */
  static async arrive({ providerOnDemand = false } = {}): Promise<NewUser> {
    const home = await newHome();
    const pulumi = await resolvePulumi({ providerOnDemand });
    await linkPlugins(join(home, ".pulumi"), pulumi);
    return new NewUser(home, {
      // Registry settings and caches are inherited.
      npm_config_userconfig: join(homedir(), ".npmrc"),
      npm_config_cache: join(homedir(), ".npm"),
      npm_config_prefer_offline: "true",
      // Keep npx from downloading and running a package named keelson when keelson is not installed.
      npm_config_yes: "false",
      ...pulumiEnvironment({
        tools: [{ directory: join(home, "bin") }, ...pulumi.tools],
        home: join(home, ".pulumi"),
      }),
      KEELSON_CACHE: settings({}).cache,
      KEELSON_STATE: join(home, "state"),
      KUBECONFIG: join(home, ".kube/config"),
      HOME: home,
    });
  }

  /** A user who is not root, has no Go and no cache, runs the oldest supported Node, and inherits no variable. Needs root. */
  static async arriveWithLaptop(): Promise<NewUser> {
    const home = await newHome();
    const env = await installLaptop(home);
    const exports = Object.entries(env).map(([name, value]) => `export ${name}=${quote(value)}\n`);
    await writeFile(join(home, ".session"), exports.join(""));
    succeed(await runCommand("chown", ["-R", `${nobody}:${nobody}`, home]));
    return new NewUser(home, {}, nobody);
  }

  leave(): Promise<void> {
    return rm(this.home, { recursive: true, force: true });
  }

  /** Writes a file below the home folder; those in `bin` are on the PATH. */
  async write(path: string, content: string | Buffer): Promise<void> {
    await mkdir(dirname(join(this.home, path)), { recursive: true });
    await writeFile(join(this.home, path), content, { mode: 0o700 });
    if (this.#id === undefined) return;
    for (let at = path; at !== "."; at = dirname(at)) await chown(join(this.home, at), this.#id, this.#id);
  }

  /** Runs commands, and stops at the first failure. */
  try(commands: string, options: Omit<RunOptions, "env"> = {}): Promise<CommandResult> {
    const script = `set -e\n. ~/.session\n${commands}\n{ export -p; printf 'cd %q\\n' "$PWD"; } >~/.session`;
    if (this.#id === undefined) return runCommand("bash", ["-c", script], { ...options, env: this.#env });
    const account = [`--reuid=${this.#id}`, `--regid=${this.#id}`, "--clear-groups", "--no-new-privs"];
    // The variables are passed in a file instead of argv, because a proxy URL may contain a password.
    const shell = ["env", "-i", "-C", this.home, `HOME=${this.home}`, "bash", "-c", script];
    return runCommand("setpriv", [...account, ...shell], options);
  }

  /** Runs commands that must succeed, and returns their standard output. */
  async type(commands: string): Promise<string> {
    return succeed(await this.try(commands)).stdout;
  }
}

async function newHome(): Promise<string> {
  const home = await mkdtemp(join(tmpdir(), "keelson-user-"));
  await writeFile(join(home, ".session"), "cd\n", { mode: 0o600 });
  return home;
}
