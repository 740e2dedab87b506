import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Network } from "../../clusters/cluster.ts";
import { portsText, requiredPorts } from "../../clusters/required-ports.ts";
import { cluster } from "../support/bootstrap/bootstrap.ts";

describe("requiredPorts", () => {
  for (const [title, network, expected] of [
    ["by default", {}, [8472]],
    ["with another port", { port: 4789 }, [4789]],
    ["with WireGuard", { encryption: "wireguard" }, [51_820]],
    ["with WireGuard on another port", { encryption: "wireguard", port: 51_000 }, [51_000]],
    ["with host-gw", { backend: "host-gw" }, []],
    ["with another CNI", { cni: "none" }, []],
  ] satisfies [string, Partial<Network>, number[]][]) {
    it(`has the UDP port of the pod network ${title}`, () => {
      const table = requiredPorts({ ...cluster, network: { ...cluster.network, ...network } });

      assert.deepEqual(
        table.filter(({ protocol }) => protocol === "udp").map(({ ports }) => ports?.first),
        expected,
      );
    });
  }

  it("agrees with the table in the firewall guide", () => {
    const guide = readFileSync(new URL("../../docs/guides/network-check.md", import.meta.url), "utf8");
    const rows = guide.split("\n").map((line) => line.split("|").map((cell) => cell.trim()));
    const receivers = { controlPlanes: "Control-plane hosts", nodes: "All hosts" };
    const senders = { controlPlanes: "Control-plane hosts", nodes: "Nodes", anywhere: "Anywhere" };
    const endpoint = { mode: "vip", host: "10.0.0.100", port: 6443 } as const;

    const table = requiredPorts({ ...cluster, endpoint }, { loadBalancer: true });

    for (const { purpose, protocol, ports, on, from } of table) {
      const [, port = "", , ...hosts] = rows.find((cells) => cells[2]?.startsWith(purpose)) ?? [];
      assert.match(port, new RegExp(`${protocol.toUpperCase()} .*${ports ? portsText(ports, "–") : ""}`));
      assert.deepEqual(hosts, [receivers[on], senders[from], ""]);
    }
  });
});
