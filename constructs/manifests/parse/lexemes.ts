import { CST, Lexer } from "yaml";

/**
 * Yields the lexemes of a YAML text. The specification requires the continuation lines of quoted strings, `[…]` and
 * `{…}` to be indented. go-yaml does not, and published charts rely on that. So where the lexer stops at such a line, a
 * new lexer continues as if the value were at the top level of a document, which needs no indentation.
 */
export function* lexemesOf(text: string): Generator<string> {
  let lexemes = new Lexer().lex(text);
  let [offset, restartedAt, brackets, isUnquoted] = [0, -1, 0, false];
  for (let next = lexemes.next(); next.done !== true; next = lexemes.next()) {
    const lexeme = next.value;
    const type: string | null = isUnquoted ? null : CST.tokenType(lexeme);
    if (offset > restartedAt && isCutOff(lexeme, type) && !isDocumentMarker(text, offset)) {
      restartedAt = offset;
      lexemes = lexWithin(brackets, text.slice(offset));
      continue;
    }
    if (type === "flow-seq-start" || type === "flow-map-start") brackets += 1;
    if (type === "flow-seq-end" || type === "flow-map-end") brackets = Math.max(0, brackets - 1);
    if (type === "flow-error-end") brackets = 0;
    isUnquoted = type === "scalar";
    if (!markers.has(lexeme)) offset += lexeme.length;
    yield lexeme;
  }
}

/** The lexemes that are not part of the text. */
const markers: ReadonlySet<string> = new Set([CST.DOCUMENT, CST.FLOW_END, CST.SCALAR]);

function isCutOff(lexeme: string, type: string | null): boolean {
  if (type === "single-quoted-scalar") return countBefore(lexeme, lexeme.length, "'") % 2 === 0;
  if (type !== "double-quoted-scalar") return type === "flow-error-end";
  return (
    lexeme.length === 1 || !lexeme.endsWith('"') || countBefore(lexeme, lexeme.length - 1, "\\") % 2 === 1
  );
}

/** How often a character is repeated directly before `end`, not counting the opening quote. */
function countBefore(lexeme: string, end: number, character: string): number {
  let start = end;
  while (start > 1 && lexeme[start - 1] === character) start -= 1;
  return end - start;
}

function isDocumentMarker(text: string, offset: number): boolean {
  return /^\n(---|\.\.\.)\s/.test(text.slice(offset - 1, offset + 4));
}

/** Lexes text that starts inside a number of open brackets. */
function lexWithin(brackets: number, text: string): ReturnType<Lexer["lex"]> {
  const lexer = new Lexer();
  Array.from(lexer.lex(`--- ${"[".repeat(brackets)}\n`, true));
  return lexer.lex(text);
}
