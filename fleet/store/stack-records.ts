import { createHash } from "node:crypto";
import { type StoredFormat, migrateToNewest } from "../../internal/validation/stored-format.ts";
import type { ReleaseStore } from "../../delivery/store/release-store.ts";
import type { KnownMachine } from "../../internal/machines/absence.ts";
import type { Connection } from "../../internal/ssh/runner.ts";

/** The project and name of a stack, such as `shop/prod`. */
export type StackId = `${string}/${string}`;

/** The records that a release store keeps for a stack: cluster credentials, rendered releases, and last rollouts. */
export type RecordKind = "clusters" | "apps" | "rollouts";

/** The credentials of a cluster. This is a secret. */
export interface RecordedAccess {
  readonly name: string;
  readonly kubeconfig: string;
  /** The local machine that hosts the API server in the kubeconfig. */
  readonly machine?: KnownMachine | undefined;
  /** @default - the API server is reached directly */
  readonly ssh?: SshRoute;
  /** The cluster's `timeoutScale`, for each request. @default 1 */
  readonly timeoutScale?: number;
}

/** What a client for a recorded cluster needs. */
export type ClientAccess = Pick<RecordedAccess, "kubeconfig" | "ssh" | "timeoutScale">;

/** How to reach a cluster's API servers through SSH. This is a secret. */
export interface SshRoute {
  /** The port on which the API servers listen. */
  readonly apiPort: number;
  /** The control plane hosts, by name. */
  readonly hosts: Readonly<Record<string, { readonly nodeAddress: string; readonly connection: Connection }>>;
}

const accessFormat: StoredFormat = { what: "the stored kubeconfig of a cluster" };

/**
 * The path of a record. Each stack has its own folder, so stacks that share a store do not affect each other. Without a
 * stack, it is the shared path that the first keelson version used.
 */
export function recordPath(stack: string | undefined, kind: RecordKind, name: string): string {
  return stack === undefined ? `${kind}/${name}` : `stacks/${folderOf(stack)}/${kind}/${name}`;
}

/** The kind of a record, or undefined if it is not a stack's record. */
export function recordKind(record: string): RecordKind | undefined {
  const [, kind] = /^(?:stacks\/[^/]+\/)?(clusters|apps|rollouts)\//u.exec(record) ?? [];
  return kind as RecordKind | undefined;
}

/** Whether a record dates from when all stacks shared their records. */
export function isLegacySharedRecord(record: string): boolean {
  return recordKind(record) !== undefined && !record.startsWith("stacks/");
}

/** The path of the record with a cluster's credentials. */
export function accessRecord(clusterId: string, stack?: string): string {
  return recordPath(stack, "clusters", digest(clusterId));
}

/** Reads the credentials that an older keelson version stored for a stack's cluster, if any. */
export async function readAccess(
  store: Pick<ReleaseStore, "readRecord">,
  { stack, clusterId = "" }: { readonly stack?: string; readonly clusterId?: string },
  options: { readonly signal?: AbortSignal } = {},
): Promise<RecordedAccess | undefined> {
  const record = await store.readRecord(accessRecord(clusterId, stack), options);
  return record === undefined ? undefined : (migrateToNewest(accessFormat, record) as RecordedAccess);
}

/** A folder name that is recognizable when cleaning up a store, and unique whatever characters the stack's name has. */
function folderOf(stack: string): string {
  const readable = stack.toLowerCase().replaceAll(/[^a-z0-9]+/gu, "-");
  return `${readable.slice(0, 60).replaceAll(/^-|-$/gu, "")}-${digest(stack).slice(0, 12)}`;
}

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 32);
}
