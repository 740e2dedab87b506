/** JSON leaves these characters unescaped. Go's YAML parser rejects some, and takes others for line breaks. */
const unsafe = /[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/gu;

/** JSON for readers that parse it as YAML: Helm, server-side apply, and the configuration files of add-ons. */
export function yamlSafeJson(value: unknown, indent?: number): string {
  return JSON.stringify(value, undefined, indent).replaceAll(
    unsafe,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Whether a text has a character that must be escaped in YAML, although it need not be in JSON. */
export function needsEscapes(text: string): boolean {
  return text.search(unsafe) !== -1;
}
