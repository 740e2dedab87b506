import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { installMoto } from "../cloud-add-ons/moto.ts";
import { EngineProject, type EngineResult } from "../engine/project.ts";
import { skipBecause } from "../harness/skip.ts";
import { type CloudName, installProvider } from "../terraform/install.ts";
import type { Inventory } from "./api.ts";
import type { Program } from "./program.ts";
import type { Report } from "./watched-api.ts";

export type Outcome = EngineResult & Inventory;

/** What the examples require. */
const config = {
  sshFrom: "203.0.113.7/32",
  image: "example.invalid/web:1",
};

/** Skips a hook's suite if the providers cannot run here. */
export function skipWithoutLocalClouds(context: Mocha.Context): void {
  if (process.platform !== "linux" || process.arch !== "x64" || process.getuid?.() !== 0)
    skipBecause(context, "the Terraform providers need root on Linux on amd64");
}

/** A stack in a cloud that is a local API behind its real Terraform provider, in a network namespace with only loopback. */
export class LocalCloud {
  readonly #cloud: CloudName;
  readonly #folder: string;
  readonly #child: ChildProcess;
  readonly #project: EngineProject;
  readonly #exited: Promise<unknown>;
  #port = 0;

  private constructor(cloud: CloudName, binary: string, folder: string, project: EngineProject) {
    const main = [process.execPath, "--no-warnings", join(import.meta.dirname, "main.ts")];
    this.#child = spawn("unshare", ["--net", ...main, cloud, binary, folder], {
      detached: true,
      stdio: ["ignore", "inherit", "inherit", "ipc"],
    });
    this.#exited = once(this.#child, "exit");
    this.#cloud = cloud;
    this.#folder = folder;
    this.#project = project;
  }

  /** Installs what the cloud needs on first use. */
  static async start(cloud: CloudName): Promise<LocalCloud> {
    const binary = await installProvider(cloud);
    if (cloud === "aws") await installMoto();
    const project = await EngineProject.create({ program: "", provider: import.meta.dirname, config });
    const local = new LocalCloud(cloud, binary, await mkdtemp(join(tmpdir(), "keelson-cloud-")), project);
    try {
      local.#port = await local.#receive<number>();
      await local.must("stack", "init");
      return local;
    } catch (error) {
      await local.stop();
      throw error;
    }
  }

  /** Makes these programs the stack's. */
  async declare(...programs: readonly Pick<Program, "text">[]): Promise<void> {
    const { folder } = this.#project;
    for (const [index, { text }] of programs.entries())
      await writeFile(join(folder, `part${index}.ts`), text);
    const exports = programs.map((_, index) => `export * from "./part${index}.ts";\n`);
    await writeFile(join(folder, "index.ts"), exports.join(""));
  }

  /** Runs Pulumi. Fails if any request left a load balancer or a managed cluster without a member, or broke another rule. */
  async run(...args: readonly string[]): Promise<Outcome> {
    const before = await this.#report(args[0] === "destroy");
    const result = await this.#project.run("test", args, {
      network: `/proc/${this.#child.pid!}/ns/net`,
      env: { PULUMI_DEBUG_PROVIDERS: `${this.#cloud}:${this.#port}`, PULUMI_SKIP_CHECKPOINTS: "true" },
    });
    const after = await this.#report(false);
    const faults = [...before.faults, ...after.faults];
    assert.ok(faults.length === 0, `${faults.join("\n")}\n\npulumi ${args.join(" ")}\n${result.output}`);
    return { ...result, ...after };
  }

  /** Like `run`, and fails unless the exit code is 0. */
  async must(...args: readonly string[]): Promise<Outcome> {
    const outcome = await this.run(...args);
    assert.equal(outcome.code, 0, `pulumi ${args.join(" ")}\n${outcome.output}`);
    return outcome;
  }

  async stop(): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    await this.#exited;
    await this.#project.remove();
    await rm(this.#folder, { recursive: true, force: true });
  }

  #report(isDestroying: boolean): Promise<Report> {
    this.#child.send({ isDestroying });
    return this.#receive();
  }

  async #receive<Message>(): Promise<Message> {
    const failed = this.#exited.then(() => assert.fail(`The local API of ${this.#cloud} exited`));
    const [message] = (await Promise.race([once(this.#child, "message"), failed])) as [Message];
    return message;
  }
}
