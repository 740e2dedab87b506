/**
 * Parses YAML with js-yaml, which is several times faster than `yaml` on the megabytes of CRDs that charts have. It
 * declines everything for which `yamlDocuments` or `YamlValues` has a rule or an error of its own.
 */
import {
  COLLECTION_STYLE,
  type Event,
  EVENT_ID,
  getScalarValue,
  parseEvents,
  SCALAR_STYLE,
  YAMLException,
} from "js-yaml";
import { resolveScalar } from "../../../internal/validation/yaml-scalars.ts";
import { isReservedKey, type Json } from "../../values/json.ts";

/** The mapping of a document that is not empty, and its offset in the text. */
export interface SimpleDocument {
  readonly value: Json;
  readonly offset: number;
}

/** Undefined unless each document is empty or a mapping without anchors, tags, repeated keys or the items of a List. */
export function parseSimpleYaml(text: string): readonly SimpleDocument[] | undefined {
  if (text.length > maxCharacters || unusualTexts.some((each) => each.test(text))) return undefined;
  try {
    return new EventReader(text).documents();
  } catch (error) {
    if (error instanceof YAMLException || error instanceof Declined) return undefined;
    throw error;
  }
}

/** js-yaml holds all events of a text in memory. */
const maxCharacters = 2 * 1024 * 1024;

/** Where the two libraries differ. */
const unusualTexts = [
  // A directive, or the marker for the end of a document.
  /^(%|\.\.\.)/m,
  // A tab at the start of a line, or in one that has no content.
  /^\t|^ +\t[\t ]*(#|$)/m,
  // A block scalar that states its indentation.
  /[|>][-+]?\d[-+]?[\t ]*(#|$)/m,
  // An explicit key after a closing quote or bracket.
  /["'\]}][\t ]*\?\s/,
  // An empty line after an escaped line break.
  /\\\n *\n/,
];

class Declined extends Error {}

class EventReader {
  readonly #text: string;
  readonly #events: readonly Event[];
  #position = 0;

  constructor(text: string) {
    this.#text = text;
    this.#events = parseEvents(text, {});
  }

  documents(): readonly SimpleDocument[] {
    const documents: SimpleDocument[] = [];
    while (this.#events[this.#position]?.type === EVENT_ID.DOCUMENT) {
      const root = this.#events[(this.#position += 1)];
      const [value = null] = this.#items();
      if (value === null) continue;
      if (root?.type !== EVENT_ID.MAPPING || Object.hasOwn(value as object, "items")) throw new Declined();
      documents.push({ value, offset: root.start });
    }
    return documents;
  }

  #value(): Json {
    const event = this.#events[this.#position];
    this.#position += 1;
    if (event === undefined || !("tagStart" in event) || event.tagStart !== -1 || event.anchorStart !== -1)
      throw new Declined();
    if (event.type === EVENT_ID.MAPPING) return this.#mapping(event.style === COLLECTION_STYLE.BLOCK);
    if (event.type === EVENT_ID.SEQUENCE) return this.#items();
    const source = getScalarValue(this.#text, event);
    return event.style === SCALAR_STYLE.PLAIN ? plainValue(source) : source;
  }

  #items(): readonly Json[] {
    const items = [];
    while (!this.#takeEnd()) items.push(this.#value());
    return items;
  }

  #mapping(isBlock: boolean): Json {
    const mapping: Record<string, Json> = {};
    while (!this.#takeEnd()) {
      if (isBlock && !this.#startsLine()) throw new Declined();
      const key = this.#value();
      if (typeof key !== "string" || key === "<<" || isReservedKey(key) || Object.hasOwn(mapping, key))
        throw new Declined();
      mapping[key] = this.#value();
    }
    return mapping;
  }

  /** js-yaml also accepts a key directly after the last item of a list. */
  #startsLine(): boolean {
    const key = this.#events[this.#position];
    if (key?.type !== EVENT_ID.SCALAR) return false;
    const lineStart = this.#text.lastIndexOf("\n", key.valueStart) + 1;
    return key.valueStart >= lineStart && /^[- ]*["']?$/.test(this.#text.slice(lineStart, key.valueStart));
  }

  #takeEnd(): boolean {
    const isEnd = this.#events[this.#position]?.type === EVENT_ID.POP;
    if (isEnd) this.#position += 1;
    return isEnd;
  }
}

function plainValue(source: string): Json {
  // A no-break space here is meant as indentation.
  if (source.startsWith("\u00A0")) throw new Declined();
  const value = resolveScalar(source);
  if (typeof value !== "number" && typeof value !== "bigint") return value;
  if (Math.abs(Number(value)) <= Number.MAX_SAFE_INTEGER) return Number(value);
  throw new Declined();
}
