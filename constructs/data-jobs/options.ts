import type { DataJobProps } from "./props.ts";

/** Converts `config` to the strings that both operators expect. */
export function optionsOf({ config = {} }: DataJobProps): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(config).map(([key, value]) => [key, String(value)]));
}

/** A path in the image becomes a `local://` URI. */
export function uriOf(file: string): string {
  return file.startsWith("/") ? `local://${file}` : file;
}
