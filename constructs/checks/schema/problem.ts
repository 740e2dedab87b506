/** A schema violation in a manifest. */
export interface Problem {
  readonly code: "unknown-field" | "wrong-type" | "missing-field" | "invalid-value" | "duplicate-item";
  /** The dotted field path, such as `spec.ports.0.port`. */
  readonly path: string;
  readonly message: string;
  readonly fix: string;
  /** Whether the value is an empty string in place of one of an enum's values. @default false */
  readonly isEmptyEnum?: boolean;
}

/** Quotes a value for a message, and truncates it if it is long. */
export function quote(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length > 60 ? `${text.slice(0, 59)}…` : text;
}

/** Describes a value and its type for a message. */
export function describe(value: unknown): string {
  if (Array.isArray(value)) return "a list";
  if (typeof value === "object") return "an object";
  if (typeof value === "string") return `the string ${quote(value)}`;
  return `the ${typeof value} ${quote(value)}`;
}
