import fc from "fast-check";

const words = String.raw`y no On null ~ << = --- ... % - ? : # [ ] { } , | > & * ! @ ' " \ \n $A 2026-1-1 12:30 .inf é 😀`;
const spaces = [" ", " ", "\t", "\n", "\n", "\n \n"];
const controls = Array.from("\r\0\u001B\u007F\u0085\u009F\u00A0\u2028\u2029\uFEFF\uFFFE");
const long = ["Welcome to the staging system of the shop", "x".repeat(70), "😀".repeat(30)];

/** Distinct strings that YAML writers tend to get wrong. The same seed gives the same strings. */
export function awkwardStrings(count: number, seed = 1): readonly string[] {
  const of = (maxLength: number, ...groups: readonly (readonly string[])[]): fc.Arbitrary<string> =>
    fc.string({ unit: fc.oneof(...groups.map((group) => fc.constantFrom(...group))), maxLength });
  const text = fc.oneof(
    of(2, words.split(" ")),
    of(4, "0 1 7 9 0x 0X 0o 0O 0b 0B e E _ . - + :".split(" ")),
    of(8, spaces, words.split(" ")),
    of(10, spaces, spaces, long, words.split(" ")),
    of(10, spaces, long, ["\u001B", "\r"]),
    of(6, spaces, long, controls),
    fc.string({ unit: "binary" }),
  );
  return [...new Set(fc.sample(text, { seed, numRuns: count * 3 }))].slice(0, count);
}
