import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { stringify } from "yaml";
import { linkPlugins, type Pulumi, resolvePulumi } from "../../../internal/toolchain/pulumi.ts";
import { cacheDirectory } from "../../../internal/toolchain/settings.ts";
import { killTree } from "../harness/process-tree.ts";
import { compareWithPreview, type Previewed } from "./compare-with-preview.ts";

const root = join(import.meta.dirname, "../../..");
const projectName = "platform";

type Variables = Readonly<Record<string, string>>;

export interface ProjectOptions {
  /** The text of index.ts. */
  readonly program: string;
  /** The checkout whose sources the program imports as "keelson". @default - this one */
  readonly checkout?: string | undefined;
  /** The folder of keelson's provider. @default - the checkout's real provider */
  readonly provider?: string;
  /** The folders of other providers, by name. */
  readonly plugins?: Variables;
  readonly env?: Variables;
  /**
   * With "compatible", Pulumi.yaml lacks `keelson:defaults`, as in older projects. That is only for tests of compatibility
   * or the "objects" engine.
   *
   * @default "recommended"
   */
  readonly defaults?: "recommended" | "compatible";
  /** Further `config` of Pulumi.yaml. */
  readonly config?: Readonly<Record<string, unknown>>;
}

export interface EngineOptions {
  readonly env?: Variables;
  /** The file of the network namespace to run in. @default - this process's */
  readonly network?: string;
  /** The name of a home folder that is kept between commands. @default - a new, empty one */
  readonly home?: string | undefined;
  /** Kills the engine, the program and the providers with SIGKILL. The stack stays locked until `pulumi cancel`. */
  readonly kill?: AbortSignal | undefined;
}

export interface EngineResult extends Previewed {
  /** Null if the engine was killed. */
  readonly code: number | null;
  readonly output: string;
}

export interface StateResource {
  readonly urn: string;
  readonly type: string;
  readonly id?: string;
  /** Marks the old copy of a replaced resource, which the engine has yet to delete. */
  readonly delete?: boolean;
}

/**
 * A temporary Pulumi project with a file backend. It starts the engine directly, and shares only the backend and the
 * caches of tools and compiled code between commands, as a CI runner would.
 */
export class EngineProject {
  /** The folder of Pulumi.yaml. */
  readonly folder: string;
  readonly #base: string;
  readonly #pulumi: Pulumi;
  readonly #env: Variables;

  private constructor(base: string, pulumi: Pulumi, env: Variables) {
    this.folder = join(base, "project");
    this.#base = base;
    this.#pulumi = pulumi;
    this.#env = env;
  }

  static async create(options: ProjectOptions): Promise<EngineProject> {
    const { program, checkout = root, env = {} } = options;
    const pulumi = await resolvePulumi({ providerOnDemand: true });
    const base = await mkdtemp(join(tmpdir(), "keelson-engine-"));
    // The packages are above the project, where the language host does not search them for plugins.
    for (const name of ["project", "backend", "homes", "node_modules"]) await mkdir(join(base, name));
    await symlink(checkout, join(base, "node_modules/keelson"));
    for (const name of ["@pulumi", "cdk8s", "constructs"])
      await symlink(join(checkout, "node_modules", name), join(base, "node_modules", name));
    await writeFile(join(base, "package.json"), JSON.stringify({ type: "module" }));
    await writeFile(join(base, "project/index.ts"), program);
    await writeFile(join(base, "project/Pulumi.yaml"), projectFile(checkout, options));
    return new EngineProject(base, pulumi, env);
  }

  /** Runs `pulumi` on a stack. Without a stack, the arguments must name it. An update is compared with its preview. */
  run(
    stack: string | undefined,
    args: readonly string[],
    options: EngineOptions = {},
  ): Promise<EngineResult> {
    return compareWithPreview(args, options, (words, more) =>
      this.#start(stack, [this.#pulumi.program, ...words, "--non-interactive"], { ...options, ...more }),
    );
  }

  /** Runs this checkout's `keelson` command on a stack. */
  async keelson(stack: string, args: readonly string[], options: EngineOptions = {}): Promise<EngineResult> {
    const command = [process.execPath, join(root, "cli/main.ts"), ...args];
    return { ...(await this.#start(stack, command, options)), preview: "" };
  }

  async #start(
    stack: string | undefined,
    command: readonly string[],
    options: EngineOptions,
  ): Promise<Omit<EngineResult, "preview">> {
    const homes = join(this.#base, "homes");
    const home = options.home === undefined ? await mkdtemp(join(homes, "new-")) : join(homes, options.home);
    await linkPlugins(join(home, ".pulumi"), this.#pulumi);
    await mkdir(join(home, "tmp"), { recursive: true });
    const words = [...command, ...(stack === undefined ? [] : ["--stack", stack])];
    const env = { ...this.environment(home), ...options.env };
    const enter = options.network === undefined ? [] : ["nsenter", `--net=${options.network}`];
    const [program = "", ...rest] = [...enter, ...words];
    const child = spawn(program, rest, {
      cwd: this.folder,
      env,
      stdio: ["ignore", "pipe", "pipe"],
    });
    const kill = (): void => {
      if (child.pid !== undefined) killTree(child.pid);
    };
    if (options.kill?.aborted === true) kill();
    options.kill?.addEventListener("abort", kill);
    child.once("exit", () => options.kill?.removeEventListener("abort", kill));
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (text: string) => (output += text));
    const [code] = (await once(child, "close")) as [number | null];
    if (options.home === undefined) await rm(home, { recursive: true, force: true });
    if (process.env["TEST_VERBOSE"]) process.stderr.write(`$ ${words.join(" ")}\n${output}[exit ${code}]\n`);
    return { code, output };
  }

  /** Like `run`, and fails unless the exit code is 0. */
  async must(
    stack: string | undefined,
    args: readonly string[],
    options?: EngineOptions,
  ): Promise<EngineResult> {
    const result = await this.run(stack, args, options);
    assert.equal(result.code, 0, `pulumi ${args.join(" ")}\n${result.output}`);
    return result;
  }

  /** Reads a stack's resources from the backend. */
  async resources(stack: string): Promise<readonly StateResource[]> {
    const text = await readFile(
      join(this.#base, "backend/.pulumi/stacks", projectName, `${stack}.json`),
      "utf8",
    );
    const { checkpoint } = JSON.parse(text) as { checkpoint: { latest?: { resources?: StateResource[] } } };
    return checkpoint.latest?.resources ?? [];
  }

  remove(): Promise<void> {
    return rm(this.#base, { recursive: true, force: true });
  }

  /** The environment variables of a command that uses this backend. */
  environment(home: string): NodeJS.ProcessEnv {
    return {
      PATH: [dirname(this.#pulumi.program), dirname(process.execPath), process.env["PATH"]].join(":"),
      HOME: home,
      TMPDIR: join(home, "tmp"),
      KEELSON_STATE: join(home, "keelson"),
      PULUMI_HOME: join(home, ".pulumi"),
      KEELSON_CACHE: cacheDirectory(),
      KEELSON_SOURCES: "path,cache",
      NODE_COMPILE_CACHE: join(root, ".keelson/compile-cache"),
      PULUMI_BACKEND_URL: `file://${join(this.#base, "backend")}`,
      PULUMI_CONFIG_PASSPHRASE: "test",
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
      ...this.#env,
    };
  }
}

function projectFile(checkout: string, { provider, plugins, defaults, config }: ProjectOptions): string {
  const folders = { keelson: provider ?? join(checkout, "stacks/provider/bin"), ...plugins };
  return stringify({
    name: projectName,
    runtime: { name: "nodejs", options: { typescript: false, nodeargs: "--conditions=keelson-source" } },
    main: "index.ts",
    plugins: { providers: Object.entries(folders).map(([name, path]) => ({ name, path })) },
    config: defaults === "compatible" ? config : { "keelson:defaults": "recommended", ...config },
  });
}
