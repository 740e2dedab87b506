import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import type { RunCis } from "./cis.ts";
import { succeed } from "../harness/command.ts";
import { MetalStack } from "../clusters/metal-stack.ts";
import { placesWith } from "../secrets/plaintext.ts";

const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
const password = "a-password-that-must-not-stay-in-etcd";

export interface Hosts {
  readonly planes: readonly string[];
  readonly workers: readonly string[];
}

/** A stack with an app and scheduled snapshots, whose Secret "db" shows how the cluster stores Secrets. */
export class HardenedStack {
  readonly stack: MetalStack;
  /** A temporary folder on this computer. */
  readonly folder: string;
  /** The cluster's options for the next run, besides the hosts. */
  options: Partial<Settings> = {};
  /** The output of each second run that found more to do. Tests check it last, because no later step depends on it. */
  unfinished = "";
  /** Whether the control plane hosts run pods. */
  isSchedulable = false;
  #hosts: Hosts = { planes: [], workers: [] };

  private constructor(stack: MetalStack, folder: string) {
    this.stack = stack;
    this.folder = folder;
  }

  static async open(fleet: string): Promise<HardenedStack> {
    const stack = await MetalStack.open(fleet);
    return new HardenedStack(stack, await mkdtemp(join(tmpdir(), "keelson-hardening-")));
  }

  async close(): Promise<void> {
    await this.stack.close();
    await rm(this.folder, { recursive: true });
  }

  /** Creates the cluster and the Secret. */
  async create(hosts: Hosts, options: Partial<Settings>): Promise<void> {
    this.options = options;
    await this.declare(hosts);
    await this.stack.up(this.settings());
    await this.createSecret();
  }

  async createSecret(): Promise<void> {
    await this.kubectl(`create secret generic db --from-literal=password=${password}`);
  }

  get hosts(): Hosts {
    return this.#hosts;
  }

  /** Sets the hosts for the next run, and boots the new ones. */
  async declare(hosts: Hosts): Promise<void> {
    const known = [...this.#hosts.planes, ...this.#hosts.workers];
    await this.stack.boot(...[...hosts.planes, ...hosts.workers].filter((name) => !known.includes(name)));
    this.#hosts = hosts;
  }

  settings(): Settings {
    return {
      controlPlane: {
        hosts: this.stack.hosts(...this.#hosts.planes),
        backup: {},
        schedulable: this.isSchedulable,
      },
      pools: { general: { hosts: this.stack.hosts(...this.#hosts.workers) } },
      release: "1",
      ...this.options,
    };
  }

  /** Runs `pulumi up` with these options added, and then again to see whether it left anything to do. */
  async change(options: Partial<Settings> = {}): Promise<void> {
    this.options = { ...this.options, ...options };
    await this.stack.up(this.settings());
    await this.runAgain();
  }

  async runAgain(): Promise<void> {
    await this.stack.waitForRollout(this.#hosts.planes[0] ?? "");
    const args = ["up", "--yes", "--diff", "--expect-no-changes"];
    const { exitCode, output } = await this.stack.pulumi(args, this.settings());
    if (exitCode !== 0) this.unfinished += `${JSON.stringify(this.options)}\n${output}\n`;
  }

  readonly cis: RunCis = async () =>
    (await this.stack.keelson(["doctor", "--cis", "--json"], this.settings())).stdout;

  /** Runs kubectl on the first control plane host. */
  kubectl(words: string): Promise<string> {
    return this.stack.run(this.#hosts.planes[0] ?? "", `${kubectl} ${words}`);
  }

  /** Takes a snapshot, and returns its path on this computer. */
  async snapshot(): Promise<string> {
    return succeed(
      await this.stack.keelson(["snapshot", "create", "--output", this.folder], this.settings()),
    ).stdout.trim();
  }

  /** Every host's own API server reads the Secret, and its etcd member has it in these places. */
  async assertStored(places: readonly string[]): Promise<void> {
    for (const name of this.#hosts.planes) {
      const own = `${kubectl} --server https://${this.stack.machine(name).address}:6443`;
      assert.equal(
        await this.stack.run(name, `${own} get secret db -o 'jsonpath={.data.password}' | base64 -d`),
        password,
      );
      assert.deepEqual(await placesWith(password, this.stack.runner(name)), places, name);
    }
  }
}
