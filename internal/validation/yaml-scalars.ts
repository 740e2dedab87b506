/**
 * The value of an unquoted YAML scalar, by the rules of go-yaml v2, which kubectl and Helm use through
 * sigs.k8s.io/yaml. They are those of YAML 1.1, except that dates and base 60 numbers such as `22:30` stay strings.
 * Integers are returned as bigint, so that the caller can tell whether a number holds them exactly.
 */
export function resolveScalar(text: string): string | number | bigint | boolean | null {
  const word = words.get(text);
  if (word !== undefined) return word;
  if (!/^[-+.\d]/.test(text)) return text;
  if (text.startsWith(".") && /(?<!\d)_|_(?!\d)/.test(text)) return text;
  const digits = text.replaceAll("_", "");
  return integerOf(digits) ?? floatOf(digits) ?? text;
}

const spellings: readonly (readonly [boolean | number | null, string])[] = [
  [true, "y Y yes Yes YES true True TRUE on On ON"],
  [false, "n N no No NO false False FALSE off Off OFF"],
  [null, " ~ null Null NULL"],
  [Number.NaN, ".nan .NaN .NAN"],
  [Infinity, ".inf .Inf .INF +.inf +.Inf +.INF"],
  [-Infinity, "-.inf -.Inf -.INF"],
];

const words = new Map(spellings.flatMap(([value, all]) => all.split(" ").map((word) => [word, value])));

function integerOf(text: string): bigint | undefined {
  const [, sign, digits] = /^([-+]?)(0x[\da-f]+|0b[01]+|0o?[0-7]+|0|[1-9]\d{0,19})$/i.exec(text) ?? [];
  if (digits === undefined) return undefined;
  const value = BigInt(digits.replace(/^0(?=\d)/, "0o")) * (sign === "-" ? -1n : 1n);
  // Go tries int64 first and then uint64, which takes no sign.
  return value >= -(2n ** 63n) && value < 2n ** (sign === "" ? 64n : 63n) ? value : undefined;
}

function floatOf(text: string): number | undefined {
  const isFloat = /^[-+]?(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i.test(text);
  return isFloat && Number.isFinite(Number(text)) ? Number(text) : undefined;
}
