/** Tells the random parts of a generated text from the rest, by comparing two renders of it. */

/** The same field in two renders. */
export type Samples = readonly [string, string];

/**
 * The positions of the random words in a text such as a URL or a config file. Empty if the text is random as a whole.
 */
export function randomPositions([one, other]: Samples): readonly number[] {
  const [left, right] = [split(one), split(other)];
  const differing = left.flatMap((part, index) => (part === right[index] ? [] : [index]));
  const hasFixedWord = left.some((part, index) => isWord(index) && part.length >= 3 && part === right[index]);
  return left.length === right.length && hasFixedWord && differing.every(isWord) ? differing : [];
}

/** The words of a text at some positions; undefined if it has not the same form as the sample. */
export function wordsAt(text: string, sample: string, positions: readonly number[]): string[] | undefined {
  const [parts, expected] = [split(text), split(sample)];
  const isAlike =
    parts.length === expected.length && parts.every((part, at) => isWord(at) || part === expected[at]);
  return isAlike ? positions.map((position) => parts[position] ?? "") : undefined;
}

/** A text with other words at some positions. */
export function withWords(text: string, positions: readonly number[], words: readonly string[]): string {
  return split(text)
    .map((part, index) => words[positions.indexOf(index)] ?? part)
    .join("");
}

/** Whether a kept text lacks the fixed beginning or end that both samples have. */
export function lacksFixedText(kept: string, [one, other]: Samples): boolean {
  // Keys, certificates and password hashes begin alike, but not always in the same way.
  if (/-----BEGIN|^LS0t|\$2[abxy]\$/u.test(one)) return false;
  const reverse = (text: string): string => text.split("").reverse().join("");
  return (
    !kept.startsWith(fixedStart(one, other)) ||
    !reverse(kept).startsWith(fixedStart(reverse(one), reverse(other)))
  );
}

/** Words are at the odd positions. A word is a PEM block, or what base64, UUIDs and bcrypt hashes consist of. */
function split(text: string): readonly string[] {
  return text.split(/(-----BEGIN [A-Z ]+-----[^-]+-----END [A-Z ]+-----|[\w+/.$-]+)/u);
}

function isWord(position: number): boolean {
  return position % 2 === 1;
}

/** Random text may agree by chance in a few more characters. */
function fixedStart(one: string, other: string): string {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length++;
  return one.slice(0, Math.max(0, length - 4));
}
