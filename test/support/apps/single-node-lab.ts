import { localMachines } from "../../../internal/machines/index.ts";
import type { FileDigest } from "../../../internal/toolchain/verify.ts";
import { importImages, onMachine } from "../clusters/on-machine.ts";
import { succeed } from "../harness/command.ts";
import { PodLab } from "./pod-lab.ts";

/**
 * A cluster whose only node runs apps. It has a stack of its own, because destroying it together with the apps would
 * not delete their objects one by one.
 */
export class SingleNodeLab extends PodLab {
  readonly #hasStorage: boolean;

  /** With `storage`, the cluster has the add-on for local volumes. */
  constructor(stack: string, { storage = false } = {}) {
    super("one-cluster", stack);
    this.#hasStorage = storage;
  }

  /** Creates the cluster, imports image archives into its node, and runs more shell commands there. */
  async start(archives: readonly FileDigest[], ...commands: readonly string[]): Promise<void> {
    const env = { TEST_WORKERS: "0", TEST_STORAGE: String(this.#hasStorage) };
    succeed(await this.pulumi(["up", "--yes"], { env }));
    await this.connect();
    if (!this.#hasStorage)
      succeed(await this.kubectl("taint", "node", "cp1", "node-role.kubernetes.io/control-plane-"));
    const [machine = ""] = await localMachines().list(this.fleet);
    for (const archive of archives) await importImages(machine, archive);
    for (const command of commands) await onMachine(machine, command);
  }
}
