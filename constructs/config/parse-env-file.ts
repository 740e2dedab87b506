// The syntax is Docker Compose's: https://docs.docker.com/reference/compose-file/services/#env_file-format
// Node's parseEnv and the dotenv package skip lines that they cannot read, and cut a password at its first "#".
import { KeelsonError } from "../../internal/errors.ts";
import { dataLimit, requestLimit, type SizeLimit } from "../core/size-limits.ts";
import { type Fail, lineFinder, unreadable } from "../core/source.ts";

/** What a file is read against. */
export interface EnvFileContext {
  /** The variables of earlier files. */
  readonly earlier: ReadonlyMap<string, string>;
  /** The keys that get their values elsewhere, and so need none in the file. */
  readonly supplied: readonly string[];
}

/** The variables have outgrown a ConfigMap or Secret. */
export class OversizeError extends KeelsonError {}

/**
 * Parses a `.env` file, and returns its variables together with the earlier ones. Unlike Compose, it never reads the
 * process environment, so every computer renders the same objects.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT with the line, but without the value, which may be a secret
 */
export function parseEnvFile(
  content: string,
  source: string,
  context: EnvFileContext,
): ReadonlyMap<string, string> {
  const text = content.replaceAll(/\r\n?/g, "\n");
  const variables = new Map<string, string>();
  // A character takes at least one byte. The exact size is checked later, with the rest of the data.
  const sizes = { names: 0, values: 0 };
  const set = (name: string, value: string): void => {
    sizes.names += variables.has(name) ? 0 : `"${name}":""`.length;
    sizes.values += value.length - (variables.get(name)?.length ?? 0);
    variables.set(name, value);
  };
  for (const [name, value] of context.earlier) set(name, value);
  const fail: Fail = (offset, problem, fix) => {
    throw unreadable(source, lineFinder(text)(offset), problem, fix);
  };
  for (let offset = skipComments(text, 0); offset < text.length; offset = skipComments(text, offset)) {
    const start = offset;
    const refuse: Refuse = (problem, fix) => fail(start, problem, fix);
    const limit: Scope["limit"] = (size, { bytes, rule, fix }) => {
      if (size <= bytes) return;
      const { code, message } = unreadable(
        source,
        lineFinder(text)(start),
        `the variables are too large, because ${rule}`,
        fix,
      );
      throw new OversizeError(code, message, { fix });
    };
    const [head = "", name = "", separator = ""] =
      matchAt(assignment, text, offset) ??
      refuse(
        "it is not an assignment",
        "Write NAME=value, start a comment with #, and quote a value that has several lines",
      );
    offset += head.length;
    if (separator === "") {
      if (context.supplied.includes(name)) continue;
      refuse(
        "it has no value, and keelson does not take one from the environment",
        "Write NAME=value, or set the key in data. Quote a value that has several lines",
      );
    }
    const { value, end } = readValue(text, offset, { variables, refuse, limit });
    set(name, value);
    limit(sizes.values, dataLimit);
    limit(sizes.names, requestLimit);
    offset = end;
  }
  return variables;
}

type Refuse = (problem: string, fix: string) => never;

interface Scope {
  readonly variables: ReadonlyMap<string, string>;
  readonly refuse: Refuse;
  readonly limit: (size: number, limit: SizeLimit) => void;
}

const assignment = /(?:export[^\S\n]+)?([\w.-]+)(?:[^\S\n]*([=:])[^\S\n]*|[^\S\n]*(?=\n|$))/y;

function matchAt(pattern: RegExp, text: string, offset: number): RegExpExecArray | undefined {
  pattern.lastIndex = offset;
  return pattern.exec(text) ?? undefined;
}

function skipComments(text: string, start: number): number {
  let offset = start;
  for (let found; (found = matchAt(/\s+|#[^\n]*/y, text, offset));) offset += found[0].length;
  return offset;
}

function readValue(
  text: string,
  start: number,
  scope: Scope,
): { readonly value: string; readonly end: number } {
  const quote = text.charAt(start);
  if (quote !== '"' && quote !== "'") {
    const line = matchAt(/[^\n]*/y, text, start)?.[0] ?? "";
    // The space before the comment of an empty value belongs to the assignment.
    const comment = `${text.charAt(start - 1)}${line}`.search(/\s#/);
    return {
      value: interpolate((comment === -1 ? line : line.slice(0, comment)).trimEnd(), scope),
      end: start + line.length,
    };
  }
  const end = closingQuote(text, start);
  if (matchAt(/['"][^\S\n]*(#|\n|$)/y, text, end) === undefined) {
    scope.refuse(
      `the value does not end with its closing ${quote}`,
      `Close the quotes at the end of the value, and write \\${quote} for a quote inside it`,
    );
  }
  const inner = text.slice(start + 1, end);
  if (quote === "'")
    return { value: inner.replaceAll(/\\(.)/gs, (both, next) => (next === "'" ? "'" : both)), end: end + 1 };
  const unescaped = inner.replaceAll(/\\(.)/gs, (both, next: string) => escapes.get(next) ?? both);
  return { value: interpolate(unescaped, scope), end: end + 1 };
}

const escapes = new Map(Object.entries({ n: "\n", r: "\r", t: "\t", "\\": "\\", '"': '"', $: "$$" }));

/** Returns an offset beyond the text if the quotes are not closed. */
function closingQuote(text: string, start: number): number {
  let offset = start + 1;
  while (offset < text.length && text[offset] !== text[start]) offset += text[offset] === "\\" ? 2 : 1;
  return offset;
}

const literally = "For a literal $, put the value in single quotes or write $$";

/** Replaces `$NAME`, `${NAME}` and the forms with a default, an alternative or a requirement. */
function interpolate(text: string, scope: Scope): string {
  let result = "";
  for (let offset = 0; offset < text.length;) {
    scope.limit(result.length, dataLimit);
    const [token = "", name] = matchAt(/\$\$|\$\{|\$([A-Za-z_]\w*)|\$|[^$]+/y, text, offset) ?? [];
    if (token === "${") {
      const end = closingBrace(text, offset, scope.refuse);
      result += substitute(text.slice(offset + 2, end), scope);
      offset = end + 1;
      continue;
    }
    result += name === undefined ? token.replace("$$", "$") : substitute(name, scope);
    offset += token.length;
  }
  return result;
}

function closingBrace(text: string, start: number, refuse: Refuse): number {
  let depth = 0;
  for (let offset = start + 1; offset < text.length && depth < 20; offset += 1) {
    if (text[offset] === "{") depth += 1;
    if (text[offset] === "}" && (depth -= 1) === 0) return offset;
  }
  return refuse('a "${" in the value is not closed', literally);
}

function substitute(expression: string, scope: Scope): string {
  const [, name = "", colon, operator, word = ""] =
    /^([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?$/s.exec(expression) ??
    scope.refuse('a "${…}" in the value is not a valid reference to a variable', literally);
  const found = scope.variables.get(name);
  const value = colon === ":" && found === "" ? undefined : found;
  if (operator === "+") return value === undefined ? "" : interpolate(word, scope);
  if (operator === "-") return value ?? interpolate(word, scope);
  // The name may be a part of a password.
  return (
    value ??
    scope.refuse(
      "the value refers to a variable that no earlier line sets",
      `Set the variable above this line, or give it a default with \${NAME:-default}. ${literally}`,
    )
  );
}
