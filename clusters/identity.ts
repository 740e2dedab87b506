/** A cluster's CAs and keys, PEM-encoded. Every private key is a secret. */
export interface Identity extends CertificateAuthorities {
  /** A random, permanent ID. Hosts and Nodes carry it as their owner token. */
  readonly clusterId: string;
  /**
   * Earlier CAs and keys, newest first. During a rotation, hosts trust the first entry until all have new certificates.
   * @default []
   */
  readonly accepted?: readonly CertificateAuthorities[];
  /** The value that the digest key is derived from. A CA rotation keeps it. @default - the private key of `ca` */
  readonly seed?: string;
  /** The private key of the cluster's first CA, which decrypts snapshots of format 1. @default - the seed */
  readonly firstSeed?: string;
  /** Earlier recovery keys, newest first. They only decrypt the snapshots of their time. @default [] */
  readonly formerRecoveryKeys?: readonly string[];
  /** The keys for disaster recovery after this identity is lost. @default - snapshots open only with the identity */
  readonly recovery?: Recovery;
}

export interface Recovery {
  /** An age identity, `AGE-SECRET-KEY-1…`. It stays the same when CAs are rotated, and never reaches a host. */
  readonly key: string;
  /**
   * Encrypts snapshots. It is derived from the newest CA, so during a rotation hosts get it before that CA's private
   * key.
   */
  readonly snapshotKey: string;
  /** The rest of the identity and `snapshotKey`, encrypted for `key` with age, in base64. Every snapshot carries it. */
  readonly envelope: string;
  /** Whether the identity was read from a snapshot, which proves that the cluster was up before. @default false */
  readonly isRecovered?: boolean;
}

export interface CertificateAuthorities {
  readonly ca: KeyPair;
  readonly frontProxyCa: KeyPair;
  readonly etcdCa: KeyPair;
  readonly serviceAccount: { readonly publicKey: string; readonly privateKey: string };
  /**
   * The certificate of `ca`, cross-signed by the previous CA for clients that trust only that one. Absent before the
   * first rotation.
   */
  readonly bridge?: string;
}

export interface KeyPair {
  readonly certificate: string;
  readonly privateKey: string;
}

/** The value that outlasts CA rotations: the private key of the first CA since all secrets were last rotated. */
export function seedOf({ ca, seed = ca.privateKey }: Pick<Identity, "ca" | "seed">): string {
  return seed;
}
