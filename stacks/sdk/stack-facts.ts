import * as pulumi from "@pulumi/pulumi";
import { pickDefined } from "../../internal/validation/pick-defined.ts";
import { pause } from "../../internal/waiting/pause.ts";
import {
  consultedOutputs,
  consultedTypes,
  factsKey,
  managedKeySuffix,
  managedTypes,
  type StackFacts,
  type StoredFacts,
} from "../provider/core/stack-facts.ts";
import { hasAliases } from "../pulumi-internals/aliases.ts";
import { currentRun, hasEngine } from "../pulumi-internals/current-run.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { readSharedState } from "../pulumi-internals/stack-state-sync.ts";
import type { StoredResource } from "../pulumi-internals/stack-state.ts";

const identityType = "keelson:index:ClusterIdentity";

/** How long to wait for a cluster or an app that the program declares only after an `await`. */
export const graceMs = 10_000;

interface Run {
  /** Every resource that gets facts waits for this, so it has none of this run's changes to them or their dependents. */
  readonly state: Promise<readonly StoredResource[]>;
  /** The stored URNs of the resources that the program has declared, whether or not the run targets them. */
  readonly declared: Set<string>;
}

const runs = new WeakMap<object, Run>();

function thisRun(): Run {
  const run = runs.get(currentRun()) ?? { state: readSharedState(), declared: new Set() };
  runs.set(currentRun(), run);
  return run;
}

/** The stack's state before this run has changed any cluster or machine. */
export function stateBeforeRun(): Run["state"] {
  return thisRun().state;
}

/** Gives a resource of keelson's provider the facts that its guards need. */
export const addStackFacts: pulumi.ResourceTransformation = (args) => {
  const types = consultedTypes(args.type);
  if (types === undefined || !hasEngine()) return undefined;
  const facts = gatherFacts(args, types).then((found) => JSON.stringify(found));
  return { props: { ...args.props, [factsKey]: pulumi.secret(facts) }, opts: args.opts };
};

async function gatherFacts(
  args: pulumi.ResourceTransformationArgs,
  types: readonly string[],
): Promise<StackFacts> {
  const run = thisRun();
  const state = await run.state;
  const own = await findOwn(args, state);
  const others = state.filter(({ type }) => types.includes(type)).map(factsOf);
  if (own !== undefined) {
    const cluster = others.find(
      ({ type, name, scope }) =>
        managedTypes.includes(type) && own.name === name + managedKeySuffix && own.scope.startsWith(scope),
    );
    run.declared.add((cluster ?? own).urn);
    return { own: factsOf(own), others };
  }
  const isRemoved = (each: StoredFacts): boolean => standsForCluster(each) && !run.declared.has(each.urn);
  for (const end = performance.now() + graceMs; others.some(isRemoved) && performance.now() < end;)
    await pause(100);
  return { others: others.map((each) => (isRemoved(each) ? { ...each, isRemoved: true } : each)) };
}

function standsForCluster({ type, outputs }: StoredFacts): boolean {
  return type === identityType || (managedTypes.includes(type) && outputs.kubeconfig !== undefined);
}

function factsOf({ urn, scope, type, name, outputs }: StoredResource): StoredFacts {
  return {
    urn,
    scope,
    type,
    name,
    outputs: pickDefined(outputs as StoredFacts["outputs"], consultedOutputs),
  };
}

async function findOwn(
  { resource, type, name, opts }: pulumi.ResourceTransformationArgs,
  state: readonly StoredResource[],
): Promise<StoredResource | undefined> {
  const namesakes = state.filter((each) => each.type === type && each.name === name);
  const urn = await promiseOf(pulumi.createUrn(name, type, opts.parent));
  // A cluster cannot be renamed, but an alias can give it another parent.
  return namesakes.find((each) => each.urn === urn) ?? (hasAliases(resource) ? namesakes[0] : undefined);
}
