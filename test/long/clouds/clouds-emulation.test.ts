import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { SshPool } from "../../../internal/ssh/pool.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { CloudMachines } from "../../support/clouds/cloud-machines.ts";
import type { Firewall } from "../../support/clouds/machines.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { makeKey } from "../../support/ssh/ssh-server.ts";

const [login, host] = [makeKey(), makeKey()];
const open: Firewall = { letIn: [{ port: "22", from: ["0.0.0.0/0"] }], hasEgress: true };
const link = (address: string) => ({ network: 101, address, prefixLength: 24 });

describeLong("the machines behind an emulated cloud", () => {
  const machines = new CloudMachines("emulation");
  const addresses: Record<string, string> = {};
  const pool = new SshPool();

  before(async function () {
    skipWithoutLocalMachines(this);
    const config = {
      ssh_keys: { ed25519_private: host.privateKey },
      write_files: [{ path: "/etc/test/written", content: "it's written\n" }],
      runcmd: [["cp", "/etc/test/written", "/etc/test/copied"]],
    };
    const birth = { keys: [login.publicKey], userData: `#cloud-config\n${JSON.stringify(config)}` };
    const closed = { letIn: [], hasEgress: false };
    addresses["bastion"] = await machines.begin({
      ...birth,
      id: "bastion",
      link: link("10.7.1.2"),
      firewall: open,
    });
    addresses["node"] = await machines.begin({
      ...birth,
      id: "node",
      link: link("10.7.1.3"),
      firewall: closed,
    });
    for (const id of ["bastion", "node"]) {
      await waitFor({
        what: `sshd on ${id}`,
        deadlineMs: 60_000,
        probe: () => machines.run(id, "systemctl is-active ssh").catch(() => undefined),
      });
    }
  });

  after(async () => {
    await pool.close();
    await machines.endAll();
  });

  it("run the files and commands of their user data", async () => {
    assert.equal(await machines.run("node", "cat /etc/test/copied"), "it's written\n");
  });

  it("are reachable only through the private network if they have no public address", async () => {
    const bastion = pool.get("bastion", { address: addresses["bastion"]!, privateKey: login.privateKey });

    const through = await bastion.dial("10.7.1.3", 22);

    assert.match(String((await once(through, "data"))[0]), /^SSH-2/);
    through.destroy();
    await assert.rejects(banner(addresses["node"]!), { name: "AbortError" });
  });

  it("get egress and ingress when the cloud's rules change", async () => {
    const reach = `timeout 3 bash -c 'exec 3<>/dev/tcp/${addresses["bastion"]!}/22'`;
    await assert.rejects(machines.run("node", reach));

    await machines.setFirewall("node", open);

    await machines.run("node", reach);
    assert.match(await banner(addresses["node"]!), /^SSH-2/);
  });

  it("are reached by a load balancer on the private network", async () => {
    const balancer = await machines.beginBalancer("balancer");
    await balancer.attach(link("10.7.1.4"));
    const check = { intervalSeconds: 1, timeoutSeconds: 1, rise: 1, fall: 1, startsHealthy: false };

    await balancer.serve([{ port: 22_022, check, members: [{ id: "node", address: "10.7.1.3", port: 22 }] }]);

    const probe = async (): Promise<unknown> =>
      (await balancer.health())["22022/node"] === "healthy" || undefined;
    await waitFor({ what: "a healthy member", deadlineMs: 30_000, probe });
    assert.match(await banner(balancer.address, 22_022), /^SSH-2/);
  });
});

async function banner(address: string, port = 22): Promise<string> {
  const socket = connect(port, address);
  try {
    return String((await once(socket, "data", { signal: AbortSignal.timeout(5000) }))[0]);
  } finally {
    socket.destroy();
  }
}
