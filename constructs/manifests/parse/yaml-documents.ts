import { Composer, CST, type Document, type ErrorCode, Parser, type YAMLError } from "yaml";
import { depthLimit } from "../../../internal/validation/input-limits.ts";
import { lexemesOf } from "./lexemes.ts";
import type { Fail } from "../../core/source.ts";

/** The most tokens in one YAML document. Each takes a few hundred bytes of memory, however short its text is. */
const tokenLimit = 2_000_000;

/** Yields the syntax tree of each YAML document, with every scalar still a string. */
export function* yamlDocuments(text: string, fail: Fail): Generator<Document.Parsed> {
  const composer = new Composer({ schema: "failsafe", uniqueKeys: false, resolveKnownTags: false });
  for (const document of composer.compose(tokensOf(text, fail), true, text.length)) {
    const error = document.errors.find((each) => !isAccepted(each));
    if (error !== undefined) fail(error.pos[0], ...explain(error, text));
    yield document;
  }
}

function* tokensOf(text: string, fail: Fail): Generator<CST.Token> {
  const parser = new Parser();
  let count = 0;
  let previous = "";
  const checkQuotes = quoteChecker(fail);
  for (const lexeme of lexemesOf(text)) {
    const start = parser.offset;
    // The lexer puts a marker before each plain scalar, and before the content of a block scalar.
    const isUnquoted = previous === CST.SCALAR;
    previous = lexeme;
    checkQuotes(lexeme, start, isUnquoted);
    if (isUnquoted && parser.stack.at(-1)?.type !== "block-scalar") checkIndentation(text, start, fail);
    for (const token of parser.next(lexeme)) {
      if (token.type === "document") count = 0;
      yield token;
    }
    if (parser.stack.length > depthLimit)
      fail(start, `it is nested deeper than ${depthLimit} levels`, seeLimits);
    if ((count += 1) > tokenLimit)
      fail(start, `one document has more than ${tokenLimit.toLocaleString("en")} YAML tokens`, seeLimits);
  }
  yield* parser.end();
}

const seeLimits = "Check that it is the right file. docs/reference/limits.md lists the limits";

/** The parser would report an unclosed quote where the string happens to end, which can be many lines later. */
function quoteChecker(fail: Fail): (lexeme: string, start: number, isUnquoted: boolean) => void {
  const fix = "Close the quote that opens on this line";
  let multilineStart: number | undefined;
  return (lexeme, start, isUnquoted) => {
    const isQuoted = !isUnquoted && /^["']/.test(lexeme);
    if (multilineStart !== undefined && /^[^\s,\]}#]/.test(lexeme))
      fail(multilineStart, "a quote is not closed, or text follows the closing quote", fix);
    if (isQuoted && (lexeme.length === 1 || lexeme.at(-1) !== lexeme[0]))
      fail(start, "a quote is not closed", fix);
    multilineStart = isQuoted && lexeme.includes("\n") ? start : undefined;
  };
}

/** YAML would make a no-break space part of the key, and so move the key to another mapping. */
function checkIndentation(text: string, start: number, fail: Fail): void {
  if (text[start] === "\u00A0" && /^ *$/.test(text.slice(text.lastIndexOf("\n", start) + 1, start)))
    fail(start, "it is indented with a no-break space", "Indent with ordinary spaces");
}

/** go-yaml also accepts a comment directly after a quote or a bracket. */
function isAccepted({ code, message }: YAMLError): boolean {
  return code === "MISSING_CHAR" && message.startsWith("Comments must be separated");
}

const indent = "Indent the line like the other entries of its mapping or list";
const quote = "Put the value in quotes";

/** The library's own messages may quote the text, which may hold a Secret. */
const explanations: Partial<Record<ErrorCode, readonly [problem: string, fix: string]>> = {
  TAB_AS_INDENT: ["it is indented with a tab", "Indent with spaces"],
  BAD_INDENT: ["the indentation is wrong, or a bracket is not closed", `${indent}, and close every bracket`],
  BAD_DQ_ESCAPE: [
    "a string in double quotes has an invalid escape",
    "Double the backslash, or use single quotes",
  ],
  BAD_SCALAR_START: ["a value starts with a character that YAML reserves", quote],
  BLOCK_AS_IMPLICIT_KEY: [
    'a value contains ": ", or the next line is indented too far',
    `${quote}, or correct the indentation`,
  ],
  MULTILINE_IMPLICIT_KEY: [
    'a key is not followed by ": "',
    'Write "key: value", or start a comment with "#"',
  ],
};

function explain({ code, pos }: YAMLError, text: string): readonly [problem: string, fix: string] {
  const rest = text.slice(pos[0], pos[0] + 7);
  if (rest.startsWith("```")) return ["it contains a Markdown code fence", "Remove the lines with ```"];
  if (/^(<{7}|={7}|>{7})/.test(rest)) return ["it contains merge conflict markers", "Resolve the conflict"];
  if (rest.startsWith("//")) return ['it contains a comment that starts with "//"', "Remove the comment"];
  if (/^[^\n:]*:\u00A0/.test(text.slice(pos[0], pos[0] + 1024)))
    return ["a no-break space follows a colon", "Replace it with an ordinary space"];
  return (
    explanations[code] ?? [
      "it is not valid YAML",
      "Check the indentation, colons, commas, quotes and brackets on this line and the one before it",
    ]
  );
}
