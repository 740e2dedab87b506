import { yamlText } from "../../internal/validation/yaml-text.ts";

/**
 * Writes manifests in the layout of cdk8s. `yamlText` spends most of its time deciding how to quote each scalar, so this
 * class asks it once per distinct scalar, caches the answer and only adds indentation. A document that needs more than
 * that is delegated as a whole.
 */
export class YamlWriter {
  readonly #words = new Map<unknown, string | undefined>();
  /** cdk8s writes a YAML alias for an object that appears twice in a document. */
  readonly #seen = new Set<object>();

  stringify(documents: readonly unknown[]): string {
    const texts = documents.map((document) => {
      this.#seen.clear();
      const parts: string[] = [];
      const isWritten = isBlock(document) && this.#block(document, "", "", parts);
      return isWritten ? parts.join("") : manifestText(document);
    });
    return texts.join("---\n");
  }

  /**
   * Appends the lines of a list or mapping, the first one after `start`. Returns false if `yamlText` must write the
   * document.
   */
  #block(block: object, start: string, indent: string, parts: string[]): boolean {
    const isList = Array.isArray(block);
    const keys = Object.keys(block);
    if (this.#seen.has(block) || (isList && keys.length !== block.length)) return false;
    this.#seen.add(block);
    if (keys.length === 0) parts.push(start === "" ? "" : " ", isList ? "[]\n" : "{}\n");
    const deeper = `${indent}  `;
    return keys.every((key, index) => {
      const name = isList ? "-" : this.#word(key);
      if (name === undefined) return false;
      parts.push(index === 0 ? start : indent, name, isList ? "" : ":");
      const value = (block as Readonly<Record<string, unknown>>)[key];
      if (isBlock(value)) return this.#block(value, isList ? " " : `\n${deeper}`, deeper, parts);
      const word = this.#word(value);
      if (word !== undefined) parts.push(" ", word, "\n");
      return word !== undefined;
    });
  }

  #word(value: unknown): string | undefined {
    // A Map does not distinguish -0 from 0.
    if (Object.is(value, -0)) return undefined;
    const known = this.#words.get(value);
    if (known !== undefined) return known;
    const word = formatScalar(value);
    this.#words.set(value, word);
    return word;
  }
}

function manifestText(document: unknown): string {
  return document === undefined ? "\n" : yamlText(document, { keepUndefined: true, lineWidth: 0 });
}

function isBlock(value: unknown): value is object {
  if (typeof value !== "object" || value === null) return false;
  return Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
}

/** Formats a scalar. Returns undefined if its YAML form depends on where it appears. */
function formatScalar(value: unknown): string | undefined {
  const isWord =
    typeof value === "string" ? !contextDependent.test(value) : ["number", "boolean"].includes(typeof value);
  if (!isWord) return undefined;
  const word = manifestText([value]).slice("- ".length, -1);
  return word.length > longestKey ? undefined : word;
}

/** Matches multi-line strings, YAML directives, document markers, and invalid Unicode, whose error names the place. */
const contextDependent = /\n|^(?:%|---|\.\.\.)|\p{Surrogate}/mu;

/** YAML writes longer keys in the explicit `? key` form. */
const longestKey = 1024;
