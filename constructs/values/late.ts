import { App } from "cdk8s";
import type { Construct } from "constructs";
import { KeelsonError } from "../../internal/errors.ts";
import { isPlainObject } from "../../internal/validation/is-record.ts";

/** The symbol that marks a late value. All copies of this package share it. */
export const lateMark: unique symbol = Symbol.for("keelson.late");

/**
 * A value that is known only during deployment, such as the password of a new database. `late()` and `lateSecret()`
 * from `keelson/stacks` create one from a Pulumi Output. Names, keys, selectors and ports cannot be late.
 */
export interface Late<T> {
  readonly [lateMark]: LateSource;
  /** True if the value may appear only in Secret objects. */
  readonly secret: boolean;
  /** Carries the value's type for the compiler. It is never set. */
  readonly type?: T;
}

/** A part of a manifest in which each string, number and boolean may be late. */
export type WithLate<T> = T extends object ? { readonly [K in keyof T]: WithLate<T[K]> } : T | Late<T>;

/** The source of a late value: a deployment engine's own deferred value, a hash of other values, or a checked value. */
export type LateSource =
  | { readonly kind: "value"; readonly value: unknown }
  | { readonly kind: "checked"; readonly of: Late<unknown>; readonly check: (value: unknown) => void }
  | { readonly kind: "digest"; readonly of: Readonly<Record<string, string | Late<string>>> };

/**
 * Wraps a value that a deployment engine resolves. This is for engine authors; Pulumi programs use `late()` from
 * `keelson/stacks`.
 */
export function lateValue<T>(value: unknown, options: { readonly secret: boolean }): Late<T> {
  return new LateValue<T>({ kind: "value", value }, options.secret);
}

/**
 * Returns a hash of the values, computed after they resolve. The hash is not a secret, so it may appear in any object.
 */
export function lateDigest(of: Readonly<Record<string, string | Late<string>>>): Late<string> {
  return new LateValue<string>({ kind: "digest", of }, false);
}

/** Returns the same value, which the engine passes to `check` before it uses it. `check` throws to reject it. */
export function lateChecked<T>(of: Late<T>, check: (value: unknown) => void): Late<T> {
  return new LateValue<T>({ kind: "checked", of, check }, of.secret);
}

/** Lists the late values in plain data, each with its dotted path below `path`. */
export function latesIn(value: unknown, path: string): readonly (readonly [string, Late<unknown>])[] {
  if (isLate(value)) return [[path, value]];
  if (!Array.isArray(value) && !isPlainObject(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) => latesIn(inner, `${path}.${key}`));
}

/** Returns true for a late value, including one from another copy of this package. */
export function isLate(value: unknown): value is Late<unknown> {
  return typeof value === "object" && value !== null && lateMark in value;
}

/** The symbol that marks a cdk8s resolver which replaces late values and leaves plain data unchanged. */
export const lateResolverMark: unique symbol = Symbol.for("keelson.late-resolver");

/**
 * The prefix of a late value's placeholder in a rendered object. It uses a private-use character, so real strings
 * don't match by accident.
 */
export const lateTokenStart = "\u{E000}late:";

/** True for the placeholder of a late value. */
export function isLateToken(value: unknown): boolean {
  return typeof value === "string" && value.startsWith(lateTokenStart);
}

/** True if the construct's app has a resolver for late values. */
export function canResolveLate(construct: Construct): boolean {
  return App.of(construct).resolvers.some((resolver) => lateResolverMark in resolver);
}

/** Lets a late value fill a string field of a manifest until the engine resolves it. */
export function asString(value: string | Late<string>): string {
  return value as string;
}

class LateValue<T> implements Late<T> {
  readonly [lateMark]: LateSource;
  readonly secret: boolean;

  constructor(source: LateSource, secret: boolean) {
    this[lateMark] = source;
    this.secret = secret;
  }

  /** Rejects string concatenation, which would silently lose the value. */
  toString(): never {
    throw new KeelsonError(
      "KEELSON_INVALID_CONSTRUCT",
      "Cannot convert the result of late() or lateSecret() to a string: its value is not known until Pulumi deploys the app",
      {
        fix: "Build the string first, for example with pulumi.interpolate, and pass the result to late() or lateSecret()",
      },
    );
  }

  /**
   * Rejects serialization as YAML, for example into the values of cdk8s' Helm, which would silently lose the value.
   * JSON.stringify, which the digests of patches use, passes a key; the YAML library does not.
   */
  toJSON(key?: string): this {
    if (key !== undefined) return this;
    throw new KeelsonError(
      "KEELSON_INVALID_CONSTRUCT",
      "Cannot write the result of late() or lateSecret() as YAML: its value is not known until Pulumi deploys the app",
      {
        fix: "For a chart's values, use HelmChart from keelson/constructs instead of cdk8s' Helm. Otherwise build the text first, for example with pulumi.jsonStringify, and pass the result to late() or lateSecret()",
      },
    );
  }

  /** cdk8s calls this if no engine has replaced the value. */
  resolve(): never {
    throw new KeelsonError(
      "KEELSON_INVALID_CONSTRUCT",
      "Cannot write the result of late() or lateSecret() into a manifest: its value is known only when Pulumi deploys the app",
      { fix: "Pass a plain value, or deploy the construct with a Workload from keelson/stacks" },
    );
  }
}
