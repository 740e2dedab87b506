import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { type CommandResult, succeed } from "../harness/command.ts";
import { pulumiStack } from "../engine/pulumi-cli.ts";
import { type RealApiServer, startRealApiServer } from "../kube/real-api-server.ts";
import { collectGarbage, createData, installDatabases } from "./controllers.ts";
import type { Program } from "./program.ts";
import type { DataStack, Outcome } from "./scenarios.ts";
import { skipPreview } from "../engine/skip-preview.ts";
import type { Previewed } from "../engine/compare-with-preview.ts";

/** Relative to the repository. */
export const programFolder = "test/e2e/programs/edited";
const unpreviewed = skipPreview({
  because: "the scenarios test the update's own guards, on which `keelson fleet` relies",
});
const configuration = join(import.meta.dirname, "../../..", programFolder, "Pulumi.test.yaml");

/** A stack with the real Pulumi and its Kubernetes provider, on a real API server. The test fakes the controllers. */
export class RealStack implements DataStack {
  readonly client: RealApiServer["client"];
  /** What Pulumi needs to find the stack and the cluster. */
  readonly env: Readonly<Record<string, string>>;
  readonly #server: RealApiServer;
  readonly #folder: string;
  readonly #pulumi = pulumiStack("edited", "test");

  private constructor(server: RealApiServer, folder: string) {
    this.client = server.client;
    this.env = { KEELSON_STATE: folder, TEST_KUBECONFIG: server.kubeconfigPath };
    this.#server = server;
    this.#folder = folder;
  }

  static async start(): Promise<RealStack> {
    const stack = new RealStack(await startRealApiServer(), await mkdtemp(join(tmpdir(), "keelson-data-")));
    try {
      // A killed test may have left a config file with the salt of another passphrase.
      await rm(configuration, { force: true });
      await installDatabases(stack.client);
      succeed(await stack.#pulumi(["stack", "init"], { env: stack.env }));
      return stack;
    } catch (error) {
      await stack.stop();
      throw error;
    }
  }

  async stop(): Promise<void> {
    await this.#server.stop();
    await rm(this.#folder, { recursive: true, force: true });
    await rm(configuration, { force: true });
  }

  up(program: Program): Promise<Outcome> {
    // As in `keelson fleet`, the engine continues with deletions after a failed step.
    return this.run(["up", "--yes", unpreviewed, "--continue-on-error"], program);
  }

  destroy(): Promise<Outcome> {
    return this.run(["destroy", "--yes", unpreviewed, "--continue-on-error"]);
  }

  async forget(urn: string): Promise<void> {
    succeed(await this.#pulumi(["state", "delete", "--yes", "--target-dependents", urn], { env: this.env }));
  }

  run(args: readonly string[], program?: Program): Promise<Outcome> {
    return this.during(
      this.#pulumi(args, { env: { ...this.env, TEST_PROGRAM: JSON.stringify(program ?? {}) } }),
    );
  }

  /** Collects garbage while a command runs, and lets the controllers finish afterwards. */
  async during(command: Promise<CommandResult & Partial<Previewed>>): Promise<Outcome> {
    let result: Awaited<typeof command> | undefined;
    while ((result = await Promise.race([command, setTimeout(300, undefined)])) === undefined)
      await collectGarbage(this.client);
    // An orphan is deleted in one pass, and loses its finalizer in the next.
    for (const step of [collectGarbage, collectGarbage, createData]) await step(this.client);
    return { isOk: result.exitCode === 0, output: (result.preview ?? "") + result.output };
  }
}
