import { cp, readFile, rm, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { type CommandResult, type Intervention, succeed } from "../harness/command.ts";
import type { EarlierRelease } from "../package/earlier-release.ts";
import { type PulumiResult, pulumiStack, runScript } from "../engine/pulumi-cli.ts";
import { withTestImage } from "../package/test-image.ts";
import { skipPreview } from "../engine/skip-preview.ts";

const root = join(import.meta.dirname, "../../..");
const plugins = join(import.meta.dirname, "bin");

/** A stack that creates machines through a fake cloud API. */
export class CloudStack {
  readonly #folder: string;
  readonly #env: Readonly<Record<string, string>>;

  private constructor(folder: string, env: Readonly<Record<string, string>>) {
    this.#folder = join(root, folder);
    this.#env = {
      ...env,
      NODE_OPTIONS: "--conditions=keelson-source",
      PATH: [plugins, env["PATH"], process.env["PATH"]].filter(Boolean).join(":"),
    };
  }

  /** Opens a project in the repository. `env` points the cloud's plugin at the fake API, and its PATH is prepended. */
  static async open(folder: string, env: Readonly<Record<string, string>>): Promise<CloudStack> {
    const stack = new CloudStack(folder, env);
    // A killed run may have left a config file with the salt of another state.
    await stack.forget();
    // A file that tests several clouds opens the same project for each. For the first, there is no stack to remove.
    await stack.pulumi("stack", "rm", "--yes", "--force");
    succeed(await stack.pulumi("stack", "init"));
    return stack;
  }

  /** Opens a copy of an example, with an image that the test's machines have in place of the public one. */
  static async openExample(name: string, env: Readonly<Record<string, string>>): Promise<CloudStack> {
    // As deep in the repository as the example, whose Pulumi.yaml has a relative path.
    const copy = `.keelson/example-${name}`;
    const program = join(root, copy, "index.ts");
    await cp(join(root, "examples", name), join(root, copy), { recursive: true });
    await writeFile(program, withTestImage(await readFile(program, "utf8")));
    return await CloudStack.open(copy, env);
  }

  /** Runs Pulumi. Does not throw on failure. */
  pulumi(...args: readonly string[]): Promise<PulumiResult> {
    return pulumiStack(this.#folder, "test")(args, { env: this.#env });
  }

  /** Runs `pulumi up` with an earlier commit, which has a copy of this project. */
  async upWith({ folder, env }: EarlierRelease): Promise<CommandResult> {
    const copy = join(folder, relative(root, this.#folder));
    await cp(this.#folder, copy, { recursive: true });
    const args = [
      "up",
      "--yes",
      skipPreview({ because: "the preview of an earlier release cannot be fixed any more" }),
    ];
    return succeed(await pulumiStack(copy, "test", folder)(args, { env: { ...this.#env, ...env } }));
  }

  /** Runs `pulumi up` with an intervention. */
  disturbedUp(when: Intervention): Promise<CommandResult> {
    return pulumiStack(this.#folder, "test")(["up", "--yes"], { env: this.#env, when });
  }

  keelson(command: string, ...args: readonly string[]): Promise<CommandResult> {
    const options = ["-C", this.#folder, "--stack", "test"];
    // Options belong after a subcommand, but `keelson ssh` passes those after the host on to the remote command.
    const words = command === "ssh" ? [command, ...options, ...args] : [command, ...args, ...options];
    return runScript("../cli/main.ts", words, { env: this.#env });
  }

  async set(values: Readonly<Record<string, string | number>>): Promise<void> {
    for (const [key, value] of Object.entries(values))
      succeed(await this.pulumi("config", "set", key, String(value)));
  }

  async up(...args: readonly string[]): Promise<PulumiResult> {
    return succeed(await this.pulumi("up", "--yes", ...args));
  }

  async output<Value>(name: string): Promise<Value> {
    const { stdout } = succeed(await this.pulumi("stack", "output", name, "--json", "--show-secrets"));
    return JSON.parse(stdout) as Value;
  }

  forget(): Promise<void> {
    return rm(join(this.#folder, "Pulumi.test.yaml"), { force: true });
  }
}
