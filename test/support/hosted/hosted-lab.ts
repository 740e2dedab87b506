import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { chooseCluster, clustersIn, type StackCluster } from "../../../cli/stack/clusters.ts";
import { localMachines } from "../../../machines/index.ts";
import { fleetName } from "../../../stacks/components/fleet-name.ts";
import { resolve } from "../../../toolchain/resolve.ts";
import type { HostedProgram } from "../../e2e/programs/hosted/index.ts";
import { type CommandResult, runCommand, succeed } from "../command.ts";
import { pulumiStack } from "../pulumi-cli.ts";

const project = join(import.meta.dirname, "../../e2e/programs/hosted");

/** A stack with the LocalCluster "edge", and hosted clusters on it. */
export class HostedLab {
  program: HostedProgram = { tenants: {} };
  readonly #stack: string;
  #folder = "";
  #clusters: readonly StackCluster[] = [];

  constructor(stack: string) {
    this.#stack = stack;
  }

  async open(): Promise<void> {
    this.#folder = await mkdtemp(join(tmpdir(), "keelson-hosted-"));
    await rm(join(project, `Pulumi.${this.#stack}.yaml`), { force: true });
    succeed(await this.pulumi("stack", "init"));
  }

  async close(): Promise<void> {
    for (const machine of await localMachines().list(fleetName("hosted", this.#stack)))
      await localMachines().destroy(machine);
    for (const path of [join(project, `Pulumi.${this.#stack}.yaml`), this.#folder])
      await rm(path, { recursive: true, force: true });
  }

  pulumi(...args: readonly string[]): Promise<CommandResult> {
    return pulumiStack("hosted", this.#stack)(args, { env: this.#env() });
  }

  keelson(...args: readonly string[]): Promise<CommandResult> {
    return runCommand(process.execPath, ["cli/main.ts", ...args, "-C", project, "-s", this.#stack], {
      env: this.#env(),
    });
  }

  /** Updates the stack, and takes its clusters from the state even if that fails. */
  async up(program: HostedProgram, ...flags: readonly string[]): Promise<CommandResult> {
    this.program = program;
    const result = await this.pulumi("up", "--yes", ...flags);
    this.#clusters = clustersIn(succeed(await this.pulumi("stack", "export", "--show-secrets")).stdout);
    for (const { cluster, kubeconfig = "" } of this.#clusters)
      await writeFile(join(this.#folder, cluster.name), kubeconfig, { mode: 0o600 });
    return succeed(result);
  }

  cluster(name: string): StackCluster {
    return chooseCluster(this.#clusters, name);
  }

  /** Runs kubectl as a cluster's administrator. Does not throw on failure. */
  async kubectl(cluster: string, ...args: readonly string[]): Promise<CommandResult> {
    const flags = ["--kubeconfig", join(this.#folder, cluster), "--cache-dir", join(this.#folder, "cache")];
    return runCommand(join((await resolve("kubectl")).directory, "kubectl"), [...flags, ...args]);
  }

  /** The pods and warnings of all clusters, and the logs of the hosted control planes and their agents. */
  async describe(): Promise<string> {
    const parts: string[] = [];
    for (const { cluster } of this.#clusters.filter(({ kubeconfig }) => kubeconfig !== undefined)) {
      const commands = [
        ["get", "nodes,pods,services,persistentvolumeclaims", "--all-namespaces", "--output=wide"],
        ["events", "--all-namespaces", "--types=Warning"],
        ...(cluster.hosted
          ? [["logs", "--namespace=kube-system", "--selector=k8s-app=konnectivity-agent"]]
          : []),
      ];
      for (const args of commands)
        parts.push((await this.kubectl(cluster.name, "--request-timeout=10s", ...args)).output);
    }
    for (const name of Object.keys(this.program.tenants)) {
      const args = [
        `--namespace=hosted-${name}`,
        "--selector=app.kubernetes.io/name",
        "--all-containers",
        "--prefix",
      ];
      if (parts.length > 0) parts.push((await this.kubectl("edge", "logs", ...args)).output);
    }
    return parts.join("\n");
  }

  #env(): Record<string, string> {
    return { TEST_PROGRAM: JSON.stringify(this.program) };
  }
}
