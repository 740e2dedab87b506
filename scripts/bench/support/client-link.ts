import { runLocal } from "../../../internal/machines/command.ts";

/** Bytes on the wire, with the headers of Ethernet, IP and TCP. */
export interface Traffic {
  readonly sent: number;
  readonly received: number;
}

/** A network namespace whose only link leads to a fleet's bridge, and is limited by the kernel in both directions. */
export class ClientLink {
  /** The client's address; the driver gives machines lower ones. */
  readonly address: string;
  readonly #gateway: string;
  /** Of the namespace, of the link's outer end, and of the firewall's table. */
  readonly #name = `kluplink${process.pid}`;
  readonly #undo: (readonly [program: string, ...args: string[]])[] = [];

  constructor(gateway: string) {
    this.#gateway = gateway;
    this.address = gateway.replace(/\d+$/, "254");
  }

  /** Put before a command, runs it behind the link. */
  get prefix(): string {
    return `nsenter --net=/run/netns/${this.#name}`;
  }

  async open(megabits: number | undefined): Promise<void> {
    const name = this.#name;
    const [route] = JSON.parse(await runLocal("ip", ["-json", "route", "get", this.address])) as [
      { dev: string },
    ];
    // A queue of 200 ms, as a home router has.
    const queue =
      megabits === undefined ? "pfifo limit 10000" : `tbf rate ${megabits}mbit burst 32k latency 200ms`;
    await runLocal("ip", ["netns", "add", name]);
    this.#undo.push(["ip", "netns", "delete", name]);
    for (const line of [
      // A bridge takes the lowest MAC address of its ports, and must keep the one that the machines know.
      `ip link add name ${name} address fe:ff:ff:ff:ff:ff type veth peer name uplink netns ${name}`,
      `ip link set ${name} master ${route.dev} up`,
      `ip -netns ${name} address add ${this.address}/24 dev uplink`,
      `ip -netns ${name} link set uplink up`,
      `ip -netns ${name} link set lo up`,
      `tc qdisc add dev ${name} root ${queue}`,
      `tc -netns ${name} qdisc add dev uplink root ${queue}`,
    ]) {
      const [program = "", ...args] = line.split(" ");
      await runLocal(program, args);
    }
  }

  /** Makes a port of the gateway unreachable for the machines; the client still reaches it. */
  async keepMachinesFrom(port: string): Promise<void> {
    const subnet = this.#gateway.replace(/\d+$/, "0/24");
    await runLocal("nft", [
      `table ip ${this.#name} {
        chain input {
          type filter hook input priority -10
          ip saddr { ${this.address}, ${this.#gateway} } return
          ip saddr ${subnet} ip daddr ${this.#gateway} tcp dport ${port} reject with icmp type host-unreachable
        }
      }`,
    ]);
    this.#undo.push(["nft", "delete", "table", "ip", this.#name]);
  }

  async traffic(): Promise<Traffic> {
    const bytes = async (namespace: readonly string[], device: string): Promise<number> => {
      const text = await runLocal("tc", [...namespace, "-s", "-json", "qdisc", "show", "dev", device]);
      return (JSON.parse(text) as [{ bytes: number }])[0].bytes;
    };
    return { sent: await bytes(["-netns", this.#name], "uplink"), received: await bytes([], this.#name) };
  }

  async close(): Promise<void> {
    // Deleting the namespace would remove the link only some time later.
    await runLocal("ip", ["link", "delete", this.#name]).catch(() => undefined);
    for (const [program, ...args] of this.#undo.splice(0)) await runLocal(program, args);
  }
}
