import { check, portNumber, show } from "../../core/check.ts";
import { checkPortName } from "../../core/names.ts";
import type { Draft } from "../../core/draft.ts";
import { isPlainObject } from "../../values/json.ts";
import { isUdp, numberOf, type PortNumber } from "../../networking/ports.ts";

/** The main container port: a number, or a single name and number such as `{ redis: 6379 }` or `{ dns: "53/udp" }`. */
export type MainPort = number | Readonly<Record<string, PortNumber>>;

/** Returns the main port's name and number. `standard` is the default name. */
export function mainPort(port: MainPort, standard: string): readonly [name: string, number: PortNumber] {
  const named = isPlainObject(port) ? Object.entries(port)[0] : undefined;
  return (named as readonly [string, PortNumber] | undefined) ?? [standard, port as number];
}

/** True if the main port has an explicit name. The Service then uses the same name and number. */
export function isNamed(port: MainPort): boolean {
  return typeof port !== "number";
}

/** Returns the port name if it is a known URL scheme. */
export function schemeOf(name: string): string | undefined {
  return schemes.includes(name) ? name : undefined;
}

export function checkMainPort(draft: Draft, port: unknown): void {
  const entries = isPlainObject(port) ? Object.entries(port) : undefined;
  if (entries === undefined) {
    const named = { fix: `Give a UDP port a name, such as port: { media: ${show(port)} }` };
    check(draft, "port", port, portNumber, isUdp(port) ? named : {});
    return;
  }
  const [[name, number] = ["", undefined], ...others] = entries;
  if (name === "" || others.length > 0) {
    draft.report("invalid-value", "port", {
      message: `${show(port)} does not define exactly one port`,
      fix: "Use a number, or one named port such as { redis: 6379 }. List additional ports in ports",
    });
    return;
  }
  checkPortName(draft, `port.${name}`, name);
  checkPortNumber(draft, `port.${name}`, number);
}

export function checkPortNumber(draft: Draft, fieldPath: string, port: unknown): void {
  const fix = 'Use a number from 1 to 65535 for TCP, or a string such as "53/udp" for UDP';
  check(draft, fieldPath, isUdp(port) ? numberOf(port) : port, portNumber, { fix });
}

const schemes = [
  "http",
  "https",
  "redis",
  "postgres",
  "postgresql",
  "mysql",
  "mongodb",
  "amqp",
  "nats",
  "mqtt",
];
