import type { Machine, MachineStatus } from "../../../machines/driver.ts";
import type { Call, Drifting, Resource } from "../resource.ts";
import { dnsLabel, resourceInputs } from "../schemas.ts";

export interface LocalMachineInputs {
  readonly name: string;
  readonly fleet: string;
}

export interface LocalMachineOutputs extends Drifting {
  readonly address: string;
  readonly port: number;
  readonly user: string;
  readonly privateKey: string;
  readonly hostKey: string;
  readonly mirror: string;
  readonly status: MachineStatus;
  /** How many times the machine was started. A change triggers a health check of its node. */
  readonly starts: number;
}

/** A local machine: a systemd-nspawn container on this computer. */
export const localMachine: Resource<LocalMachineInputs, LocalMachineOutputs> = {
  type: "keelson:index:LocalMachine",
  outputs: ["address", "port", "user", "privateKey", "hostKey", "mirror", "status", "starts", "pending"],
  secretOutputs: ["privateKey"],
  refreshBeforeUpdate: true,
  diff: { replaces: () => true },
  inputs: resourceInputs({ name: dnsLabel, fleet: dnsLabel }),
  id: ({ name }) => name,
  async create(call, inputs) {
    return { outputs: { starts: 1, ...(await createMachine(call, inputs, "create the machine")) } };
  },
  async update(call, inputs, { outputs }) {
    const starts = (outputs.starts ?? 0) + 1;
    return { starts, ...(await createMachine(call, inputs, "start the machine")) };
  },
  async read({ backend }, { id }) {
    const found = await backend.machines().inspect(id);
    if (found === undefined) return "gone";
    const { machine, status } = found;
    const pending = status === "running" ? [] : [{ host: id, what: "start the machine" }];
    return { ...outputsOf(machine), status, pending };
  },
  async delete({ operation, backend }, { id }) {
    await backend.machines().destroy(id, optionsOf(operation, id));
  },
};

async function createMachine(
  { operation, backend }: Call,
  { name, fleet }: LocalMachineInputs,
  what: string,
): Promise<Partial<LocalMachineOutputs>> {
  operation.onIntent({ host: name, what });
  if (operation.preview) return {};
  const machine = await backend.machines().create({ name, fleet }, optionsOf(operation, name));
  return { ...outputsOf(machine), status: "running", pending: [] };
}

function outputsOf(machine: Machine): Omit<LocalMachineOutputs, "status" | "starts" | "pending"> {
  const { address, port, user, privateKey, hostKey, mirror } = machine;
  return { address, port, user, privateKey, hostKey, mirror };
}

function optionsOf(
  { signal, log }: Call["operation"],
  name: string,
): { signal: AbortSignal; onProgress: (line: string) => void } {
  return {
    signal,
    onProgress: (line) => {
      log(name, line);
    },
  };
}
