import { createPrivateKey } from "node:crypto";
import type { KeyObject } from "node:crypto";
import { sizeLimits } from "../validation/input-limits.ts";
import { readKeyText } from "./key-text.ts";
import type { KeyText } from "./key-text.ts";

/** Why a private key cannot be used, and the fix. Neither contains the key. */
export class KeyProblem extends Error {
  readonly fix: string | undefined;

  constructor(message: string, fix?: string) {
    super(message);
    this.fix = fix;
  }
}

const contentFix = 'Pass the content of the key file: readFileSync(path, "utf8")';
const convertFix = "Convert it: puttygen key.ppk -O private-openssh -o key";

/** Common mistakes in place of a private key. */
const others: Readonly<Record<Exclude<KeyText["kind"], "block" | "putty">, KeyProblem>> = {
  path: new KeyProblem("it is a file path instead of the file's content", contentFix),
  public: new KeyProblem("it is a public key", "Pass the private key, which is in the file without .pub"),
  empty: new KeyProblem("it is empty", "Set the secret or the variable that it comes from"),
  cut: new KeyProblem("it is truncated: the END line is missing", contentFix),
  unknown: new KeyProblem("it is not a private key in OpenSSH or PEM format", contentFix),
};

/** Converts a private key to a format that ssh2 reads. PKCS#8 is decrypted here, since ssh2 does not support it. */
export function usableKey(given: string, passphrase: string | undefined): string | KeyProblem {
  if (given.length > sizeLimits.credential) return tooLarge;
  const key = readKeyText(given);
  if (key.kind === "putty") return puttyKey(key.text);
  if (key.kind !== "block") return others[key.kind];
  if (key.label !== "PRIVATE KEY" && key.label !== "ENCRYPTED PRIVATE KEY") return key.text;
  if (key.label.startsWith("ENCRYPTED") && passphrase === undefined) return noPassphrase;
  try {
    return toOpenSshFormat(
      createPrivateKey({ key: key.text, ...(passphrase !== undefined && { passphrase }) }),
    );
  } catch {
    // OpenSSL cannot tell a wrong passphrase from a corrupt encrypted key.
    return key.label.startsWith("ENCRYPTED") ? wrongPassphrase : damaged;
  }
}

/** Translates an error from ssh2's key parser. */
export function explainKey({ message }: Error): KeyProblem {
  if (/no passphrase given/.test(message)) return noPassphrase;
  if (/bad passphrase|decrypt/i.test(message)) return wrongPassphrase;
  if (/sk-(ssh|ecdsa)/.test(message)) return tokenKey;
  return damaged;
}

const tooLarge = new KeyProblem("it is larger than 1 MiB", "Check that it is the right file");
export const noPassphrase = new KeyProblem(
  "it is encrypted, and no passphrase is given",
  "Set its passphrase",
);
const wrongPassphrase = new KeyProblem(
  "its passphrase is wrong, or it is damaged",
  "Set the right passphrase",
);
const damaged = new KeyProblem(
  "it is damaged, or of a kind that is not supported",
  "Use an Ed25519, ECDSA or RSA key",
);
const tokenKey = new KeyProblem(
  "it is a FIDO security key, which needs a touch for every login",
  "Use a regular Ed25519, ECDSA or RSA key",
);

/** ssh2 reads only RSA keys in PuTTY's version 2 format. */
function puttyKey(text: string): string | KeyProblem {
  if (text.startsWith("PuTTY-User-Key-File-2: ssh-rsa")) return text;
  return new KeyProblem("it is in PuTTY format", convertFix);
}

function toOpenSshFormat(key: KeyObject): string | KeyProblem {
  switch (key.asymmetricKeyType) {
    case "rsa":
      return key.export({ type: "pkcs1", format: "pem" }).toString();
    case "ec":
      return key.export({ type: "sec1", format: "pem" }).toString();
    case "ed25519":
      return ed25519Key(key);
    default:
      return damaged;
  }
}

/** OpenSSH's format (see PROTOCOL.key in its source), the only one in which ssh2 reads Ed25519. */
function ed25519Key(key: KeyObject): string {
  const { x = "", d = "" } = key.export({ format: "jwk" });
  const [publicKey, seed] = [Buffer.from(x, "base64url"), Buffer.from(d, "base64url")];
  const type = "ssh-ed25519";
  const number = (value: number): Buffer => {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32BE(value);
    return bytes;
  };
  const text = (...parts: readonly (string | Buffer)[]): Buffer => {
    const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)));
    return Buffer.concat([number(bytes.length), bytes]);
  };
  const secret = [number(0), number(0), text(type), text(publicKey), text(seed, publicKey), text("")];
  const size = secret.reduce((sum, { length }) => sum + length, 0);
  const padding = Buffer.from(Array.from({ length: (8 - (size % 8)) % 8 }, (_, index) => index + 1));
  const bytes = Buffer.concat([
    Buffer.from("openssh-key-v1\0"),
    ...[text("none"), text("none"), text(""), number(1)],
    text(text(type), text(publicKey)),
    text(...secret, padding),
  ]);
  const lines = bytes.toString("base64").match(/.{1,70}/g) ?? [];
  return ["-----BEGIN OPENSSH PRIVATE KEY-----", ...lines, "-----END OPENSSH PRIVATE KEY-----", ""].join(
    "\n",
  );
}
