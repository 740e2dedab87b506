import { check, checkProperties, checkIsObject, portNumber, show } from "../../core/check.ts";
import { checkLabelName, checkHostName } from "../../core/names.ts";
import { checkEnv } from "../../config/check-env.ts";
import { isConfigValue } from "../../config/source.ts";
import { checkLiteralSecret } from "../../config/literal-secret.ts";
import { checkCidr } from "../access.ts";
import type { Draft } from "../../core/draft.ts";
import { isPlainObject } from "../../values/json.ts";
import { isLate } from "../../values/late.ts";
import { usedVariables, variableName } from "./variables.ts";
import type { Uses } from "./props.ts";

/** Validates `uses`. */
export function checkUses(draft: Draft, property: string, uses: unknown): void {
  if (!checkIsObject(draft, property, uses, "{ db }")) return;
  const before = draft.findings.length;
  for (const [name, dependency] of Object.entries(uses as Readonly<Record<string, unknown>>)) {
    const path = `${property}.${name}`;
    if (!/^[a-z][a-z0-9-]*$/i.test(name)) {
      draft.report("invalid-name", path, {
        message: `"${name}" is not a valid prefix for environment variables`,
        fix: "Use letters, digits and hyphens, and start with a letter",
      });
    }
    checkDependency(draft, path, dependency);
  }
  if (draft.findings.length === before) checkVariables(draft, property, uses as Uses);
}

const details = ["scheme", "path", "values"];

function checkDependency(draft: Draft, path: string, dependency: unknown): void {
  if (isPlainObject(dependency) && "imported" in dependency) checkImported(draft, path, dependency);
  else if (isPlainObject(dependency) && "host" in dependency) checkExternal(draft, path, dependency);
  else checkServiceReference(draft, path, dependency, details);
  if (isPlainObject(dependency)) checkDetails(draft, path, dependency);
}

/**
 * Validates a reference to a workload with a Service: the construct itself, or `{ service, port }` with `more`
 * properties.
 */
export function checkServiceReference(
  draft: Draft,
  path: string,
  target: unknown,
  more: readonly string[],
): void {
  if (isServiceReference(target)) return;
  const isLong = isPlainObject(target) && "service" in target;
  const service: unknown = isLong ? target["service"] : target;
  if (!isServiceReference(service)) {
    draft.report("port-missing", isLong ? `${path}.service` : path, {
      message: isCaller(service)
        ? `"${service.name}" has no port, so it cannot receive connections`
        : "the value is not a workload with a Service",
      fix: "Use a WebService, a StatefulService, or {service, port}",
    });
    return;
  }
  if (isLong) checkPort(draft, path, target, more);
}

function checkPort(
  draft: Draft,
  path: string,
  target: Readonly<Record<string, unknown>>,
  more: readonly string[],
): void {
  const { service, port, ...rest } = target;
  checkProperties(draft, path, rest, more);
  if (!isServiceReference(service)) return;
  if ("variables" in service && rest["path"] !== undefined && rest["scheme"] === undefined) {
    draft.report("invalid-value", `${path}.path`, {
      message: `"${service.name}" provides its own URL, to which no path is added`,
      fix: "Remove path",
    });
  }
  const names = Object.keys(service.ports ?? {});
  if (port === undefined || names.includes(port as string)) return;
  draft.report("port-missing", `${path}.port`, {
    message: `"${service.name}" has no port ${show(port)}`,
    fix: names.length === 0 ? "Remove port to use the main port" : `Use one of ${names.join(", ")}`,
  });
}

function checkExternal(draft: Draft, path: string, external: Readonly<Record<string, unknown>>): void {
  const { host, port, cidrs } = external;
  checkProperties(draft, path, external, ["host", "port", "cidrs", ...details]);
  if (!isLate(host) && !isAddress(host)) checkHostName(draft, `${path}.host`, host);
  check(draft, `${path}.port`, port, portNumber);
  checkCidrs(draft, path, cidrs);
}

function checkImported(draft: Draft, path: string, dependency: Readonly<Record<string, unknown>>): void {
  const { imported, namespace, port, cidrs } = dependency;
  checkProperties(draft, path, dependency, ["imported", "namespace", "port", "cidrs", ...details]);
  checkLabelName(draft, `${path}.imported`, imported);
  checkLabelName(draft, `${path}.namespace`, namespace);
  if (port !== undefined) check(draft, `${path}.port`, port, portNumber);
  checkCidrs(draft, path, cidrs);
}

function checkCidrs(draft: Draft, path: string, cidrs: unknown): void {
  if (cidrs === undefined) return;
  if (!Array.isArray(cidrs) || cidrs.length === 0) {
    draft.report("invalid-value", `${path}.cidrs`, {
      message: `${show(cidrs)} is not a non-empty array of CIDRs`,
      fix: 'Use an array such as ["203.0.113.0/24"]',
    });
    return;
  }
  cidrs.forEach((cidr: unknown, index) => {
    checkCidr(draft, `${path}.cidrs.${index}`, cidr);
  });
}

function checkDetails(draft: Draft, path: string, dependency: Readonly<Record<string, unknown>>): void {
  const { scheme, path: rest, values } = dependency;
  if (scheme !== undefined && !isText(scheme, /^[a-z][a-z0-9+.-]*$/)) {
    draft.report("invalid-value", `${path}.scheme`, {
      message: `${show(scheme)} is not a valid URL scheme`,
      fix: 'Use a lower-case scheme without "://", such as "postgres"',
    });
  }
  if (rest !== undefined && !isText(rest, /^\/\S*$/)) {
    draft.report("invalid-value", `${path}.path`, {
      message: `${show(rest)} is not a valid URL path`,
      fix: 'Start the path with "/", and do not use spaces',
    });
  }
  if (values === undefined) return;
  checkEnv(draft, `${path}.values`, values, isUsedValue);
  for (const [key, value] of Object.entries(isPlainObject(values) ? values : {})) {
    checkLiteralSecret(draft, `${path}.values.${key}`, variableName(key), value);
  }
}

/** Reports two dependencies that generate the same environment variable. */
function checkVariables(draft: Draft, property: string, uses: Uses): void {
  const owners = new Map<string, string>();
  const named = new Set<string>();
  for (const { name, fieldPath } of usedVariables(uses)) {
    const owner = owners.get(name);
    if (owner !== undefined && !named.has(fieldPath)) {
      named.add(fieldPath);
      draft.report("invalid-name", fieldPath.replace("uses", property), {
        message: `environment variable ${name} is also generated by ${owner}`,
        fix: "Rename one of the two entries",
      });
    }
    owners.set(name, fieldPath);
  }
}

function isAddress(host: unknown): boolean {
  return typeof host === "string" && /^[\da-f]*:[\da-f:.]+$/i.test(host);
}

function isText(value: unknown, pattern: RegExp): boolean {
  return typeof value === "string" && pattern.test(value);
}

interface Named {
  readonly name: string;
}

function isCaller(value: unknown): value is Named {
  return typeof value === "object" && value !== null && "name" in value;
}

function isServiceReference(
  value: unknown,
): value is Named & { readonly port: number; readonly ports?: Readonly<Record<string, number>> } {
  return isCaller(value) && "port" in value && typeof value.port === "number";
}

function isUsedValue(value: unknown): boolean {
  return typeof value === "string" || isLate(value) || isConfigValue(value);
}
