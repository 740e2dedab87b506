import type { ConfigValue } from "../../config/source.ts";
import { isLate, type Late } from "../../values/late.ts";
import type { Dependency, Uses } from "./props.ts";
import { isExternal, isImported, portOf, resolveForClient, wellFormedDependencies } from "./resolve.ts";

/** An environment variable generated from `uses`. */
export interface UsedVariable {
  /** The property that it comes from, relative to the container. */
  readonly fieldPath: string;
  readonly name: string;
  readonly value: string | Late<string> | ConfigValue;
}

/** Generates `<NAME>_HOST`, `<NAME>_PORT`, `<NAME>_URL` and the `values` of each dependency. */
export function usedVariables(uses: Uses = {}): readonly UsedVariable[] {
  return wellFormedDependencies(uses).flatMap(([name, dependency]) => variablesOf(name, dependency));
}

/** Converts `orderDb` or `order-db` to `ORDER_DB`. */
export function variableName(name: string): string {
  return name
    .replaceAll(/([a-z0-9])([A-Z])/g, "$1_$2")
    .replaceAll(/[-.]/g, "_")
    .toUpperCase();
}

function variablesOf(name: string, dependency: Dependency): readonly UsedVariable[] {
  const fieldPath = `uses.${name}`;
  const prefix = variableName(name);
  const { host, port, scheme } = resolveForClient(dependency);
  const { path = "", values = {} } =
    "service" in dependency || "host" in dependency || isImported(dependency) ? dependency : {};
  const url =
    scheme === undefined ? undefined : urlOf(scheme, isLate(host) ? `$(${prefix}_HOST)` : host, port);
  const asked = [
    { fieldPath, name: `${prefix}_HOST`, value: host },
    { fieldPath, name: `${prefix}_PORT`, value: String(port) },
    ...(url === undefined ? [] : [{ fieldPath, name: `${prefix}_URL`, value: `${url}${path}` }]),
    ...Object.entries(values).map(([key, value]) => ({
      fieldPath: `${fieldPath}.values.${key}`,
      name: `${prefix}_${variableName(key)}`,
      value,
    })),
  ];
  const offered = Object.entries(offeredValues(dependency, prefix))
    .map(([key, value]) => ({ fieldPath, name: `${prefix}_${variableName(key)}`, value }))
    .filter((variable) => !asked.some(({ name }) => name === variable.name));
  return [...asked, ...offered];
}

function offeredValues(
  dependency: Dependency,
  prefix: string,
): Readonly<Record<string, string | ConfigValue>> {
  if (isExternal(dependency) || isImported(dependency)) return {};
  return portOf(dependency).service.variables?.(prefix) ?? {};
}

/** Builds a URL, omitting the scheme's default port. */
export function urlOf(scheme: string, host: string, port: number): string {
  const authority = host.includes(":") ? `[${host}]` : host;
  return `${scheme}://${authority}${standardPorts[scheme] === port ? "" : `:${port}`}`;
}

const standardPorts: Readonly<Record<string, number>> = { http: 80, https: 443 };
