import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { homedir, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { linkPlugins, pulumiEnvironment, resolvePulumi } from "../../toolchain/index.ts";
import { settings } from "../../toolchain/settings.ts";
import { type CommandResult, runCommand, succeed } from "./command.ts";

/** Somebody with an empty home folder, Node and Pulumi, whose shell keeps its folder and its variables between commands. */
export class NewUser {
  readonly home: string;
  readonly #env: Readonly<Record<string, string>>;

  private constructor(home: string, env: Readonly<Record<string, string>>) {
    this.home = home;
    this.#env = env;
  }

  static async arrive(): Promise<NewUser> {
    const home = await mkdtemp(join(tmpdir(), "keelson-user-"));
    const pulumi = await resolvePulumi();
    await linkPlugins(join(home, ".pulumi"), pulumi);
    await writeFile(join(home, ".session"), "cd\n", { mode: 0o600 });
    return new NewUser(home, {
      // Registries and caches are this computer's.
      npm_config_userconfig: join(homedir(), ".npmrc"),
      npm_config_cache: join(homedir(), ".npm"),
      npm_config_prefer_offline: "true",
      // Where keelson is not installed, npx must not run what a registry has under that name.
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

  leave(): Promise<void> {
    return rm(this.home, { recursive: true, force: true });
  }

  /** Writes a file below the home folder; those in `bin` are on the PATH. */
  async write(path: string, text: string): Promise<void> {
    await mkdir(dirname(join(this.home, path)), { recursive: true });
    await writeFile(join(this.home, path), text, { mode: 0o700 });
  }

  /** Runs commands, up to the first that fails. */
  try(commands: string): Promise<CommandResult> {
    const script = `set -e\n. ~/.session\n${commands}\n{ export -p; printf 'cd %q\\n' "$PWD"; } >~/.session`;
    return runCommand("bash", ["-c", script], { env: this.#env });
  }

  /** Runs commands that must succeed, for their standard output. */
  async type(commands: string): Promise<string> {
    return succeed(await this.try(commands)).stdout;
  }
}
