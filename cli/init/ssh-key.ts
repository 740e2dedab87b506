import { homedir } from "node:os";
import { KeelsonError } from "../../internal/errors.ts";
import { KeyProblem, noPassphrase } from "../../internal/ssh/private-key.ts";
import { parseKey } from "../../internal/ssh/ssh-client.ts";
import { readKey } from "../host-login.ts";

export interface SshKey {
  readonly text: string;
  readonly isEncrypted: boolean;
}

/** @throws KeelsonError KEELSON_INVALID_INPUT if the file has no private key that keelson can use */
export function loadKey(path: string): SshKey {
  // No shell expands the answer to a prompt.
  const text = readKey(path.replace(/^~(?=\/)/, homedir));
  const parsed = parseKey({ privateKey: text });
  const isEncrypted = parsed === noPassphrase;
  if (isEncrypted || !(parsed instanceof KeyProblem)) return { text, isEncrypted };
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot use the --key file: ${parsed.message}`, {
    fix: "Set --key to the path of an Ed25519, ECDSA or RSA private key, such as ~/.ssh/id_ed25519",
  });
}
