import { isRecord } from "../../../internal/validation/is-record.ts";
import { listed } from "../../../internal/validation/listed.ts";
import { manual, passIf, type Verdict } from "../control.ts";
import { at, itemsAt, type Process } from "../evidence/process.ts";
import { MissingEvidence } from "../evidence/reading.ts";
import { flagIs, shown } from "./flags.ts";

// The API server's settings that come from several flags, or from a configuration file in place of a flag.

/** The kubelet probes the API server without credentials, so the health endpoints may stay open. */
export function anonymousAccess(server: Process): Verdict {
  const anonymous = at(server.document("authentication-config"), "anonymous");
  if (!isRecord(anonymous)) return flagIs("anonymous-auth", false, { byDefault: true })(server);
  const source = server.flag("authentication-config") ?? "";
  if (anonymous["enabled"] !== true) return passIf(true, `${source} rejects anonymous requests`);
  const open = itemsAt(anonymous, "conditions").map((condition) => String(at(condition, "path")));
  if (open.length === 0) return passIf(false, `${source} allows anonymous requests to every path`);
  return passIf(
    open.every((path) => /^\/(healthz|livez|readyz)(\/|$)/.test(path)),
    `${source} allows anonymous requests to ${open.join(", ")}`,
  );
}

/** Passes if the chain of authorizers has, or lacks, one of a type. */
export function authorizer(type: string, isWanted: boolean): (server: Process) => Verdict {
  return (server) => {
    const file = server.document("authorization-config");
    const given = file
      ? itemsAt(file, "authorizers").map((each) => String(at(each, "type")))
      : server.list("authorization-mode");
    const chain = given.length > 0 ? given : ["AlwaysAllow"];
    return passIf(chain.includes(type) === isWanted, `authorizers: ${chain.join(", ")}`);
  };
}

/** Of the plugins that controls name, those that Kubernetes 1.34 to 1.37 turn on by default. */
const defaultPlugins: readonly string[] = ["NamespaceLifecycle", "PodSecurity", "ServiceAccount"];

export function hasPlugin(server: Process, name: string): boolean {
  // This deprecated flag replaces the whole list.
  const only = server.list("admission-control");
  if (only.length > 0) return only.includes(name);
  if (server.list("enable-admission-plugins").includes(name)) return true;
  return defaultPlugins.includes(name) && !server.list("disable-admission-plugins").includes(name);
}

/** Passes if an admission plugin is on, or off, as wanted. */
export function plugin(name: string, isWanted: boolean): (server: Process) => Verdict {
  return (server) => {
    const isOn = hasPlugin(server, name);
    return passIf(isOn === isWanted, `admission plugin ${name} is ${isOn ? "on" : "off"}`);
  };
}

export function encryptionProvider(server: Process): Verdict {
  const file = server.document("encryption-provider-config");
  if (file === undefined) return passIf(false, shown(server, "encryption-provider-config"));
  // The first entry that matches a resource applies, and its first provider writes.
  const entry = itemsAt(file, "resources").find((each) =>
    itemsAt(each, "resources").some((name) => name === "secrets" || name === "*." || name === "*.*"),
  );
  if (entry === undefined) return passIf(false, "the encryption configuration does not cover Secrets");
  const [first] = itemsAt(entry, "providers");
  const provider = ["identity", "aesgcm", "aescbc", "secretbox", "kms"].find((name) =>
    isRecord(at(first, name)),
  );
  if (provider === undefined) throw new MissingEvidence("the provider for Secrets cannot be determined");
  return passIf(
    provider !== "identity" && provider !== "aesgcm",
    `Secrets are written with the provider ${provider}${provider === "identity" ? ", in plain text" : ""}`,
  );
}

/** The rules of the audit policy that can apply: those before the first one that drops every request. */
function auditRules(server: Process): readonly unknown[] {
  const rules = itemsAt(server.document("audit-policy-file"), "rules");
  const selectors = ["users", "userGroups", "verbs", "resources", "namespaces", "nonResourceURLs"];
  const end = rules.findIndex(
    (rule) => at(rule, "level") === "None" && selectors.every((key) => itemsAt(rule, key).length === 0),
  );
  return end === -1 ? rules : rules.slice(0, end);
}

export function auditPolicy(server: Process): Verdict {
  if (server.flag("audit-policy-file") === undefined)
    return passIf(false, shown(server, "audit-policy-file"));
  const levels = new Set(auditRules(server).map((rule) => String(at(rule, "level"))));
  levels.delete("None");
  const records = levels.size === 0 ? "records nothing" : `records at the levels ${listed([...levels])}`;
  return passIf(levels.size > 0, `${shown(server, "audit-policy-file")} ${records}`);
}

export function auditLog(server: Process): Verdict {
  const observed = shown(server, "audit-log-path");
  if (server.flag("audit-log-path") !== undefined) return passIf(true, observed);
  if (server.flag("audit-webhook-config-file") === undefined) return passIf(false, observed);
  return manual(`${observed}, but events go to a webhook`);
}

const defaultsSince136 = { "audit-log-maxage": 366, "audit-log-maxbackup": 100, "audit-log-maxsize": 100 };

/** Passes if one of the audit log's rotation limits keeps at least that much. */
export function auditLimit(
  name: keyof typeof defaultsSince136,
  least: number,
): (server: Process, cluster: { readonly kubernetes?: string }) => Verdict {
  return (server, { kubernetes = "" }) => {
    const log = auditLog(server);
    if (log.status !== "passed") return log;
    if (server.flag("audit-log-path") === "-") return manual("the audit log goes to standard output");
    const hasDefaults = Number(kubernetes.split(".")[1]) >= 36;
    const byDefault = hasDefaults ? defaultsSince136[name] : 0;
    const value = Number(server.flag(name) ?? byDefault);
    const observed = shown(server, name, byDefault);
    if (value !== 0) return passIf(value >= least, observed);
    if (name !== "audit-log-maxsize") return passIf(true, `${observed}, which means no limit`);
    return passIf(!hasDefaults, `${observed}, which means ${hasDefaults ? "no rotation" : "100 MB"}`);
  };
}
