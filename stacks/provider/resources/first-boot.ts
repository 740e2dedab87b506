import { waitForAddress } from "../../../bootstrap/host/wait-for-address.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import type { Connection, RunnerPool } from "../../../internal/ssh/runner.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { type EtcdMachines, releaseMachine } from "../hosts/etcd-machines.ts";
import type { Call, Prior, Resource } from "../core/resource.ts";
import { refuseRunningPredecessor } from "../hosts/running-predecessor.ts";
import { connectionSchema, nonEmptyText, resourceInputs } from "../core/schemas.ts";
import {
  addKeys,
  type KeyRotation,
  type MachineKeys,
  revokeOldKeys,
  type RotatingMachine,
} from "../hosts/ssh-key-rotation.ts";

export interface FirstBootInputs {
  /** The cloud's ID of the machine. Like its address, it is unknown in the preview of a new machine. */
  readonly machine?: string;
  readonly connection: Partial<Connection>;
  /** Its address in the private network, which a cloud may attach after the boot. Missing in older states. */
  readonly privateAddress?: string;
  /** The size of a control plane machine, which reboots when it is resized. Missing in older states. */
  readonly size?: string;
  /** Set for a control plane machine. Missing in older states. */
  readonly etcd?: EtcdMachines;
  /** The private half of the connection's `hostKey`, which a rotation installs. Missing in older states. */
  readonly hostPrivateKey?: string;
  /**
   * Set if keelson does not generate the machine's keys, so that its host key is recorded at the first login. A host
   * that is in the cluster already is "pinned", and must present the key that it had.
   */
  readonly ownKeys?: "new" | "pinned";
  /** Changes when such a machine is reinstalled. */
  readonly generation?: number | string;
}

/** It has the outputs of a rotation only once its keys were rotated. */
export interface FirstBootOutputs extends KeyRotation {
  /** The address at which the machine accepts SSH connections. */
  readonly address: string;
}

/** Most machines boot in seconds, but some images take minutes. */
const bootTimeoutMs = 600_000;

const ignoredInputs = new Set<unknown>(["hostPrivateKey", "privateAddress", "etcd", "ownKeys", "cluster"]);

const watchedSettings = new Set<unknown>(["address", "privateKey", "hostKey"]);

/** Waits until a new machine accepts an SSH login and has its private address, and later rotates its generated keys. */
export const firstBoot: Resource<FirstBootInputs, FirstBootOutputs> = {
  type: "keelson:index:FirstBoot",
  outputs: ["address", "privateKey", "hostKey", "formerKeys", "pending"],
  secretOutputs: ["privateKey"],
  refreshBeforeUpdate: false,
  diff: {
    ignores: ([head, next], kind) =>
      (head === "connection" && !watchedSettings.has(next)) ||
      ignoredInputs.has(head) ||
      (head === "size" && kind === "add"),
    replaces: ([head]) => head === "machine" || head === "generation",
  },
  inputs: resourceInputs({ machine: nonEmptyText, connection: connectionSchema }, { size: nonEmptyText }),
  id: ({ machine = "" }) => machine,
  admit: refuseRunningPredecessor,
  create: async (call, inputs) => ({
    outputs: await (inputs.ownKeys === undefined ? waitForBoot : recordHostKey)(call, inputs),
  }),
  async update(call, inputs, prior) {
    if (inputs.ownKeys !== undefined) return updateOwnKeys(call, inputs, prior);
    const machine = rotatingMachine(inputs, prior);
    if (machine === undefined) return waitForBoot(call, inputs);
    const { connection, size } = prior.lastCompleted;
    const isRunning = inputs.connection.address === connection.address && inputs.size === size;
    const booted = isRunning ? {} : await waitForBoot(call, { ...inputs, connection: machine.connection });
    const { next } = machine;
    const rotation = next
      ? addKeys(call, machine, next)
      : revokeOldKeys(call, machine, inputs.hostPrivateKey);
    return { ...booted, ...(await rotation) };
  },
  read: () => Promise.resolve({}),
  delete(call, { inputs: { etcd } }) {
    if (etcd) releaseMachine(call, etcd);
    return Promise.resolve();
  },
};

/** Waits for a machine whose host key keelson cannot know, and returns the key that it presented at the first login. */
async function recordHostKey(call: Call, inputs: FirstBootInputs): Promise<Partial<FirstBootOutputs>> {
  const { pool, preview } = call.operation;
  const { connection: { address, pins, ...login } = {}, ownKeys } = inputs as Partial<FirstBootInputs>;
  if (address === undefined) return {};
  const connection = { ...login, address };
  if (ownKeys === "pinned" && inputs.machine !== undefined)
    return withPinnedKey(pool, { ...connection, pins: pins ?? "" });
  if (preview) return {};
  // An earlier machine may have had the address, and an image may present its own key until cloud-init replaces it.
  const forget = async (): Promise<void> => pool.forgetPins?.(connection);
  await forget();
  await waitForBoot(call, inputs, forget);
  return withPinnedKey(pool, connection);
}

/** Has no host key if that comes from OpenSSH's known_hosts. */
async function withPinnedKey(pool: RunnerPool, connection: Connection): Promise<Partial<FirstBootOutputs>> {
  const { address, bastion } = connection;
  const pinned = (await pool.pinsOf?.(connection)) ?? "";
  // The lines of the bastions come first.
  const ofBastions = bastion && (await pool.pinsOf?.(bastion));
  const own = pinned.slice(ofBastions?.length).trim();
  return { address, ...(own !== "" && { hostKey: own.replaceAll(/^\S+ /gm, "") }) };
}

/** The machine is the same, so it must present the recorded key. */
async function updateOwnKeys(
  call: Call,
  inputs: FirstBootInputs,
  { outputs }: Prior<FirstBootInputs, FirstBootOutputs>,
): Promise<Partial<FirstBootOutputs>> {
  const { hostKey = outputs.hostKey, address } = (inputs as Partial<FirstBootInputs>).connection ?? {};
  const known = hostKey === undefined ? {} : { hostKey };
  if (address !== outputs.address)
    await waitForBoot(call, { ...inputs, connection: { ...inputs.connection, ...known } });
  return { ...known, ...(address !== undefined && { address }) };
}

/** The machine with the keys that work, and with those that it still has to get. Undefined if no rotation is due. */
function rotatingMachine(
  { machine: name = "", connection }: FirstBootInputs,
  { outputs, lastCompleted }: Prior<FirstBootInputs, FirstBootOutputs>,
): (RotatingMachine & { readonly next: MachineKeys | undefined }) | undefined {
  const [working, wanted] = [keysIn({ ...lastCompleted.connection, ...outputs }), keysIn(connection)];
  if (working === undefined || wanted === undefined) return undefined;
  const { formerKeys = [] } = outputs;
  const isAdded = working.privateKey === wanted.privateKey && working.hostKey.includes(wanted.hostKey);
  if (isAdded && formerKeys.length === 0 && working.hostKey === wanted.hostKey) return undefined;
  return {
    name,
    formerKeys,
    connection: { address: "", ...connection, ...working },
    next: isAdded ? undefined : wanted,
  };
}

function keysIn({ privateKey, hostKey }: Partial<MachineKeys>): MachineKeys | undefined {
  return privateKey === undefined || hostKey === undefined ? undefined : { privateKey, hostKey };
}

async function waitForBoot(
  { operation }: Call,
  { machine = "", connection, privateAddress, ownKeys }: FirstBootInputs,
  onOtherKey?: () => Promise<void>,
): Promise<Partial<FirstBootOutputs>> {
  const { address } = connection;
  if (operation.preview || address === undefined) return {};
  const { pool, signal, log } = operation;
  const runner = pool.get(machine, { ...connection, address });
  try {
    await waitFor({
      what: `machine "${machine}" to boot and accept an SSH login`,
      deadlineMs: bootTimeoutMs,
      signal,
      probe: async (within) => {
        await runner.run("true", { signal: within }).catch(async (error: unknown) => {
          if (KeelsonError.is(error) && error.code === "KEELSON_HOST_KEY_CHANGED") await onOtherKey?.();
          asStillBooting(error);
        });
        return true;
      },
      onWaiting: (why) => {
        log(machine, why);
      },
    });
  } catch (error) {
    if (!KeelsonError.is(error) || error.code !== "KEELSON_TIMEOUT") throw error;
    throw new KeelsonError(error.code, error.message, {
      fix: ownKeys === undefined ? bootFix : ownKeysFix,
      cause: error,
    });
  }
  if (privateAddress)
    await waitForAddress(
      {
        runner,
        signal,
        log: (line) => {
          log(machine, line);
        },
      },
      privateAddress,
    );
  return { address };
}

/**
 * A booting machine may accept connections before cloud-init has set up its host key, user or sudo. Those errors are
 * retried.
 */
function asStillBooting(error: unknown): never {
  const early = ["KEELSON_HOST_AUTH_FAILED", "KEELSON_HOST_KEY_CHANGED", "KEELSON_HOST_SUDO_FAILED"];
  if (!KeelsonError.is(error) || !early.includes(error.code)) throw error;
  throw new KeelsonError("KEELSON_HOST_UNREACHABLE", error.message, { cause: error });
}

const ownKeysFix =
  "Check the machine's console, its address, and that the host's ssh settings can log in to it. Run the same command again to keep waiting, or raise the cluster's timeoutScale";

const bootFix =
  "Check the machine's console in the cloud, that its image has cloud-init, and that its firewall allows SSH from this computer. Run the same command again to keep waiting, or recreate the machine with `pulumi up --replace <its URN>`";
