/** Decides which value each generated field of a chart gets. Pure. */
import { KeelsonError } from "../../../../internal/errors.ts";
import { lacksFixedText, randomPositions, type Samples, withWords, wordsAt } from "./generated-text.ts";

/** What the stack's state keeps of a generated field. */
export interface KeptValue {
  readonly value: unknown;
  /** The random words, if the rest of the text is fixed. */
  readonly words?: readonly string[];
  /** The field's entries in `regenerate`. */
  readonly generation: string;
  /** The value from before the last regeneration. The cluster has it until the new one is applied. */
  readonly replaced?: unknown;
}

/** A generated field. Base64 has been decoded. */
export interface Candidate {
  readonly id: string;
  readonly samples: readonly [unknown, unknown];
  readonly generation: string;
  /** Keeps the value as a whole, without looking for fixed text in it. */
  readonly isOpaque: boolean;
  readonly kept: KeptValue | undefined;
  /** The value in the cluster, if it was read and exists. */
  readonly live: unknown;
}

/**
 * Keeps each field's value from the cluster or else from the state, while the fixed text around random words follows the
 * chart. A new field that repeats a random word of an older field gets the kept word.
 *
 * @throws KeelsonError KEELSON_INVALID_CONSTRUCT if the random words of an earlier text cannot be found
 */
export function keepGenerated(
  chart: string,
  candidates: readonly Candidate[],
): ReadonlyMap<string, KeptValue> {
  const all = candidates.map((candidate) => {
    const texts = textsOf(candidate);
    const positions = texts === undefined ? [] : randomPositions(texts);
    const text = texts?.[0] ?? "";
    const fresh = positions.length === 0 ? [candidate.samples[0]] : (wordsAt(text, text, positions) ?? []);
    const earlier = isRegenerated(candidate) ? fresh : earlierParts(chart, candidate, positions);
    return { candidate, positions, text, fresh, earlier };
  });
  const pairs = (some: typeof all) =>
    some.flatMap(({ fresh, earlier = [] }) => earlier.map((part, at) => [fresh[at], part] as const));
  const known = new Map(pairs(all));
  // A regenerated word changes in every field that repeats it.
  const renewed = new Map(pairs(all.filter(({ candidate }) => isRegenerated(candidate))));
  return new Map(
    all.map(({ candidate, positions, text, fresh, earlier }) => {
      const { id, generation, kept, live } = candidate;
      const parts = fresh.map((part, at) => renewed.get(part) ?? earlier?.[at] ?? known.get(part) ?? part);
      const replaced = fresh.some((part) => renewed.has(part)) ? (live ?? kept?.value) : kept?.replaced;
      const words = parts.map(String);
      const content =
        positions.length === 0 ? { value: parts[0] } : { value: withWords(text, positions, words), words };
      return [id, { ...content, generation, ...(replaced !== undefined && { replaced }) }];
    }),
  );
}

/** Whether a value was kept as a whole although the chart now renders other fixed text in it. */
export function isOutdated(candidate: Candidate, { value, words }: KeptValue): boolean {
  const texts = textsOf(candidate);
  return (
    texts !== undefined && words === undefined && typeof value === "string" && lacksFixedText(value, texts)
  );
}

function textsOf({ samples: [one, other], isOpaque }: Candidate): Samples | undefined {
  return !isOpaque && typeof one === "string" && typeof other === "string" ? [one, other] : undefined;
}

/** A generation is `<entry of the object>/<entry of the field>`. Removing an entry keeps the value. */
function isRegenerated({ kept, generation }: Candidate): boolean {
  if (kept === undefined || kept.generation === generation || generation === "/") return false;
  const keepsOwn = generation.startsWith("/") && kept.generation.endsWith(generation);
  const keepsObjects = generation.endsWith("/") && kept.generation.startsWith(generation);
  return !keepsOwn && !keepsObjects;
}

function earlierValue({ kept, live }: Candidate): unknown {
  return live === undefined || live === kept?.replaced ? kept?.value : live;
}

function earlierParts(
  chart: string,
  candidate: Candidate,
  positions: readonly number[],
): readonly unknown[] | undefined {
  const { id, samples, kept } = candidate;
  const value = earlierValue(candidate);
  if (value === undefined) return undefined;
  if (positions.length === 0) return [value];
  const text = typeof value === "string" ? value : "";
  const words = kept?.words ?? [];
  if (words.length === positions.length && words.every((word) => text.includes(word))) return words;
  const found = wordsAt(text, String(samples[0]), positions);
  if (found !== undefined) return found;
  throw new KeelsonError(
    "KEELSON_INVALID_CONSTRUCT",
    `Cannot keep the generated value in "${id}" of chart "${chart}": the text around it has changed too much to find it`,
    {
      fix: `Pass the current value in the chart's values with lateSecret()${kept === undefined ? "" : `, or get a new one with regenerate: { "${id}": "1" }`}`,
    },
  );
}
