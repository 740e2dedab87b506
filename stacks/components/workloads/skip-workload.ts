// In a partial run, Pulumi keeps the state of each resource that is no target, whatever its inputs are. They are still
// registered: Pulumi would otherwise refuse to leave those that depend on a target, and forget what depends on them.
import * as pulumi from "@pulumi/pulumi";
import { KeelsonError } from "../../../internal/errors.ts";
import { ProgramRun } from "../../guard/program-run.ts";
import { promiseOf } from "../../pulumi-internals/promise-of.ts";
import { descendantsOf, isBelow, typeAndNameOf } from "../../pulumi-internals/resource-tree.ts";
import { parseUrn } from "../../pulumi-internals/urn.ts";
import { KeelsonResource } from "../../sdk/keelson-resource.ts";
import { stateBeforeRun } from "../../sdk/stack-facts.ts";
import { fleetRequest } from "../../state/fleet-request.ts";
import type { KeptWorkload } from "../../state/partial-run.ts";
import type { WorkloadArgs } from "./workload-args.ts";

/** What a Workload has that this run does not render. */
export interface SkippedWorkload {
  /** Resolves once its resources are declared. */
  readonly declared: Promise<unknown>;
  readonly namespace: string;
  /** Its output `addresses` in the state. */
  readonly addresses: pulumi.Output<unknown>;
}

/** Declares a Workload's resources as the state has them. Undefined if this run must render it. */
export function skipWorkload(
  workload: pulumi.Resource,
  names: readonly [string, ...string[]],
  { clusterSet, namespace }: Pick<WorkloadArgs, "clusterSet" | "namespace">,
): SkippedWorkload | undefined {
  const { only } = fleetRequest();
  const [name] = names;
  // A ClusterSet declares resources for what its apps export.
  if (only === undefined || only.apps.includes(name) || clusterSet !== undefined) return undefined;
  if (!names.some((each) => only.deployed.includes(each))) {
    ProgramRun.current().undeployed.add(workload);
    const addresses = workload.urn.apply(() => pulumi.unknown);
    return { declared: Promise.resolve(), namespace: namespace?.name ?? name, addresses };
  }
  const namesakes = only.others.filter(({ urn }) => names.includes(parseUrn(urn).name));
  if (namesakes.length === 0) return undefined;
  const declared = declareChildren(workload, namesakes, declaredSoFar(namesakes));
  const addresses = Promise.all([declared, promiseOf(workload.urn), stateBeforeRun()]).then(
    ([children, urn, state]) => {
      const stored = state.find((each) => each.urn === urn)?.outputs["addresses"] ?? {};
      return pulumi.all(children.map((each) => each.urn)).apply(() => stored);
    },
  );
  return { declared, namespace: namespace?.name ?? name, addresses: pulumi.output(addresses) };
}

/**
 * Pulumi stores a target twice if it gets another URN while a resource that is no target depends on it. The stack is then
 * unusable until `pulumi state repair`, so this must precede the Workload's registration.
 *
 * @throws KeelsonError if the run is limited to this Workload, but cannot update it alone
 */
export function requireUpdatableAlone(
  [name, ...formerNames]: readonly [string, ...string[]],
  parent: pulumi.Resource | undefined,
  engine: string,
): void {
  const { apps = [], sources } = fleetRequest().only ?? {};
  if (sources === undefined || !apps.includes(name)) return;
  const stored = sources.workloads.map(parseUrn);
  const former = stored.find((each) => each.name !== name && formerNames.includes(each.name));
  const namesakes = stored.filter((each) => each.name === name);
  const hasMoved = namesakes.length > 0 && !namesakes.some(({ urn }) => isBelow(urn, parent));
  const cause = [
    former !== undefined && `the state has it as "${former.name}"`,
    hasMoved && "the state has it below another parent",
    engine !== "set" && `it has the "${engine}" engine`,
  ].find((each) => each !== false);
  if (cause === undefined) return;
  throw new KeelsonError("KEELSON_NOT_SUPPORTED", `Cannot update only app "${name}": ${cause}`, {
    fix: "Run `keelson up` without --only",
  });
}

/**
 * The stored dependencies that the program has declared, by their URN. Pulumi takes a resource for a duplicate if one
 * that depends on it in the state has registered first. One that is declared later may now depend on this Workload.
 */
function declaredSoFar(workloads: readonly KeptWorkload[]): ReadonlyMap<string, readonly pulumi.Resource[]> {
  const children = workloads.flatMap((each) => each.children);
  const urns = new Set(children.flatMap(({ dependencies }) => dependencies));
  for (const { urn } of children) urns.delete(urn);
  const all = Map.groupBy(urns.size === 0 ? [] : descendantsOf(), (each) => typeAndNameOf(each).join("::"));
  return new Map(
    [...urns].map(parseUrn).map(({ urn, type, name }) => [urn, all.get(`${type}::${name}`) ?? []]),
  );
}

async function declareChildren(
  parent: pulumi.Resource,
  namesakes: readonly KeptWorkload[],
  outside: ReadonlyMap<string, readonly pulumi.Resource[]>,
): Promise<readonly pulumi.Resource[]> {
  const own = await promiseOf(parent.urn);
  const declared = new Map<string, pulumi.Resource>();
  for (const { urn, isCustom, dependencies } of namesakes.find((each) => each.urn === own)?.children ?? []) {
    const { type, name } = parseUrn(urn);
    const dependsOn = dependencies.flatMap((each) => declared.get(each) ?? outside.get(each) ?? []);
    // If it were a target after all, the provider would refuse the empty inputs.
    declared.set(
      urn,
      new (isCustom ? KeelsonResource : KeptComponent)(type, name, {}, { parent, dependsOn }),
    );
  }
  return [...declared.values()];
}

class KeptComponent extends pulumi.ComponentResource {
  /** Pulumi stores a component's outputs even if it is no target. */
  protected override registerOutputs(): void {
    // The stored ones stay.
  }
}
