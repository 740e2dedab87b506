import { sizeLimits } from "../validation/input-limits.ts";
import { KeelsonError } from "../errors.ts";
import { readInputIfReadable } from "../toolchain/read-input.ts";
import { describeKey, formatHostKey, kindOf, parseHostKeys } from "./host-keys.ts";
import type { KnownHosts } from "./known-hosts.ts";
import type { Login } from "./login.ts";
import { findKnownKeys, knownHostName } from "./openssh-known-hosts.ts";
import type { Connection } from "./runner.ts";

/** Which keys a host may present. */
export interface Trust {
  /** In wire form; empty before the first contact. */
  readonly keys: readonly Buffer[];
  /** Keys that are never accepted. */
  readonly revoked: readonly Buffer[];
  /** Whether a host without known keys is refused. Otherwise the first contact pins whatever key it sees. */
  readonly isStrict: boolean;
  /** The name under which a first contact is pinned. */
  readonly pinName: string;
  /** Whether the keys are keelson's pins or a `hostKey`, rather than from OpenSSH's known_hosts. */
  readonly isOurs: boolean;
  /** Where the keys come from, for messages. */
  readonly source: string;
  /** How to accept the new key of a reinstalled host. @default - set its hostKey */
  readonly renewal?: string;
}

/**
 * Finds the keys that a host may present: its `hostKey`, or those that OpenSSH knows if its configuration is used, or
 * the one that an earlier contact pinned.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if `hostKey` is no key; KEELSON_NOT_SUPPORTED if only a certificate
 * authority vouches for the host
 */
export function findTrust(connection: Connection, login: Login, pins: KnownHosts): Trust {
  const { hostKey, strictHostKeyChecking } = connection;
  const isStrict =
    strictHostKeyChecking === undefined ? login.openSsh?.isStrict === true : strictHostKeyChecking === "yes";
  const common = { pinName: pinNameOf(login), revoked: [], isStrict, isOurs: true };
  if (hostKey !== undefined) return { ...common, keys: parseHostKeys(hostKey), source: "its hostKey" };
  const known = login.openSsh === undefined ? undefined : knownToOpenSsh(login, login.openSsh);
  if (known !== undefined && known.keys.length > 0) return { ...common, ...known };
  const { keys, place, file } = pins.find(common.pinName);
  return {
    ...common,
    keys,
    revoked: known?.revoked ?? [],
    source: place,
    ...(file === undefined ? {} : { renewal: `delete the line "${common.pinName}" from ${file}` }),
  };
}

/** Whether the presented host key is trusted. */
export function accepts({ keys, revoked, isStrict }: Trust, key: Buffer): boolean {
  if (revoked.some((each) => each.equals(key))) return false;
  return keys.length === 0 ? !isStrict : keys.some((each) => each.equals(key));
}

/** The error of a host that presents a key which is not accepted. */
export function keyRefused(host: string, trust: Trust, presented: Buffer): KeelsonError {
  const { keys, revoked, source } = trust;
  const setting = `set its hostKey to "${formatHostKey(presented)}"`;
  const { renewal = setting } = trust;
  const refuse = (why: string, fix: string): KeelsonError => {
    const message = `Cannot trust ${host}: it presents the SSH host key ${describeKey(presented)}, ${why}`;
    return new KeelsonError("KEELSON_HOST_KEY_CHANGED", message, { fix });
  };
  if (revoked.some((each) => each.equals(presented)))
    return refuse("which is revoked in known_hosts", "Generate a new SSH host key on the host");
  if (keys.length === 0) {
    const check = `ssh-keygen -lf /etc/ssh/ssh_host_${kindOf(presented)}_key.pub`;
    return refuse(
      "but strict host key checking is on and no key is known for it",
      `If "${check}" prints the same fingerprint on the host, ${setting}`,
    );
  }
  return refuse(
    `but ${source} pins ${keys.map(describeKey).join(" or ")}`,
    `keelson has not logged in. If the host was reinstalled, ${renewal}. Otherwise another machine may be using its address`,
  );
}

function knownToOpenSsh(
  { address, port }: Login,
  { knownHostsFiles, hostKeyAlias }: NonNullable<Login["openSsh"]>,
): Pick<Trust, "keys" | "revoked" | "isOurs" | "source" | "renewal"> {
  const name = hostKeyAlias ?? knownHostName(address, port);
  const texts = knownHostsFiles.map(
    (path) =>
      readInputIfReadable(path, sizeLimits.knownHosts, `the known hosts file "${path}"`)?.toString() ?? "",
  );
  const known = findKnownKeys(texts.join("\n"), name);
  if (known.keys.length === 0 && known.hasAuthority) throw hostCaUnsupported(name);
  return {
    keys: known.keys,
    revoked: known.revoked,
    isOurs: false,
    source: "OpenSSH's known_hosts",
    renewal: `run ssh-keygen -R "${name}"`,
  };
}

/**
 * Two private networks may use the same addresses: behind a bastion, its name is part of the pin's. A ProxyCommand's text
 * differs between computers, so only a HostKeyAlias tells its hosts apart.
 */
export function pinNameOf({ address, port, bastion, proxyCommand, openSsh }: Login): string {
  const alias = proxyCommand === undefined ? undefined : openSsh?.hostKeyAlias;
  const via = bastion === undefined ? "" : `%[${bastion.address}]:${bastion.port ?? 22}`;
  return `[${alias ?? address}]:${port}${via}`;
}

function hostCaUnsupported(name: string): KeelsonError {
  return new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    `Cannot trust "${name}": known_hosts has only a @cert-authority entry for it, and SSH host certificates are not supported`,
    { fix: "Set hostKey to the host's own public key" },
  );
}
