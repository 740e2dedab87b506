import { type DriverKind, driverKinds, type PortPublisher } from "../../../internal/machines/driver.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { oneOf } from "../../../internal/validation/schema.ts";
import { driverOf } from "../hosts/machine-location.ts";
import type { Call, Drifting, Resource } from "../core/resource.ts";
import { dnsLabel, nonEmptyText, port, resourceInputs } from "../core/schemas.ts";
import { unknown } from "../core/values.ts";

export interface PublishedPortInputs {
  readonly name: string;
  /** A machine of the fleet, which shows where the fleet is. Undefined only in a preview. */
  readonly machine?: {
    readonly name: string;
    readonly fleet: string;
    readonly driver: DriverKind;
    readonly folder?: string;
  };
  readonly target?: { readonly address: string; readonly port: number };
}

interface Outputs extends Drifting {
  readonly localPort: number;
}

const what = "publish the Service's port on loopback";

/** A port on this computer's loopback address that leads into the network of local machines. */
export const publishedPort: Resource<PublishedPortInputs, Outputs> = {
  type: "keelson:index:PublishedPort",
  outputs: ["localPort", "pending"],
  secretOutputs: [],
  refreshBeforeUpdate: true,
  diff: { replaces: ([head]) => head === "name" },
  inputs: resourceInputs(
    {
      name: dnsLabel,
      machine: resourceInputs(
        { name: dnsLabel, fleet: dnsLabel, driver: oneOf(...driverKinds) },
        { folder: nonEmptyText },
      ),
    },
    { target: resourceInputs({ address: nonEmptyText, port }) },
  ),
  id: ({ name }) => name,
  async create(call, inputs) {
    return {
      outputs: { ...(!call.operation.preview && { localPort: 0 }), ...(await publish(call, inputs)) },
    };
  },
  async update(call, inputs, prior) {
    const isMoved = inputs.target?.port !== prior.lastCompleted.target?.port;
    const outputs = await publish(call, inputs);
    return call.operation.preview && isMoved ? ({ localPort: unknown } as unknown as Outputs) : outputs;
  },
  async read(call, { inputs }) {
    if (inputs.target === undefined) return "unchanged";
    const isPublished = await (await publisherOf(call, inputs))?.isPublished(inputs.name);
    return { pending: isPublished === true ? [] : [{ host: inputs.machine?.fleet ?? "", what }] };
  },
  async delete(call, { inputs }) {
    await (await publisherOf(call, inputs))?.unpublish(inputs.name, { signal: call.operation.signal });
  },
};

async function publish(call: Call, inputs: PublishedPortInputs): Promise<Partial<Outputs>> {
  const { name, machine, target } = inputs;
  const { onIntent, preview, signal } = call.operation;
  if (machine === undefined || target === undefined) return {};
  onIntent({ host: machine.fleet, what });
  if (preview) return {};
  const publisher = await publisherOf(call, inputs);
  if (publisher !== undefined)
    return {
      localPort: await publisher.publish({ name, fleet: machine.fleet, ...target }, { signal }),
      pending: [],
    };
  throw new KeelsonError(
    "KEELSON_MACHINE_FAILED",
    `Cannot ${what}: local machine "${machine.name}" no longer exists`,
  );
}

/** Undefined if the machine is gone. Its fleet's ports are removed with the last machine. */
async function publisherOf(call: Call, { machine }: PublishedPortInputs): Promise<PortPublisher | undefined> {
  return machine && (await driverOf(call, { id: machine.name, outputs: machine }))?.ports;
}
