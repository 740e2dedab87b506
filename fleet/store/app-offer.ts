import { type StoredFormat, migrateToNewest } from "../../internal/validation/stored-format.ts";
import type { ResolvedWave } from "../waves/resolve.ts";
import type { RolloutRules } from "../waves/waves.ts";
import type { Inventory } from "../../delivery/index.ts";

/** The release that a program has rendered for one cluster. */
export interface ClusterOffer {
  readonly release: string;
  readonly clusterId: string;
  readonly inventory: Inventory;
}

/**
 * The releases and rollout settings that a program has rendered for an app. The release store keeps them for `keelson
 * fleet`.
 */
export interface AppOffer {
  readonly version: 2;
  /** The ID of the `keelson fleet` run that rendered it. Empty if Pulumi was run directly. */
  readonly run: string;
  /** Higher for an app that the program declares later, and that may therefore depend on the others. @default 0 */
  readonly position?: number;
  readonly clusters: Readonly<Record<string, ClusterOffer>>;
  readonly waves: readonly ResolvedWave[];
  readonly rules: RolloutRules;
  /**
   * The digests in the lock at that time. Other stacks that share the store cannot see the lock, and must not prune
   * these.
   */
  readonly locked: readonly string[];
}

const format: StoredFormat = {
  what: "the record of an app's rendered releases",
  steps: [(first) => ({ ...first, locked: [] })],
};

/**
 * Parses a stored offer.
 *
 * @throws KeelsonError KEELSON_NOT_SUPPORTED if a newer keelson wrote it
 */
export function readOffer(record: unknown): AppOffer {
  return migrateToNewest(format, record) as AppOffer;
}
