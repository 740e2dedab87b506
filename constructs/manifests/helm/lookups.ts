/** Finds out what a chart asks `lookup` for, by rendering it against a stand-in for an empty cluster. */
import type { Manifest } from "../../core/manifest.ts";
import { listIds } from "./fields.ts";
import { discoveryOf, runAgainst, type StandInResult, unmappedKinds } from "./stand-in.ts";
import { mentions, type Release, runTemplate, upgradeWords } from "./template.ts";

/** The target of a `lookup`. */
export interface Lookup {
  readonly kind: string;
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  /** Empty for a list. */
  readonly name: string;
}

/**
 * The calls of `lookup` that an installation or an upgrade with these values makes. No real cluster is contacted.
 *
 * @param isRenderable whether the chart renders without a cluster, so that a failure before its first call is not its own
 */
export function findLookups(release: Release, values: unknown, isRenderable: boolean): readonly Lookup[] {
  if (!mentions(release, values, ["lookup"])) return [];
  const answers = discoveryOf(release.apiVersions);
  const renderWith = (...own: readonly string[]): StandInResult =>
    runAgainst({ ...release, answers }, (flags, env) =>
      runTemplate(release, values, [...own, "--skip-schema-validation", ...flags], env),
    );
  const install = renderWith();
  const hasRendered = typeof install.output === "string" || unmappedKinds(install).length > 0;
  if (isRenderable && !hasRendered && install.paths.length === 0)
    return [{ kind: "unknown objects", namespace: "", name: "" }];
  const upgrade = mentions(release, values, upgradeWords) ? renderWith("--is-upgrade").paths : [];
  return [...new Set([...install.paths, ...upgrade])].filter((path) => !answers.has(path)).map(lookupAt);
}

/** Whether a call finds this object of a chart. */
export function isTarget(lookup: Lookup, { kind, metadata }: Manifest, releaseNamespace: string): boolean {
  const isThere = lookup.namespace === "" || lookup.namespace === (metadata?.namespace || releaseNamespace);
  return isThere && lookup.kind === kind && lookup.name === metadata?.name;
}

/** Lists calls for a message. */
export function listLookups(lookups: readonly Lookup[]): string {
  return listIds(
    lookups.map(({ kind, namespace, name }) =>
      [kind, namespace, name].filter((part) => part !== "").join("/"),
    ),
  );
}

function lookupAt(path: string): Lookup {
  const parts =
    /^\/(?:api\/v1|apis\/([^/]+\/[^/]+))(?:\/namespaces\/([^/]+))?(?:\/([A-Z]\w*)(?:\/(.+))?)?$/u.exec(path);
  // For a kind that its API lacks, helm requests a path without one.
  const [, apiVersion = "an unknown kind", namespace = "", kind = apiVersion, name = ""] = parts ?? [];
  return { kind, namespace, name: decodeURIComponent(name) };
}
