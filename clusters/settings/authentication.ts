import { ciPrefix } from "../../internal/names/user-names.ts";
import { yamlSafeJson } from "../../internal/validation/yaml-safe-json.ts";
import { oidcDefaults, type OidcJob, type OidcSettings, type RequiredClaims, valuesOf } from "./oidc.ts";

/** The settings that share the API server's one AuthenticationConfiguration. */
export interface AuthenticationSettings {
  readonly hardening?: "cis" | undefined;
  readonly oidc?: OidcSettings | undefined;
}

/**
 * The text of the API server's `--authentication-config` file, or undefined if it needs none. Roles are not part of
 * it, so changing them restarts nothing. Pure.
 *
 * @see https://kubernetes.io/docs/reference/config-api/apiserver-config.v1/
 */
export function authenticationConfig({ hardening, oidc }: AuthenticationSettings): string | undefined {
  if (hardening === undefined && oidc === undefined) return undefined;
  const config = {
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "AuthenticationConfiguration",
    ...(hardening && { anonymous: { enabled: true, conditions: healthPaths.map((path) => ({ path })) } }),
    jwt: oidc === undefined ? [] : authenticatorsOf(oidc),
  };
  return `${yamlSafeJson(config, 2)}\n`;
}

/** The kubelet's probes and load balancers' health checks have no credentials. */
const healthPaths = ["/livez", "/readyz", "/healthz"];

type Job = OidcJob & { readonly name: string };

function authenticatorsOf(oidc: OidcSettings): readonly object[] {
  const jobs = sortedEntries(oidc.ci ?? {}).map(([name, job]) => ({ ...job, name }));
  const all = [oidc, ...jobs];
  return [...new Set(all.flatMap(({ issuer }) => issuer ?? []))].map((url) => {
    const own = jobs.filter(({ issuer }) => issuer === url);
    const ca = all.find(({ issuer }) => issuer === url)?.ca;
    const audiences = [
      ...(url === oidc.issuer ? valuesOf(oidc.clientId) : []),
      ...own.map((job) => job.audience),
    ];
    const issuer = {
      url,
      ...(ca !== undefined && { certificateAuthority: ca }),
      audiences: [...new Set(audiences)],
      audienceMatchPolicy: "MatchAny",
    };
    if (own.length === 0) return { issuer, ...peopleRules(oidc) };
    const ofJobs = jobMappings(url, own);
    const rules = url === oidc.issuer ? sharedRules(oidc, ofJobs) : { claimMappings: ofJobs };
    return { issuer, ...rules, userValidationRules: [knownJobRule] };
  });
}

/** With plain claim names, the API server also checks `email_verified` and resolves distributed claims. */
function peopleRules(oidc: OidcSettings): object {
  const { usernameClaim, usernamePrefix, groupsClaim, groupsPrefix } = namingOf(oidc);
  return {
    ...(oidc.requiredClaims && { claimValidationRules: [requiredClaimsRule(oidc.requiredClaims)] }),
    claimMappings: {
      username: { claim: usernameClaim, prefix: usernamePrefix },
      groups: { claim: groupsClaim, prefix: groupsPrefix },
    },
  };
}

/** A CEL expression, and what the API server logs if a rule's is false. */
interface Expression {
  readonly expression: string;
  readonly message?: string;
}

type Mappings = Readonly<Record<"username" | "groups", Expression>>;

/**
 * A job's groups are the names of the entries that it matches, so nothing in its token can name a group. The entries are
 * data for one loop: with a condition for each, the API server needs minutes to compile a few hundred.
 */
function jobMappings(url: string, jobs: readonly Job[]): Mappings {
  const table = Object.fromEntries(
    jobs.map(({ name, audience, claims }) => [ciPrefix + name, tableOf({ ...claims, aud: audience })]),
  );
  return {
    username: { expression: `${literal(`${ciPrefix}${url.replace("https://", "")}#`)} + claims.sub` },
    groups: { expression: `[${literal(table)}].map(jobs, jobs.filter(job, ${hasClaims("jobs[job]")}))[0]` },
  };
}

const knownJobRule: Expression = {
  expression: `!user.username.startsWith(${literal(ciPrefix)}) || size(user.groups) > 0`,
  message: "the token matches no entry of oidc.ci",
};

/** GitLab issues tokens for both people and jobs, and the API server takes one entry per issuer. */
function sharedRules(oidc: OidcSettings, jobs: Mappings): object {
  const { usernameClaim, usernamePrefix, groupsClaim, groupsPrefix } = namingOf(oidc);
  const isPerson = `${literal(oidc.clientId ?? "")} in ${claimValues(literal("aud"))}`;
  const either = (person: string, job: string): string => `${isPerson} ? (${person}) : (${job})`;
  const verified = {
    expression: "claims.?email_verified.orValue(true) == true",
    message: "email not verified",
  };
  const rules = [
    ...(usernameClaim === "email" ? [verified] : []),
    ...(oidc.requiredClaims ? [requiredClaimsRule(oidc.requiredClaims)] : []),
  ];
  const username = `${literal(usernamePrefix)} + claims[${literal(usernameClaim)}]`;
  const groups = `${claimValues(literal(groupsClaim))}.map(name, ${literal(groupsPrefix)} + name)`;
  return {
    claimValidationRules: rules.map((rule) => ({ ...rule, expression: either(rule.expression, "true") })),
    claimMappings: {
      username: { expression: either(username, jobs.username.expression) },
      groups: { expression: either(groups, jobs.groups.expression) },
    },
  };
}

function requiredClaimsRule(claims: RequiredClaims): Expression {
  return {
    expression: `[${literal(tableOf(claims))}].all(required, ${hasClaims("required")})`,
    message: "the token does not match oidc.requiredClaims",
  };
}

function namingOf({
  usernameClaim = oidcDefaults.usernameClaim,
  usernamePrefix = oidcDefaults.usernamePrefix,
  groupsClaim = oidcDefaults.groupsClaim,
  groupsPrefix = oidcDefaults.groupsPrefix,
}: OidcSettings): Record<Exclude<keyof typeof oidcDefaults, "scopes">, string> {
  return { usernameClaim, usernamePrefix, groupsClaim, groupsPrefix };
}

function tableOf(claims: RequiredClaims): Readonly<Record<string, readonly string[]>> {
  return Object.fromEntries(sortedEntries(claims).map(([name, values]) => [name, valuesOf(values)]));
}

/** The condition that the token has one of the wanted values for each claim of a table. */
function hasClaims(table: string): string {
  const matches = 'want.endsWith("*") ? got.startsWith(want.substring(0, size(want) - 1)) : got == want';
  const isWanted = `type(got) == string && ${table}[name].exists(want, ${matches})`;
  return `${table}.all(name, ${claimValues("name")}.exists(got, ${isWanted}))`;
}

/** A claim as a list, which is empty if the claim is missing. `name` is an expression. */
function claimValues(name: string): string {
  const value = `dyn(claims[?${name}].orValue([]))`;
  return `(type(${value}) == list ? ${value} : [${value}])`;
}

/** Validated settings have only printable characters, for which JSON is also CEL. */
function literal(value: string | object): string {
  return JSON.stringify(value);
}

/** Pulumi does not preserve the order of keys, and a different text would restart the API servers. */
function sortedEntries<Value>(
  values: Readonly<Record<string, Value>>,
): readonly (readonly [string, Value])[] {
  return Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1));
}
