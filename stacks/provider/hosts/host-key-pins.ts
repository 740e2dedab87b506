import type { RunnerPool } from "../../../internal/ssh/runner.ts";
import type { HostRecord } from "./hosts.ts";
import type { AnyResource, Call } from "../core/resource.ts";

/** The pinned SSH keys of each host and its bastions, by host name, in the format of `Connection.pins`. */
export type Pins = Readonly<Record<string, string>>;

/**
 * Adds the keys that earlier runs pinned to the hosts' connections. In a preview, a connection may still be unknown.
 */
export function withPins(hosts: HostRecord, pins: Pins = {}): HostRecord {
  return Object.fromEntries(
    Object.entries(hosts).map(([name, host]) => {
      const connection = host.connection as HostRecord[string]["connection"] | undefined;
      const known = pins[name];
      if (connection === undefined || known === undefined) return [name, host];
      return [name, { ...host, connection: { ...connection, pins: known } }];
    }),
  );
}

/** Makes a resource's changes, but not their previews, save this run's pins on this computer for `keelson reset`. */
export function savingPins(resource: AnyResource): AnyResource {
  const saveAfter = async <Result>({ operation }: Call, work: Promise<Result>): Promise<Result> => {
    try {
      return await work;
    } finally {
      if (!operation.preview) await operation.pool.savePins?.();
    }
  };
  return {
    ...resource,
    create: (call, inputs) => saveAfter(call, resource.create(call, inputs)),
    update: (call, inputs, prior) => saveAfter(call, resource.update(call, inputs, prior)),
  };
}

/** The hosts' pinned keys after this run, to store in the state. */
export async function pinsOf(pool: RunnerPool, hosts: HostRecord): Promise<Pins> {
  const found: Record<string, string> = {};
  for (const [name, { connection }] of Object.entries(hosts)) {
    found[name] = (await pool.pinsOf?.(connection)) ?? "";
  }
  return found;
}
