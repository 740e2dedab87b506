import type { ArtifactRecord } from "../../../internal/toolchain/bundle/bundle.ts";
import { isValueRecord, unwrapSecret, reveal, type Value } from "./values.ts";

/**
 * Merges the artifact records in a resource's inputs and previous outputs. Earlier values take precedence, so that a
 * worker follows its control plane.
 */
export function recordedArtifacts(values: readonly Value[]): ArtifactRecord | undefined {
  const records = values.map((value) => {
    const plain = unwrapSecret(value);
    return isValueRecord(plain)
      ? (reveal(plain["artifacts"] ?? null) as ArtifactRecord | null | undefined)
      : undefined;
  });
  return records.reduceRight<ArtifactRecord | undefined>(
    (all, each) => withArtifacts(all, each ?? undefined),
    undefined,
  );
}

/** Merges two records. The second takes precedence. */
export function withArtifacts(
  before: ArtifactRecord | undefined,
  now: ArtifactRecord | undefined,
): ArtifactRecord | undefined {
  if (before === undefined || now === undefined) return now ?? before;
  return { origin: now.origin, digests: { ...before.digests, ...now.digests } };
}

/**
 * The digests that a worker records itself because its control plane lacks them, such as those of another architecture.
 */
export function withoutArtifacts(used: ArtifactRecord, known: ArtifactRecord | undefined): ArtifactRecord {
  const own = Object.entries(used.digests).filter(([name]) => known?.digests[name] === undefined);
  return { origin: used.origin, digests: Object.fromEntries(own) };
}
