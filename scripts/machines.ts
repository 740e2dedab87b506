// Local machines by hand: `npm run machines -- create <fleet> <name…>`, `list [fleet]`, `ssh <name> [command]`,
// `reboot|off|start|destroy <name…>`.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sshAddressOf } from "../internal/machines/driver.ts";
import { chooseDriver, localMachines, type Machine } from "../internal/machines/index.ts";
import { stateDirectory } from "../stacks/state/state-folder.ts";
import { fleetsIn } from "./testing/leftovers.ts";

const [action = "", ...words] = process.argv.slice(2);
// The first word names a machine or a fleet, which keeps its driver.
const [subject = (await fleetsIn(stateDirectory()))[0] ?? ""] = words;
const known = await localMachines("nspawn").inspect(subject);
const driver = await chooseDriver(undefined, { fleet: known?.machine.fleet ?? subject });
const onProgress = (line: string): void => {
  console.error(line);
};

const actions: Record<string, (args: readonly string[]) => Promise<unknown>> = {
  create: async ([fleet = "", ...names]) => {
    const machines = await Promise.all(names.map((name) => driver.create({ fleet, name }, { onProgress })));
    for (const { name, address, mirror } of machines) console.log(`${name}\t${address}\tmirror ${mirror}`);
    const [first] = machines;
    if (first === undefined) throw new Error("Cannot create machines: name a fleet, then its machines");
    const key = join(stateDirectory(), "machines", "fleets", fleet, "id_ed25519");
    if (driver.kind === "nspawn") onProgress(`The user is ${first.user}, and the key is ${key}`);
    onProgress(`To log in: npm run machines -- ssh ${first.name}`);
  },
  list: async (named) => {
    const fleets = named.length > 0 ? named : await fleetsIn(stateDirectory());
    for (const name of (await Promise.all(fleets.map((fleet) => driver.list(fleet)))).flat()) {
      const found = await driver.inspect(name);
      console.log(`${name}\t${found?.machine.address ?? "-"}\t${found?.status ?? "half-made"}`);
    }
  },
  ssh: async ([name = "", ...command]) => {
    const found = await driver.inspect(name);
    if (found === undefined) throw new Error(`Cannot reach machine "${name}": it does not exist`);
    process.exitCode = ssh(found.machine, command);
  },
  reboot: (names) => Promise.all(names.map((name) => driver.reboot(name, { onProgress }))),
  off: (names) => Promise.all(names.map((name) => driver.powerOff(name))),
  start: (names) => Promise.all(names.map((name) => driver.start(name, { onProgress }))),
  destroy: (names) => Promise.all(names.map((name) => driver.destroy(name, { onProgress }))),
};

function ssh(machine: Machine, command: readonly string[]): number {
  const folder = mkdtempSync(join(tmpdir(), "keelson-ssh-"));
  try {
    writeFileSync(join(folder, "key"), machine.privateKey, { mode: 0o600 });
    writeFileSync(join(folder, "known_hosts"), `* ${machine.hostKey}\n`);
    const trust = ["-o", `UserKnownHostsFile=${folder}/known_hosts`, "-o", "StrictHostKeyChecking=yes"];
    const identity = ["-i", join(folder, "key"), "-o", "IdentitiesOnly=yes"];
    const target = ["-p", String(machine.port), `${machine.user}@${sshAddressOf(machine)}`];
    return spawnSync("ssh", [...trust, ...identity, ...target, ...command], { stdio: "inherit" }).status ?? 1;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const run = actions[action];
if (run === undefined) {
  console.error(`Cannot run "${action}": expected one of ${Object.keys(actions).join(", ")}`);
  process.exitCode = 2;
} else {
  await run(words).catch((error: unknown) => {
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
  });
}
