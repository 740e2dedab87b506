// `keelson up --only` also updates the resources from which an app's values come. The state tells it only of the earlier ones.
import { appendFileSync } from "node:fs";
import type * as pulumi from "@pulumi/pulumi";
import { KeelsonError } from "../../../../internal/errors.ts";
import { listed } from "../../../../internal/validation/listed.ts";
import { hasAliases } from "../../../pulumi-internals/aliases.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";
import {
  isBelow,
  parentOf,
  resourcesBehind,
  typeAndNameOf,
} from "../../../pulumi-internals/resource-tree.ts";
import { parseUrn } from "../../../pulumi-internals/urn.ts";
import { fleetRequest } from "../../../state/fleet-request.ts";
import { canBeSource, type MissingSources } from "../../../state/partial-run.ts";
import type { RenderedApp } from "../engine.ts";
import { requireExisting } from "../missing-dependencies.ts";

/** Rejects if a partial run would give an app the stale value of a resource. The command then starts again with that one. */
export async function requireSources(
  { workload, cluster }: RenderedApp,
  values: pulumi.Output<unknown>,
): Promise<void> {
  const { apps = [], sources } = fleetRequest().only ?? {};
  if (sources === undefined || !apps.includes(workload)) return;
  const ofCluster = (await Promise.all([cluster.kubeconfig, cluster.clusterId].map(resourcesBehind))).flat();
  const behind = (await resourcesBehind(values)).filter((each) => !ofCluster.includes(each));
  await Promise.all(behind.filter(hasAliases).map((each) => rejectRenamed(workload, each)));
  const missing = (await urnsOf(behind)).filter((urn) => canBeSource(urn) && !sources.targets.includes(urn));
  if (missing.length === 0) return requireExisting(workload, [...ofCluster, ...behind]);
  const parents = (await urnsOf(behind.flatMap(parentsOf))).filter(canBeSource);
  appendFileSync(sources.file, `${JSON.stringify({ sources: missing, parents } satisfies MissingSources)}\n`);
  throw new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    `Cannot update app "${workload}" without ${listed(missing.map((urn) => `"${parseUrn(urn).name}"`))}, from which it now takes values`,
    { fix: "`keelson up` adds them, and starts again" },
  );
}

/** Pulumi matches targets with the new URN. For a resource that is none, it returns the stored URN and outputs. */
async function rejectRenamed(workload: string, source: pulumi.Resource): Promise<void> {
  const stored = parseUrn((await promiseOf(source.urn)) ?? "");
  const [type, name] = typeAndNameOf(source);
  const isSame = stored.type === type && stored.name === name && isBelow(stored.urn, parentOf(source));
  if (isSame || !canBeSource(stored.urn)) return;
  throw new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    `Cannot update only app "${workload}": it takes values from "${name}", which the state has as "${stored.urn}"`,
    { fix: "Run `keelson up` without --only" },
  );
}

async function urnsOf(resources: readonly pulumi.Resource[]): Promise<readonly string[]> {
  return (await Promise.all(resources.map(({ urn }) => promiseOf(urn)))).flatMap((urn) => urn ?? []);
}

function parentsOf(resource: pulumi.Resource): readonly pulumi.Resource[] {
  const parent = parentOf(resource);
  return parent === undefined ? [] : [parent, ...parentsOf(parent)];
}
