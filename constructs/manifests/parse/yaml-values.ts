import {
  type Alias,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  type ParsedNode,
  type Scalar,
  type YAMLMap,
} from "yaml";
import { depthLimit } from "../../../internal/validation/input-limits.ts";
import { resolveScalar } from "../../../internal/validation/yaml-scalars.ts";
import { isPlainObject, isReservedKey, type Json } from "../../values/json.ts";
import type { Fail } from "../../core/source.ts";

/** How much the aliases of one input may add to it, in values and in characters. */
const aliasLimits = { values: 1_000_000, characters: 64 * 1024 * 1024 };

/** Converts the YAML documents of one input to JSON, as sigs.k8s.io/yaml does. */
export class YamlValues {
  readonly #fail: Fail;
  readonly #offsets = new WeakMap<object, number>();
  /** An anchor maps to undefined while its own value is being converted. */
  readonly #anchors = new Map<string, Json | undefined>();
  readonly #expanded = { values: 0, characters: 0 };
  #start = 0;

  constructor(fail: Fail) {
    this.#fail = (offset, problem, fix) => fail(this.#start + offset, problem, fix);
  }

  /** Converts the root node of a document. The offsets of its nodes count from `start` in the text. */
  convert(root: ParsedNode | null, start: number): Json {
    this.#start = start;
    this.#anchors.clear();
    if (isMap(root)) this.#checkIsOneObject(root);
    return this.#value(root, 0);
  }

  /** Where a converted mapping starts in the text. */
  offsetOf(value: unknown): number | undefined {
    return isPlainObject(value) ? this.#offsets.get(value) : undefined;
  }

  /** kubectl would keep only the last object, and the other one would then be pruned. */
  #checkIsOneObject({ items }: YAMLMap.Parsed): void {
    const second = (name: string) => items.filter(({ key }) => isScalar(key) && key.source === name)[1]?.key;
    const kind = second("kind");
    if (kind !== undefined && second("metadata") !== undefined)
      this.#fail(kind.range[0], "one document has two objects", 'Separate the objects with a line "---"');
  }

  #value(node: ParsedNode | null, depth: number, field?: string): Json {
    if (node === null) return null;
    if (isAlias(node)) return this.#expand(node, depth);
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, undefined);
    let value: Json;
    if (isScalar(node)) value = this.#scalar(node, field);
    else if (isSeq(node)) value = node.items.map((item) => this.#value(item, depth + 1));
    else value = this.#mapping(node, depth);
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, value);
    return value;
  }

  /** Of duplicate keys the last one counts. A merge key overwrites the keys before it, unlike in the specification. */
  #mapping(node: YAMLMap.Parsed, depth: number): Json {
    const entries: (readonly [string, Json])[] = [];
    for (const { key, value } of node.items) {
      if (isScalar(key) && key.type === "PLAIN" && key.source === "<<") {
        for (const merged of [this.#value(value, depth)].flat().reverse()) {
          if (!isPlainObject(merged))
            this.#fail(
              key.range[0],
              'the value of "<<" is not a mapping',
              "Merge a mapping, as in <<: *name",
            );
          for (const entry of Object.entries(merged)) entries.push(entry);
        }
      } else {
        const name = this.#key(key, depth);
        entries.push([name, this.#value(value, depth + 1, name)]);
      }
    }
    const mapping = Object.fromEntries(entries);
    this.#offsets.set(mapping, this.#start + node.range[0]);
    return mapping;
  }

  #key(node: ParsedNode, depth: number): string {
    const key = this.#value(node, depth + 1);
    if (typeof key === "string" && isReservedKey(key))
      this.#fail(node.range[0], `cdk8s cannot render a key named "${key}"`, "Rename the key");
    if (typeof key !== "object") return String(key);
    return this.#fail(
      node.range[0],
      key === null ? "a key is null" : "a key is a mapping or a list, as in an unrendered {{ template }}",
      key === null ? "Put the key in quotes" : "Render the template first, or put the value in quotes",
    );
  }

  #scalar(node: Scalar.Parsed, field: string | undefined): Json {
    const value = this.#resolve(node);
    const refuse = (problem: string): never => this.#fail(node.range[0], problem, "Put the value in quotes");
    if (typeof value === "number" && !Number.isFinite(value)) refuse("JSON has no infinity and no NaN");
    if (typeof value !== "bigint") return value;
    // The bounds in a CRD's schema are floating-point numbers for the API server too.
    if (String(Number(value)) !== String(value) && field !== "maximum" && field !== "minimum")
      refuse("an integer is too large for JavaScript to represent exactly");
    return Number(value);
  }

  #resolve({ source, tag, type, range }: Scalar.Parsed): ReturnType<typeof resolveScalar> {
    if (tag === undefined) return type === "PLAIN" ? resolveScalar(source) : source;
    const name = tag.replace("tag:yaml.org,2002:", "!!");
    if (name === "!!binary") return Buffer.from(source, "base64").toString();
    const allowed = taggedTypes.get(name);
    if (allowed === undefined) return source;
    const value = resolveScalar(source);
    if (allowed.includes(value === null ? "null" : typeof value)) return value;
    return this.#fail(
      range[0],
      `a value does not match its tag ${name}`,
      "Correct the value or remove the tag",
    );
  }

  #expand({ source, range }: Alias.Parsed, depth: number): Json {
    const refuse = (problem: string, fix: string): never => this.#fail(range[0], problem, fix);
    const copy = (value: Json, level: number): Json => {
      this.#expanded.values += 1;
      if (typeof value === "string") this.#expanded.characters += value.length;
      if (this.#expanded.values > aliasLimits.values || this.#expanded.characters > aliasLimits.characters)
        refuse("its aliases expand to more than 1,000,000 values or 64 MiB", "Use fewer nested aliases");
      if (level > depthLimit)
        refuse(`it is nested deeper than ${depthLimit} levels`, "Use fewer nested aliases");
      if (typeof value !== "object" || value === null) return value;
      if (Array.isArray(value)) return value.map((item: Json) => copy(item, level + 1));
      for (const key of Object.keys(value)) this.#expanded.characters += key.length;
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, copy(item, level + 1)]));
    };
    const target = this.#anchors.get(source);
    if (target !== undefined) return copy(target, depth);
    return this.#anchors.has(source)
      ? refuse("an alias refers to the value that contains it", "Remove the alias")
      : refuse(
          "an alias has no anchor before it in the same document",
          'Define the anchor, or put a value that starts with "*" in quotes',
        );
  }
}

const taggedTypes = new Map([
  ["!!int", ["bigint"]],
  ["!!float", ["bigint", "number"]],
  ["!!bool", ["boolean"]],
  ["!!null", ["null"]],
]);
