// The DNS messages of the probes (RFC 1035, section 4.1). Pure.

/** What a name server has answered. */
export interface DnsAnswer {
  /** The response code, such as `NOERROR` or `SERVFAIL`. */
  readonly code: string;
  /** The IPv4 addresses of the name. */
  readonly addresses: readonly string[];
}

/** Whether a query can carry this name. */
export function isDnsName(name: string): boolean {
  return name.length < 254 && /^[a-z\d_][\w-]{0,62}(?:\.[\w-]{1,63})*$/iu.test(name);
}

/** A query for the A records of a name. */
export function dnsQuery(name: string): Buffer {
  const labels = name.split(".").filter(Boolean);
  const question = labels.flatMap((label) => [label.length, ...Buffer.from(label)]);
  return Buffer.from([0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...question, 0, 0, 1, 0, 1]);
}

/** The start of a query over TCP that ends with this many bytes of padding (RFC 7830). */
export function paddedQueryStart(padding: number): Buffer {
  const query = dnsQuery("check.invalid");
  query.writeUInt16BE(1, 10);
  const record = [0, 0, 41, 255, 255, 0, 0, 0, 0, ...short(padding + 4), 0, 12, ...short(padding)];
  return Buffer.from([...short(query.length + record.length + padding), ...query, ...record]);
}

/** Reads a response, which may be cut off or malformed. */
export function parseDnsAnswer(message: Buffer): DnsAnswer {
  const addresses: string[] = [];
  let at = afterName(message, 12) + 4;
  for (let left = message[7] ?? 0; left > 0; left -= 1) {
    at = afterName(message, at) + 10;
    if (at > message.length) break;
    const data = message.subarray(at, at + message.readUInt16BE(at - 2));
    if (message.readUInt16BE(at - 10) === 1 && data.length === 4) addresses.push(data.join("."));
    at += data.length;
  }
  return { code: codes[(message[3] ?? 1) % 16] ?? "an error", addresses };
}

const codes = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"];

function short(value: number): readonly number[] {
  return [value >> 8, value & 255];
}

/** A name ends with an empty label, or with a pointer of two bytes. */
function afterName(message: Buffer, start: number): number {
  for (let at = start; ; at += (message[at] ?? 0) + 1) {
    const length = message[at] ?? 0;
    if (length === 0) return at + 1;
    if (length >= 192) return at + 2;
  }
}
