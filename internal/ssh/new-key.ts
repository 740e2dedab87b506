import { generateKeyPairSync } from "node:crypto";
import { KeelsonError } from "../errors.ts";
import { formatHostKey } from "./host-keys.ts";
import { usableKey } from "./private-key.ts";
import { publicKeyOf } from "./ssh-client.ts";

/** An Ed25519 key pair in OpenSSH format. */
export interface KeyPair {
  /** A secret. */
  readonly privateKey: string;
  /** `ssh-ed25519 AAAA…` */
  readonly publicKey: string;
}

/** Generates a user key or a host key. */
export function newKeyPair(): KeyPair {
  const { privateKey } = generateKeyPairSync("ed25519");
  const { x = "" } = privateKey.export({ format: "jwk" });
  const text = usableKey(privateKey.export({ type: "pkcs8", format: "pem" }).toString(), undefined);
  if (typeof text !== "string") throw text;
  return { privateKey: text, publicKey: `ssh-ed25519 ${encode("ssh-ed25519", Buffer.from(x, "base64url"))}` };
}

/** The public half of a private key that keelson generated: `ssh-ed25519 AAAA…`. */
export function publicHalfOf(privateKey: string): string {
  const key = publicKeyOf({ privateKey });
  if (key !== undefined) return formatHostKey(key);
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    "Cannot read an SSH key of the stack's state: it is damaged",
    {
      fix: "Restore the state from a backup with `pulumi stack import`",
    },
  );
}

/** Each part after its length in four bytes (RFC 4251). */
function encode(...parts: readonly (string | Buffer)[]): string {
  const bytes = parts.flatMap((part) => {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(part.length);
    return [length, Buffer.from(part)];
  });
  return Buffer.concat(bytes).toString("base64");
}
