import { mkdir, readFile, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { runLocal } from "../command.ts";
import { readOptional } from "../records.ts";

/** No RSA: generating such a key takes as long as booting a machine. */
export type KeyType = "ed25519" | "ecdsa";

/** Creates an OpenSSH key pair at `path` and `path.pub` unless it exists. An interruption never leaves half a pair. */
export async function ensureKey(path: string, type: KeyType, comment: string): Promise<void> {
  if ((await readOptional(path)) !== undefined) return;
  const draft = `${path}.new`;
  await rm(draft, { force: true });
  await mkdir(dirname(path), { recursive: true });
  await runLocal("ssh-keygen", ["-q", "-t", type, "-N", "", "-C", comment, "-f", draft]);
  await rename(`${draft}.pub`, `${path}.pub`);
  await rename(draft, path);
}

/** The public half without its comment, `ssh-ed25519 AAAA…`. */
export async function publicKey(path: string): Promise<string> {
  const [type, key] = (await readFile(`${path}.pub`, "utf8")).trim().split(" ");
  return `${type ?? ""} ${key ?? ""}`;
}

/** Where a machine's host key of a type is, below its root. */
export function hostKeyPath(root: string, type: KeyType): string {
  return join(root, "etc/ssh", `ssh_host_${type}_key`);
}
