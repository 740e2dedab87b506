/** The value of a JSON text, or undefined if it is not JSON. The parser's error is dropped, as it may quote a secret. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
