// The one YAML writer. The `yaml` package chooses each string's style, because other text would restart the components
// whose files hold it. Only a string that Go's parser would misread in that style becomes one escaped line.
import { Document, isPair, parseDocument, Scalar, visit } from "yaml";
import type { CreateNodeOptions, DocumentOptions, ScalarTag, SchemaOptions, ToStringOptions } from "yaml";
import { KeelsonError } from "../errors.ts";
import { needsEscapes, yamlSafeJson } from "./yaml-safe-json.ts";
import { resolveScalar } from "./yaml-scalars.ts";

/**
 * Writes a value as YAML in which Kubernetes reads every string unchanged. The options affect only the layout.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if a string is not valid Unicode
 */
export function yamlText(
  value: unknown,
  options: CreateNodeOptions & DocumentOptions & SchemaOptions & ToStringOptions = {},
): string {
  return documentText(new Document(value, { version: "1.1", ...options }), options);
}

/** Like `yamlText`, for a document that was parsed or edited. It keeps the comments. */
export function documentText(document: Document, options: ToStringOptions = {}): string {
  const { tags } = document.schema;
  document.schema.tags = tags.map((tag) => (tag.collection === undefined ? checked(tag) : tag));
  try {
    return document.toString(options);
  } finally {
    document.schema.tags = tags;
  }
}

function checked(tag: ScalarTag): ScalarTag {
  const { stringify } = tag;
  if (stringify === undefined) return tag;
  return {
    ...tag,
    stringify: (node, context, ...callbacks) => {
      const { value, type, source } = node;
      const text = stringify(node, context, ...callbacks);
      // An unquoted `yes` or `<<` in a parsed file must keep the meaning that it had for Go.
      if (typeof value !== "string" || (type === Scalar.PLAIN && source === value)) return text;
      if (/\p{Surrogate}/u.test(value)) throw notUnicode(context.doc, node);
      return readsBack(value, text, context.indent) ? text : yamlSafeJson(value);
    },
  };
}

/** A merge key, and the numbers that Go reads with a sign after their prefix. */
const specialWord = /^(?:<<|0_*[bo]_*[-+][\d_]+)$/u;

function readsBack(value: string, text: string, indent: string): boolean {
  if (needsEscapes(value)) return false;
  if (text === value) return resolveScalar(text) === value && !specialWord.test(text);
  if (!text.includes("\n")) return true;
  // Go takes a tab at the start of a block for indentation.
  if (/^[|>]/u.test(text) && /^\n*\t/u.test(value)) return false;
  if (text.startsWith("|") && /^\S/u.test(value)) return true;
  // The package itself loses blank lines, spaces and halves of characters when it spreads a string over lines.
  const list = parseDocument(`${indent.slice(2)}- ${text}\n`);
  return list.errors.length === 0 && list.get(0) === value && !/\p{Surrogate}/u.test(text);
}

function notUnicode(document: Document, scalar: Scalar): KeelsonError {
  let keys: readonly string[] = [];
  visit(document, (_, node, parents) => {
    if (node === scalar) keys = parents.filter(isPair).map(({ key }) => String(key));
  });
  return new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot write "${keys.join(".")}" as YAML: the string has half of a UTF-16 surrogate pair`,
    { fix: "Do not cut the string in the middle of a character, or repair it with toWellFormed()" },
  );
}
