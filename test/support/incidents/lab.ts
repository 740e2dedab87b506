import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Settings } from "../../e2e/programs/incidents/index.ts";
import type { MetalStack } from "../clusters/metal-stack.ts";
import { succeed } from "../harness/command.ts";
import { eventually, send } from "../platform/gateway-requests.ts";
import { type TimedResult, typeCommand } from "./terminal.ts";

/** A line of `keelson doctor --json`. */
export interface Finding {
  readonly kind: string;
  readonly where: string;
  readonly message: string;
  readonly fix: string;
  readonly command: string;
}

/** Local machines share this computer's disk, so one server gets a small one that can fill up. */
export const smallDisk = { host: "s3", path: "/var/lib/kubelet" };

const nextStep = /`(npx keelson kubectl [^`]+)`$/;

const mountSmallDisk = `set -e
mount -t tmpfs -o size=2g,mode=755 tmpfs /mnt
for name in kubelet keelson; do
  mkdir -p /mnt/$name /var/lib/$name
  mount --bind /mnt/$name /var/lib/$name
done
umount /mnt`;

/** Three servers and a worker on local machines, with the program `test/e2e/programs/incidents`. */
export class IncidentLab {
  readonly stack: MetalStack<Settings>;
  /** What the next command's program declares. */
  readonly program = { servers: ["s1", "s2", "s3"], worker: "w1", release: 1, isBillingBroken: false };

  constructor(stack: MetalStack<Settings>) {
    this.stack = stack;
  }

  async create(): Promise<void> {
    await this.stack.boot(...this.program.servers, this.program.worker);
    await this.stack.run(smallDisk.host, mountSmallDisk);
    succeed(await this.type("pulumi up --yes", 840));
  }

  /** Runs a user's command. The default deadline ends a run that sits out one of keelson's ten-minute waits. */
  async type(line: string, timeoutSeconds = 570): Promise<TimedResult> {
    const { servers, worker, ...apps } = this.program;
    const hosts = { servers: this.stack.hosts(...servers), workers: this.stack.hosts(worker) };
    const settings: Settings = { ...apps, ...hosts, gateway: this.#gateway };
    const folder = await mkdtemp(join(tmpdir(), "keelson-incident-"));
    try {
      await writeFile(join(folder, "settings.json"), JSON.stringify(settings), { mode: 0o600 });
      return await typeCommand(line, join(folder, "settings.json"), timeoutSeconds);
    } finally {
      await rm(folder, { recursive: true });
    }
  }

  up(): Promise<TimedResult> {
    return this.type("pulumi up --yes");
  }

  async doctor(): Promise<TimedResult & { readonly findings: readonly Finding[] }> {
    let result = await this.type("npx keelson doctor --json");
    // A busy computer may not finish the checks in the default time.
    if (result.exitCode === 4) result = await this.type("npx keelson doctor --json --timeout 300");
    for (const line of result.output.match(/Not checked: .*/g) ?? []) console.log(`      ${line}`);
    const lines = result.stdout.split("\n").filter(Boolean);
    return { ...result, findings: lines.map((line) => JSON.parse(line) as Finding) };
  }

  /** Runs the command with which the advice for a problem ends. */
  async takeNextStep({ fix }: Finding): Promise<void> {
    const [, command = ""] = nextStep.exec(fix) ?? assert.fail(fix);
    succeed(await this.type(command));
  }

  /** Runs doctor again once a cause is gone, and takes the steps that spare the controllers' backoff. */
  async skipBackoff(): Promise<void> {
    const { findings } = await this.doctor();
    for (const finding of findings) if (nextStep.test(finding.fix)) await this.takeNextStep(finding);
  }

  /** Declares a new machine in place of the worker. */
  async declareNextWorker(): Promise<void> {
    const next = `w${String(Number(this.program.worker.slice(1)) + 1)}`;
    await this.stack.boot(next);
    this.program.worker = next;
  }

  /** The test's own access to the cluster, on a server that no incident takes down. */
  async kubectl(words: string, stdin = ""): Promise<string> {
    const command = `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`;
    return (await this.stack.runner("s2").run(command, { stdin })).stdout.trim();
  }

  async apply(...items: readonly object[]): Promise<void> {
    await this.kubectl("apply -f -", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  }

  /** The cluster has exactly the declared nodes and these others, and the declared worker is Ready. */
  async assertNodes(...others: readonly string[]): Promise<void> {
    const { servers, worker } = this.program;
    const names = await this.kubectl("get nodes -o 'jsonpath={.items[*].metadata.name}'");
    assert.deepEqual(names.split(" "), [...servers, worker, ...others].toSorted());
    assert.match(await this.kubectl(`get node ${worker} --no-headers`), / Ready /);
  }

  /** Ten requests in a row get the declared release through the gateway. */
  async assertShopAnswers(): Promise<void> {
    await eventually(async () => {
      for (let count = 0; count < 10; count += 1)
        assert.partialDeepStrictEqual(await this.#get("shop"), { version: String(this.program.release) });
    }, 30);
  }

  /** Every node takes pods, every workload has all of its pods, and both apps answer. */
  async assertHealthy(): Promise<void> {
    await this.assertNodes();
    await eventually(async () => {
      assert.equal(await this.kubectl("get nodes -o 'jsonpath={.items[*].spec.taints}'"), "");
      assert.doesNotMatch(await this.kubectl("get deployments,statefulsets -A"), / (\d)\/(?!\1)\d /);
      assert.equal(
        await this.kubectl("get daemonsets -A -o 'jsonpath={.items[*].status.numberUnavailable}'"),
        "",
      );
      await this.#get("billing");
    }, 360);
    await this.assertShopAnswers();
  }

  get #gateway(): string {
    return this.stack.machine("s2").address.replace(/\d+$/, "210");
  }

  async #get(app: string): Promise<unknown> {
    const { status, text } = await send({ address: this.#gateway, url: `http://${app}.test/` });
    assert.equal(status, 200, text);
    return JSON.parse(text);
  }
}
