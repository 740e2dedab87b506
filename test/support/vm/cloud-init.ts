import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { stringify } from "yaml";
import { runLocal } from "../../../internal/machines/command.ts";
import type { KeyPair } from "../../../internal/ssh/new-key.ts";

/** What cloud-init is told about one machine. */
export interface Instance {
  readonly name: string;
  readonly address: string;
  readonly mac: string;
  /** An address on the machine's own link. */
  readonly nameserver: string;
  readonly user: string;
  readonly userKey: KeyPair;
  readonly hostKey: KeyPair;
  /** Files that its administrator wrote, by path. */
  readonly files: Readonly<Record<string, string>>;
}

/** Writes the disk from which cloud-init's NoCloud source sets a machine up, with a sudo user and a swap file. Returns its path. */
export async function writeSeed(folder: string, instance: Instance): Promise<string> {
  const documents = {
    "meta-data": stringify({ "instance-id": instance.name, "local-hostname": instance.name }),
    "user-data": `#cloud-config\n${stringify(userData(instance))}`,
    "network-config": stringify(networkConfig(instance), { version: "1.1" }),
  };
  for (const [name, text] of Object.entries(documents))
    await writeFile(join(folder, name), text, { mode: 0o600 });
  const seed = join(folder, "seed.iso");
  const files = Object.keys(documents).map((name) => join(folder, name));
  await runLocal("genisoimage", ["-quiet", "-o", seed, "-V", "cidata", "-J", "-r", ...files]);
  return seed;
}

function userData({ user, userKey, hostKey, files }: Instance): object {
  const written = Object.entries(files).map(([path, content]) => ({ path, content }));
  return {
    users: [
      {
        name: user,
        shell: "/bin/bash",
        sudo: "ALL=(ALL) NOPASSWD:ALL",
        ssh_authorized_keys: [userKey.publicKey],
      },
    ],
    ssh_keys: { ed25519_private: hostKey.privateKey, ed25519_public: hostKey.publicKey },
    manage_etc_hosts: true,
    swap: { filename: "/swap.img", size: 64 * 1024 * 1024 },
    ...(written.length > 0 && { write_files: written }),
  };
}

/** The default route, which kube-proxy needs, has no gateway: nothing that the machine sends can be routed off its link. */
function networkConfig({ address, mac, nameserver }: Instance): object {
  const link = {
    match: { macaddress: mac },
    addresses: [`${address}/24`],
    routes: [{ to: "0.0.0.0/0", scope: "link" }],
    nameservers: { addresses: [nameserver] },
    "accept-ra": false,
    "link-local": [],
  };
  return { version: 2, ethernets: { primary: link } };
}
