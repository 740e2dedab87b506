import { type ConfigSource, type ConfigValue, isConfigSource, isConfigValue } from "../../config/source.ts";
import type { EnvFromSource, EnvVar, Secret } from "../../kubernetes/types.ts";
import type { Identity } from "../../core/identity.ts";
import { asString, isLate, type Late, lateDigest } from "../../values/late.ts";
import type { Dependency } from "../../networking/uses/props.ts";
import { wellFormedDependencies } from "../../networking/uses/resolve.ts";
import { usedVariables } from "../../networking/uses/variables.ts";
import type { ContainerProps, Env, PodProps } from "./props.ts";

/** The pod annotation that triggers a rolling update when a late secret changes. */
const digestAnnotation = "keelson.dev/secret-digest";

/**
 * Renders a container's `env`. Late secrets refer to the Secret from `envSecret`. `owner` is the container's name,
 * unless it is the main container.
 */
export function envOf(container: ContainerProps, { name }: Identity, owner?: string): readonly EnvVar[] {
  return variablesIn(container).map(({ name: key, value }): EnvVar => {
    if (isLate(value) && value.secret) {
      return {
        name: key,
        valueFrom: { secretKeyRef: { name: secretName(name), key: secretKey(key, owner) } },
      };
    }
    if (isConfigValue(value)) return { name: key, valueFrom: keyOf(value) };
    if (typeof value === "object" && "field" in value) {
      return { name: key, valueFrom: { fieldRef: { fieldPath: value.field } } };
    }
    return { name: key, value: typeof value === "object" ? asString(value) : String(value) };
  });
}

export function envFromOf({ kind, objectName: name }: ConfigSource): EnvFromSource {
  return kind === "secret" ? { secretRef: { name } } : { configMapRef: { name } };
}

/** Renders the Secret that holds a pod's late secrets, or undefined if there are none. Its name is fixed. */
export function envSecret(pod: PodProps, { name, labels }: Identity): Secret | undefined {
  const secrets = secretsOf(pod);
  if (Object.keys(secrets).length === 0) return undefined;
  const stringData = Object.fromEntries(
    Object.entries(secrets).map(([key, value]) => [key, asString(value)]),
  );
  return { apiVersion: "v1", kind: "Secret", metadata: { name: secretName(name), labels }, stringData };
}

/**
 * Returns the pod annotations that trigger a rolling update when a late secret or a source's revision changes. `added`
 * are the sources of the containers that keelson adds.
 */
export function digestOf(
  pod: PodProps,
  added: readonly ConfigSource[],
): Readonly<Record<string, string>> | undefined {
  const secrets = secretsOf(pod);
  const sources = [...sourcesOf(pod).map(({ source }) => source), ...added];
  const revisions = sources.flatMap(({ objectName, revision }) =>
    revision === undefined ? [] : [[`config.keelson.dev/${objectName}`, asString(revision)] as const],
  );
  const isLateSecret = Object.keys(secrets).length > 0;
  if (!isLateSecret && revisions.length === 0) return undefined;
  return {
    ...(isLateSecret && { [digestAnnotation]: asString(lateDigest(secrets)) }),
    ...Object.fromEntries(revisions),
  };
}

/** A source of files or environment variables, and the property that refers to it. */
interface Source {
  readonly fieldPath: string;
  readonly source: ConfigSource;
  /** Undefined if all keys are used. */
  readonly key: string | undefined;
  readonly isVariable: boolean;
}

/** Lists the sources that a pod's `files`, `env` and `envFrom` refer to. */
export function sourcesOf(pod: PodProps): readonly Source[] {
  const files = Object.entries(pod.files ?? {}).map(([path, given]): Source => {
    const { source, key } = isConfigValue(given) ? given : { source: given, key: undefined };
    return { fieldPath: `files.${path}`, source, key, isVariable: false };
  });
  const values = variablesOf(pod).flatMap(([fieldPath, value]) =>
    isConfigValue(value) ? [{ fieldPath, source: value.source, key: value.key, isVariable: true }] : [],
  );
  const whole = containersOf(pod).flatMap(([property, { envFrom }]) =>
    // Validation reports anything else.
    (Array.isArray(envFrom) ? envFrom : []).flatMap((source: unknown, index) =>
      isConfigSource(source)
        ? [{ fieldPath: `${property}envFrom.${index}`, source, key: undefined, isVariable: true }]
        : [],
    ),
  );
  return [...files, ...values, ...whole];
}

/** Lists the environment variables of all containers, each with its field path. */
export function variablesOf(pod: PodProps): readonly (readonly [string, Env[string]])[] {
  return containersOf(pod).flatMap(([property, container]) =>
    variablesIn(container).map(({ fieldPath, value }) => [`${property}${fieldPath}`, value] as const),
  );
}

/** Lists the `uses` entries of all containers, each with its field path. */
export function usesOf(pod: PodProps): readonly (readonly [fieldPath: string, Dependency])[] {
  return containersOf(pod).flatMap(([property, { uses }]) =>
    wellFormedDependencies(uses).map(([name, used]) => [`${property}uses.${name}`, used] as const),
  );
}

function secretsOf(pod: PodProps): Readonly<Record<string, Late<string>>> {
  const found = containersOf(pod).flatMap(([, container, owner]) =>
    variablesIn(container).flatMap(({ name, value }) =>
      isLate(value) && value.secret ? [[secretKey(name, owner), value] as const] : [],
    ),
  );
  return Object.fromEntries(found);
}

interface Variable {
  readonly fieldPath: string;
  readonly name: string;
  readonly value: Env[string];
}

/** Variables from `uses` come first, so that `env` can refer to them with $(NAME). `env` overrides them. */
function variablesIn({ uses, env = {} }: ContainerProps): readonly Variable[] {
  const used = usedVariables(uses).filter(({ name }) => !Object.hasOwn(env, name));
  const own = Object.entries(env).map(([name, value]) => ({ fieldPath: `env.${name}`, name, value }));
  return [...used, ...own];
}

/** Lists all containers, each with its field path prefix and, except for the main container, its name. */
function containersOf(
  pod: PodProps,
): readonly (readonly [property: string, container: ContainerProps, owner?: string])[] {
  const others = (["init", "sidecars", "containers"] as const).flatMap((group) =>
    Object.entries(pod[group] ?? {}).map(([name, side]) => [`${group}.${name}.`, side, name] as const),
  );
  return [["", pod], ...others];
}

function keyOf({ source, key }: ConfigValue): NonNullable<EnvVar["valueFrom"]> {
  const name = source.objectName;
  return source.kind === "secret" ? { secretKeyRef: { name, key } } : { configMapKeyRef: { name, key } };
}

function secretKey(key: string, owner: string | undefined): string {
  return owner === undefined ? key : `${owner}.${key}`;
}

function secretName(name: string): string {
  return `${name}-env`;
}
