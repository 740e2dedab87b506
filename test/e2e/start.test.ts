import assert from "node:assert/strict";
import { type ChildProcess, execFile } from "node:child_process";
import { access, mkdtemp, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Kind, Node, Pod } from "../../internal/kube/model/kinds.ts";
import { isConditionTrue } from "../../internal/kube/model/readiness-conditions.ts";
import type { ContainerStatus } from "../../internal/kube/model/types/pods.ts";
import { localMachines } from "../../internal/machines/index.ts";
import { waitFor } from "../../internal/waiting/wait.ts";
import { waitForApp } from "../../scripts/local/clusters.ts";
import { project, stack } from "../../scripts/local/stack.ts";
import { processesOf } from "../../scripts/testing/leftovers.ts";
import { fleetName } from "../../stacks/components/cluster-types/fleet-name.ts";
import { stateDirectory } from "../../stacks/state/state-folder.ts";
import { resolve } from "../../internal/toolchain/index.ts";
import { closedUrl } from "../internal/toolchain/support/file-server.ts";
import {
  type CommandResult,
  interruptOnTerminal,
  runCommand,
  type RunOptions,
  succeed,
} from "../support/harness/command.ts";
import { itLong } from "../support/harness/long.ts";
import { runScript } from "../support/engine/pulumi-cli.ts";
import { killTree } from "../support/harness/process-tree.ts";
import { skipBecause, skipWithoutLocalMachines } from "../support/harness/skip.ts";
import { assertMetalLbMetrics } from "../support/platform/metallb-metrics.ts";

const fleet = fleetName(project, stack);
const state = stateDirectory();
const log = join(state, stack, "start.log");
const clusters = ["east", "west"];
const machines = clusters.flatMap((cluster) => ["cp1", "w1"].map((host) => `${fleet}-${cluster}-${host}`));
/** The processes that keep machines running. They outlive the run that started them. */
const lasting = ["supervise.sh", "serveMirror"];

interface NodeState {
  readonly name: string;
  readonly ready: boolean;
  readonly bootId: string;
}

/** Each test continues with the clusters as the previous test left them. */
describe("npm start and npm run stop", function () {
  this.timeout(600_000);
  const settings = join(import.meta.dirname, `../../Pulumi.${stack}.yaml`);
  let urls: string[] = [];

  before(function () {
    skipWithoutLocalMachines(this);
    if (process.env["KEELSON_STATE"] === undefined) {
      skipBecause(
        this,
        "without KEELSON_STATE these are your own clusters: npm run test:e2e -- test/e2e/start.test.ts",
      );
    }
  });

  after(async () => {
    for (const machine of await localMachines().list(fleet)) await localMachines().destroy(machine);
    await rm(settings, { force: true });
  });

  it("stops at the first Ctrl-C, and saves everything that it created", async () => {
    const { exitCode, output } = await interruptOnTerminal(
      // Only the table of a live terminal shows the steps.
      "env -u CI TERM=xterm npm start",
      /install packages|fetch container images|import images/,
    );

    assert.notEqual(exitCode, 0);
    assert.match(output, /Run npm start again/);
    assert.deepEqual(await runningParts(), []);
    const { resources = [], pending_operations = [] } = await exportState();
    assert.deepEqual(pending_operations, []);
    assert.deepEqual(resources.filter((type) => type === "keelson:index:LocalMachine").length, 4);
  });

  itLong("resumes, and is killed while it initializes a control plane", async () => {
    const { output } = await startAndKill(/initialize the control plane/);

    assert.doesNotMatch(output, /lock/i);
    assert.doesNotMatch(output, /create the machine/);
    assert.deepEqual(await runningParts(), []);
  });

  itLong("resumes, and all machines lose power while a worker joins", async () => {
    await startAndKill(/join the cluster with kubeadm/, () =>
      Promise.all(machines.map((machine) => localMachines().powerOff(machine))),
    );

    assert.deepEqual(await runningParts(), []);
  });

  it("converges after these interruptions, with an app that responds on both clusters", async () => {
    const { output } = await start();

    urls = [...output.matchAll(/^ {2}curl (\S+)$/gm)].map(([, url = ""]) => url);
    const answers = await Promise.all(urls.map(async (url) => (await fetch(url)).json()));
    const seen = answers.map((answer) => (answer as { message: string }).message.replace("Hello from ", ""));
    assert.deepEqual(seen.sort(), ["east", "east", "east", "west", "west"]);
    assert.equal(urls.filter((url) => new URL(url).port === "").length, 1, "east's load balancer");
    assert.deepEqual(await readyNodes(), ["east cp1", "east w1", "west cp1", "west w1"]);
    assert.ok(output.split("\n").length < 50, output);
    assert.match(await readFile(log, "utf8"), /west\/w1: join the cluster with kubeadm/);
  });

  it("serves the load balancer's metrics to an authorized service account", async () => {
    await assertMetalLbMetrics(kubeconfig("east"));
  });

  it("writes kubeconfigs that only their owner may read", async () => {
    const modes = await Promise.all(
      clusters.map(async (cluster) => (await stat(kubeconfig(cluster))).mode & 0o777),
    );

    assert.deepEqual(modes, [0o600, 0o600]);
  });

  it("supports keelson ssh, logs, kubeconfig and doctor", async () => {
    const keelson = (...words: readonly string[]): Promise<string> =>
      runCommand("npm", ["run", "--silent", "keelson", "--", ...words]).then(
        (ended) => succeed(ended).stdout,
      );
    const home = await mkdtemp(join(tmpdir(), "keelson-kube-"));
    process.env["KUBECONFIG"] = join(home, "config");
    try {
      const hosts = await Promise.all(
        ["east/w1", "west/cp1"].map((host) => keelson("ssh", host, "hostname;", "id", "-u")),
      );
      const log = await keelson("logs", "west/w1", "--unit", "kubelet", "--lines", "5");
      const merged = await keelson("kubeconfig", "west", "--merge", "--set-current-context");

      assert.match(
        await keelson("doctor", "--timeout", "300"),
        /^this computer: healthy\n(  Cached .*\n)+(cluster (east|west): healthy\n  Artifacts of .*\(origin .*\n(  Images that keelson built .*\n)?){2}$/,
      );
      assert.deepEqual(hosts, [`${fleet}-east-w1\n0\n`, `${fleet}-west-cp1\n0\n`]);
      assert.match(log, /kubelet/);
      assert.match(merged, /kubectl --context west get nodes/);
      assert.equal((await stat(join(home, "config"))).mode & 0o777, 0o600);
    } finally {
      delete process.env["KUBECONFIG"];
      await rm(home, { recursive: true });
    }
  });

  it("ends keelson ssh and logs when their reader has gone, or after a signal", async () => {
    const cli = (words: string, options: RunOptions = {}): Promise<CommandResult> =>
      runCommand("bash", ["-o", "pipefail", "-c", `exec sh scripts/with-node.sh cli/main.ts ${words}`], {
        timeoutSeconds: 120,
        ...options,
      });
    const when = {
      isDue: (output: string) => output.includes("started"),
      act: (child: ChildProcess) => void child.kill("SIGTERM"),
    };

    const ended = await Promise.all([
      cli("ssh west/w1 yes | head -n 1"),
      cli("ssh west/w1 'yes >&2' 2>&1 | head -n 1"),
      cli("logs west/w1 --follow | true"),
      cli("ssh west/w1 'while echo started; do sleep 1; done'", { when }),
    ]);

    assert.deepEqual(
      ended.map(({ exitCode }) => exitCode),
      [141, 141, 0, 130],
      ended.map(({ output }) => output).join("\n"),
    );
  });

  it("changes nothing the second time, and neither tries a download nor announces a build", async () => {
    await previewNoChanges();
    const env = { KEELSON_SOURCES: "path,cache,download,build", KEELSON_MIRROR: await closedUrl() };
    const { output } = succeed(await runCommand("npm", ["start"], { env }));

    assert.match(output, /Resources: \d+ same\n/);
    assert.doesNotMatch(
      await readFile(log, "utf8"),
      /(create|update|delete) started|Retrying|Building|is unreachable/,
    );
  });

  itLong("recovers by itself after all machines reboot at once", async () => {
    const before = new Set((await nodes()).map(({ bootId }) => bootId));
    assert.equal(before.size, 4);

    const rebooted = Date.now();
    await Promise.all(machines.map((machine) => localMachines().reboot(machine)));

    const isBack = async (): Promise<true | undefined> => {
      const now = await nodes().catch(() => []);
      const fresh = now.filter(({ ready, bootId }) => ready && !before.has(bootId));
      return fresh.length === 4 ? true : undefined;
    };
    await waitFor({ what: "the nodes to come back", deadlineMs: 180_000, probe: isBack });
    await waitForApp(urls);
    // The app can answer while a pod that started before its API server still waits for a restart.
    let late: string[] = [];
    await waitFor({
      what: "all pods to run again",
      deadlineMs: 180_000,
      probe: async () => (late = await podsNotReadySince(rebooted)).length === 0 || undefined,
      diagnose: () => Promise.resolve(late.join("; ")),
      onWaiting: (why) => process.stdout.write(`      ${why}\n`),
    });
    await previewNoChanges();
  });

  itLong("starts a machine that was powered off", async () => {
    await localMachines().powerOff(`${fleet}-west-w1`);

    const { output } = await start();

    assert.match(output, /Machine west-w1 is running/);
    assert.deepEqual(await readyNodes(), ["east cp1", "east w1", "west cp1", "west w1"]);
    await previewNoChanges();
  });

  it("removes everything, even with one cluster and the other's control plane powered off", async () => {
    for (const host of ["west-cp1", "west-w1", "east-cp1"])
      await localMachines().powerOff(`${fleet}-${host}`);

    const { output } = succeed(await timed("npm run stop", ["run", "--silent", "stop"]));

    assert.ok(output.trim().split("\n").length <= 5, output);
    assert.match(output, /Deleted the clusters/);
    assert.deepEqual(await localMachines().list(fleet), []);
    assert.deepEqual(await runningParts(), []);
    const stacks = await runScript("pulumi.ts", ["stack", "ls", "--json"]);
    assert.deepEqual(JSON.parse(succeed(stacks).stdout), []);
    for (const path of [settings, join(state, stack)]) await assert.rejects(access(path), { code: "ENOENT" });
  });
});

async function start(): Promise<CommandResult> {
  return succeed(await timed("npm start", ["start"]));
}

/** Kills the whole run when its output matches. The machines keep running, unless `afterwards` stops them. */
async function startAndKill(pattern: RegExp, afterwards?: () => Promise<unknown>): Promise<CommandResult> {
  let killed = 0;
  const result = await runCommand("npm", ["start", "--", "--verbose"], {
    when: {
      isDue: (output) => pattern.test(output),
      act: async ({ pid }) => {
        assert.ok(pid);
        killed = killTree(pid, lasting);
        await afterwards?.();
      },
    },
  });
  // At least npm, start.ts, pulumi, its language host, the program and the provider.
  assert.ok(killed >= 6, `${killed} processes were killed:\n${result.output}`);
  return result;
}

async function timed(title: string, args: readonly string[]): Promise<CommandResult> {
  const began = performance.now();
  const result = await runCommand("npm", args);
  process.stdout.write(`      ${title}: ${((performance.now() - began) / 1000).toFixed(1)} s\n`);
  return result;
}

/** The Pulumi, provider and script processes that still run with this state folder. */
async function runningParts(): Promise<string[]> {
  const found = (await processesOf(state)).map(({ command }) => command);
  return found.filter((command) => /pulumi|provider\.mjs|scripts\/st/.test(command));
}

async function previewNoChanges(): Promise<void> {
  succeed(
    await runScript("pulumi.ts", [
      "preview",
      "--expect-no-changes",
      "--diff",
      "--non-interactive",
      "--stack",
      stack,
    ]),
  );
}

async function exportState(): Promise<{ resources?: string[]; pending_operations?: unknown[] }> {
  const { stdout } = succeed(await runScript("pulumi.ts", ["stack", "export", "--stack", stack]));
  const { deployment } = JSON.parse(stdout) as {
    deployment: { resources?: { type: string }[]; pending_operations?: unknown[] };
  };
  return { ...deployment, resources: (deployment.resources ?? []).map(({ type }) => type) };
}

async function readyNodes(): Promise<string[]> {
  return (await nodes()).filter(({ ready }) => ready).map(({ name }) => name);
}

function kubeconfig(cluster: string): string {
  return join(state, stack, `${cluster}.kubeconfig`);
}

/** The nodes of both clusters as `cluster node`. */
async function nodes(): Promise<NodeState[]> {
  return (await listInBoth(Node)).map(({ name, object }) => ({
    name,
    ready: isConditionTrue(object, "Ready"),
    bootId: object.status?.nodeInfo?.bootID ?? "",
  }));
}

/** Describes the pods that are not ready, or whose status is still that of containers from before `time`. */
async function podsNotReadySince(time: number): Promise<string[]> {
  const isBack = ({ ready, state }: ContainerStatus): boolean =>
    ready === true && Date.parse(state?.running?.startedAt ?? "") >= time;
  return (await listInBoth(Pod)).flatMap(({ name, object }) =>
    (object.status?.containerStatuses ?? [])
      .filter((container) => !isBack(container))
      .map(({ state, restartCount }) => `${name}: ${JSON.stringify({ ...state, restartCount })}`),
  );
}

async function listInBoth<Item extends Node | Pod>({
  name: kind,
}: Kind<Item>): Promise<{ name: string; object: Item }[]> {
  const { directory } = await resolve("kubectl");
  const lists = clusters.map(async (cluster) => {
    const args = ["--kubeconfig", kubeconfig(cluster), "get", kind, "-A", "-o=json", "--request-timeout=5s"];
    const { stdout } = await promisify(execFile)(join(directory, "kubectl"), args);
    const { items } = JSON.parse(stdout) as { items: Item[] };
    return items.map((object) => ({ name: `${cluster} ${object.metadata.name}`, object }));
  });
  return (await Promise.all(lists)).flat();
}
