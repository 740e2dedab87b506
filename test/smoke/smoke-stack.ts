import { readFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { existsSync } from "node:fs";
import { examineClouds } from "../../cli/doctor/clouds.ts";
import { preparePulumi } from "../../cli/stack/prepare-pulumi.ts";
import { runUp } from "../../cli/up/command.ts";
import { KeelsonError, throwIfAborted } from "../../internal/errors.ts";
import { waitFor } from "../../internal/waiting/wait.ts";
import type { PulumiRunner } from "../../stacks/pulumi-cli/runner.ts";
import { skipPreview } from "../support/engine/skip-preview.ts";

const directory = import.meta.dirname;
const quiet = ["--non-interactive", "--color=never"];

/** The stack of the smoke test on one cloud. */
export class SmokeStack {
  readonly #pulumi: PulumiRunner;
  readonly #name: string;
  readonly #flags: readonly string[];

  private constructor(pulumi: PulumiRunner, name: string) {
    this.#pulumi = pulumi;
    this.#name = name;
    this.#flags = ["--stack", name, ...quiet];
  }

  /** Also finds the stack of a run that was killed. */
  static async open(name: string, plugin: string, signal: AbortSignal): Promise<SmokeStack> {
    const stack = new SmokeStack((await preparePulumi(directory, signal))(), name);
    await installPlugin(stack.#pulumi, plugin);
    await stack.#pulumi.read(["stack", "select", "--create", ...stack.#flags]);
    return stack;
  }

  /** Creates the cluster, requests its app, and checks that a second update would change nothing. */
  async test(signal: AbortSignal): Promise<void> {
    const args = { directory, stack: this.#name, yes: true, json: false, pulumiOptions: [] };
    const exitCode = await runUp(args, signal);
    throwIfAborted(signal, "finish the smoke test");
    if (exitCode !== 0)
      throw new KeelsonError("KEELSON_COMMAND_FAILED", "Cannot create the cluster", {
        fix: "Read the errors above",
      });
    const address = (await this.#pulumi.read(["stack", "output", "address", ...this.#flags])).trim();
    const probe = (attempt: AbortSignal): Promise<unknown> =>
      fetch(`http://${address}/`, { signal: AbortSignal.any([attempt, AbortSignal.timeout(10_000)]) }).then(
        ({ ok }) => ok || undefined,
        () => undefined,
      );
    await waitFor({ what: `the app to respond at ${address}`, deadlineMs: 600_000, probe, signal });
    await this.#pulumi.read(["preview", "--expect-no-changes", ...this.#flags], { explain: true });
  }

  /**
   * Destroys the stack, and returns what may still cost money. The state is kept if that fails. An interrupt
   * stops one attempt only.
   */
  async cleanUp(print: (line: string) => void): Promise<readonly string[]> {
    // Destroying forgets an interrupted creation and where the resources were, so the search needs the state from before.
    const exported = await this.#pulumi.read(["stack", "export", ...this.#flags]);
    if (!(await this.#destroy())) return ["the resources that `pulumi destroy` could not delete"];
    const { signal } = new AbortController();
    const stack = (): Promise<string> => Promise.resolve(`keelson-smoke/${this.#name}`);
    const reports = await examineClouds({ exported, directory, signal, stack });
    for (const { unasked } of reports)
      if (unasked !== undefined) print(`The search for orphaned resources was skipped: ${unasked}`);
    const left = reports
      .flatMap(({ problems }) => problems)
      .filter(({ code }) => code === "KEELSON_CLOUD_LEFTOVER")
      .map(({ where, message, fix = "" }) => `${where}: ${message}. ${fix}`);
    await this.#pulumi.read(["stack", "rm", "--yes", ...this.#flags]);
    return left;
  }

  async #destroy(): Promise<boolean> {
    for (let attempt = 0; attempt < 3; attempt++) {
      const command = [
        "destroy",
        "--yes",
        skipPreview({ because: "nothing may hold up the deletion of what costs money" }),
        "--continue-on-error",
        ...this.#flags,
      ];
      if ((await this.#pulumi.run(command)) === 0) return true;
    }
    return false;
  }
}

/** In a checkout, Pulumi downloads no plugins by itself, because it would fetch those of all clouds. */
async function installPlugin(pulumi: PulumiRunner, plugin: string): Promise<void> {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  if (folders.some((folder) => existsSync(join(folder, `pulumi-resource-${plugin}`)))) return;
  const manifest = join(directory, "../../node_modules/@pulumi", plugin, "package.json");
  const { version } = JSON.parse(await readFile(manifest, "utf8")) as { readonly version: string };
  await pulumi.read(["plugin", "install", "resource", plugin, version]);
}
