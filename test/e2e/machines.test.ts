import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type AddressInfo, type Server } from "node:net";
import { access, mkdir, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { defaultLayout, shortId } from "../../internal/machines/folders.ts";
import { fleetPaths, machinePaths } from "../../internal/machines/nspawn/layout.ts";
import { localMachines } from "../../internal/machines/index.ts";
import { machineDriverContract } from "../contracts/machine-driver.ts";
import { describeLong } from "../support/harness/long.ts";
import { skipWithoutLocalMachines } from "../support/harness/skip.ts";
import { sshTo } from "../support/ssh/system-ssh.ts";

const spec = { fleet: "killed", name: "killed-1" };
const layout = defaultLayout();
const fleet = fleetPaths(layout, spec.fleet);
const paths = machinePaths(layout, spec.fleet, spec.name);
const ids = [shortId(fleet.directory), shortId(paths.directory)];

describe("local machines on this computer", function () {
  this.timeout(900_000);
  let strangers: readonly string[];

  before(async function () {
    skipWithoutLocalMachines(this);
    strangers = await namesIn("/run/keelson/inotify-users");
  });

  describe("nspawn", () => {
    machineDriverContract(localMachines);
  });

  describe("the mirror", () => {
    after(async () => {
      await localMachines().destroy(spec.name);
    });

    it("serves only the toolchain's bundles, with range requests", async () => {
      const file = join(layout.cache, "bundles", "machines-test", "file");
      const { mirror } = await localMachines().create(spec);
      await mkdir(join(file, ".."), { recursive: true });
      await writeFile(file, "0123456789");
      try {
        const part = await fetch(`${mirror}/bundles/machines-test/file`, { headers: { range: "bytes=2-4" } });

        assert.equal(await (await fetch(`${mirror}/bundles/machines-test/file`)).text(), "0123456789");
        assert.deepEqual([part.status, await part.text()], [206, "234"]);
        assert.equal((await fetch(`${mirror}/bundles/machines-test`)).status, 404);
        assert.equal((await fetch(`${mirror}/roots`)).status, 404);
      } finally {
        await rm(join(file, ".."), { recursive: true });
      }
    });

    it("is on the only address at which machines reach this computer, and only listeners meant for them", async () => {
      const machine = await localMachines().create(spec);
      const { hostname } = new URL(machine.mirror);
      const [theirs, everybodys] = await Promise.all([listen(hostname), listen("0.0.0.0")]);
      const greet = async (port: number): Promise<string> =>
        await sshTo(
          machine,
          `timeout 5 bash -c 'read -r line </dev/tcp/${hostname}/${String(port)}; echo "$line"' 2>&1; true`,
        );

      try {
        assert.equal(await greet(portOf(theirs)), "hello\n");
        assert.match(await greet(portOf(everybodys)), /Connection refused/);
      } finally {
        for (const server of [theirs, everybodys]) server.close();
      }
    });

    it("can be reached from the port of a connection that has just ended", async () => {
      const machine = await localMachines().create(spec);
      const { hostname } = new URL(machine.mirror);
      const server = await listen(hostname);
      const range = "/proc/sys/net/ipv4/ip_local_port_range";
      const greet = `timeout 5 bash -c 'cat </dev/tcp/${hostname}/${String(portOf(server))}' 2>&1`;
      const closed = "while ss -Htan sport = :40000 | grep -q LAST-ACK; do sleep 0.1; done";

      const greetings = await sshTo(
        machine,
        `all=$(cat ${range}); echo 40000 40000 >${range}; ${greet}; ${closed}; ${greet}; echo "$all" >${range}`,
      ).finally(() => server.close());

      assert.equal(greetings, "hello\nhello\n");
    });

    it("keeps its address when it is started again", async () => {
      const { mirror } = await localMachines().create(spec);
      const [pid] = (await readFile(fleet.mirrorRecord, "utf8")).split(" ");
      process.kill(Number(pid), "SIGKILL");

      assert.equal((await localMachines().create(spec)).mirror, mirror);
      assert.equal((await fetch(`${mirror}/apt/Packages`)).status, 200);
    });
  });

  it("gives a reused address its former MAC address, which neighbours still have in their ARP caches", async () => {
    const addressesOf = async (name: string) => {
      const machine = await localMachines().create({ ...spec, name });
      return [machine.address, await sshTo(machine, "cat /sys/class/net/host0/address")];
    };
    try {
      await localMachines().create(spec);
      const former = await addressesOf("former");
      await localMachines().destroy("former");

      assert.deepEqual(await addressesOf("next"), former);
    } finally {
      for (const name of await localMachines().list(spec.fleet)) await localMachines().destroy(name);
    }
  });

  it("keeps the gateway's MAC address when the first machine is replaced by another", async () => {
    const gatewayOf = async (name: string) => {
      const machine = await localMachines().create({ ...spec, name });
      const entry = await sshTo(machine, `ip neighbour show ${machine.address.replace(/\d+$/, "1")}`);
      return /lladdr (\S+)/.exec(entry)?.[1] ?? assert.fail(entry);
    };
    try {
      const seen = [await gatewayOf("first"), await gatewayOf("second")];
      await localMachines().destroy("first");
      seen.push(await gatewayOf("third"));

      assert.equal(new Set(seen).size, 1, seen.join());
    } finally {
      for (const name of await localMachines().list(spec.fleet)) await localMachines().destroy(name);
    }
  });

  describeLong("a run that is killed", () => {
    const stages: readonly (readonly [name: string, path: string])[] = [
      ["the machine has a folder", paths.directory],
      ["the fleet is recorded", fleet.record],
      ["the fleet has its key", fleet.key],
      ["the mirror runs", fleet.mirrorRecord],
      ["the machine has an address", paths.record],
      ["the guest's files are being written", paths.upper],
      ["the guest's files are written", paths.prepared],
      ["the machine has cgroups", paths.cgroups],
      ["the machine is wanted", paths.wanted],
      ["the supervisor runs", paths.supervisorPid],
    ];

    for (const [name, path] of stages) {
      it(`leaves nothing behind after destroy, when ${name}`, async () => {
        await killCreatorWhen(path);

        await localMachines().destroy(spec.name);

        assert.deepEqual(await tracesOf(ids), []);
      });

      it(`is completed by the next run, when ${name}`, async () => {
        await killCreatorWhen(path);

        const machine = await localMachines().create(spec);

        assert.equal(await sshTo(machine, "hostname"), `${spec.name}\n`);
        await localMachines().destroy(spec.name);
        assert.deepEqual(await tracesOf(ids), []);
      });
    }

    it("is cleaned up by a second destroy if the first was killed", async () => {
      await localMachines().create(spec);
      await killWhenGone("destroy", paths.directory);

      await localMachines().destroy(spec.name);

      assert.deepEqual(await tracesOf(ids), []);
    });
  });

  describe("afterwards", () => {
    it("leaves this computer as it was", async () => {
      const others = await namesIn("/run/keelson/inotify-users");

      assert.deepEqual(await namesIn(join(layout.state, "fleets")), []);
      assert.deepEqual(others, strangers);
      // Shared state stays as long as any fleet exists.
      if (others.length === 0) assert.deepEqual(await namesIn("/run/keelson"), []);
    });
  });
});

const program = (action: "create" | "destroy"): string =>
  `import { localMachines } from ${JSON.stringify(join(import.meta.dirname, "../../internal/machines/index.ts"))};
   await localMachines().${action}(${action === "create" ? JSON.stringify(spec) : JSON.stringify(spec.name)});`;

async function killCreatorWhen(path: string): Promise<void> {
  await killWhen("create", async () => await exists(path));
}

async function killWhenGone(action: "destroy", path: string): Promise<void> {
  await killWhen(action, async () => !(await exists(path)));
}

/** Runs the action in a child process, and sends SIGKILL as soon as the state is reached. */
async function killWhen(action: "create" | "destroy", isReached: () => Promise<boolean>): Promise<void> {
  const child = spawn(process.execPath, ["--input-type=module", "--eval", program(action)], {
    stdio: "inherit",
  });
  const ended = new Promise<void>((resolve) => {
    child.once("exit", () => {
      resolve();
    });
  });
  while (child.exitCode === null && !(await isReached())) await nextTurn();
  child.kill("SIGKILL");
  await ended;
  assert.ok(await isReached());
}

async function exists(path: string): Promise<boolean> {
  return await access(path).then(
    () => true,
    () => false,
  );
}

async function namesIn(directory: string): Promise<readonly string[]> {
  return await readdir(directory).catch(() => []);
}

/** Every mount, link, cgroup, process and folder of this computer that names one of the ids or the test's state. */
async function tracesOf(names: readonly string[]): Promise<readonly string[]> {
  const isOurs = (text: string): boolean => [layout.state, ...names].some((name) => text.includes(name));
  const mounts = (await readFile("/proc/self/mountinfo", "utf8")).split("\n").filter(isOurs);
  const links = (await readFile("/proc/net/dev", "utf8")).split("\n").filter(isOurs);
  const cgroups = (await readdir("/sys/fs/cgroup", { recursive: true })).filter(isOurs);
  const folders = (await namesIn("/run/systemd/nspawn/propagate")).filter(isOurs);
  const users = (await namesIn("/run/keelson/inotify-users")).filter(isOurs);
  const fleets = (await namesIn(join(layout.state, "fleets"))).filter((name) => name === spec.fleet);
  const pids = (await readdir("/proc")).filter((name) => /^\d+$/.test(name) && name !== String(process.pid));
  const processes: string[] = [];
  for (const pid of pids) {
    const read = async (name: string): Promise<string> =>
      await readFile(`/proc/${pid}/${name}`, "utf8").catch(() => "");
    const state = /^State:\t(\w)/m.exec(await read("status"))?.[1];
    const text = `${(await read("cmdline")).replaceAll("\0", " ")}${await read("cgroup")}`;
    if (state !== "Z" && isOurs(text)) processes.push(`process ${pid}: ${text}`);
  }
  return [...mounts, ...links, ...cgroups, ...folders, ...users, ...fleets, ...processes];
}

/** A server that sends a greeting to every client. */
async function listen(address: string): Promise<Server> {
  const server = createServer((socket) => socket.end("hello\n")).listen(0, address);
  await once(server, "listening");
  return server;
}

function portOf(server: Server): number {
  return (server.address() as AddressInfo).port;
}
