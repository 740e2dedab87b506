import type { Chart } from "cdk8s";
import { type Late, RawObject, registerCrds } from "../constructs/index.ts";
import { isAtLeast } from "../toolchain/go-environment.ts";

type CustomResourceDefinition = Parameters<typeof registerCrds>[1];

export type Annotations = Readonly<Record<string, string>>;

/** Decides on a value once it is known which annotations the cluster's definition of that name has; undefined if it has none. */
export type LookAtDefinition = <T>(name: string, decide: (found: Annotations | undefined) => T) => Late<T>;

interface Sharing {
  /** @default - nobody else has defined them */
  readonly look?: LookAtDefinition | undefined;
}

const version = "gateway.networking.k8s.io/bundle-version";
const channel = "gateway.networking.k8s.io/channel";
const ours = "keelson.dev/defined";

/** Definitions of custom resources, which are kept as text with one in each line. */
export function readDefinitions(text: string): readonly CustomResourceDefinition[] {
  return text
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as CustomResourceDefinition);
}

/** Adds such definitions to a chart. They stay when the part goes: others may use them, and all resources of a kind go with its definition. */
export function addDefinitions(chart: Chart, definitions: string, { look }: Sharing): void {
  for (const definition of readDefinitions(definitions)) {
    if (look !== undefined) registerCrds(chart, definition);
    new RawObject(chart, definition.metadata?.name ?? "", share(definition, look));
  }
}

/** A definition that a cluster has, as far as it is read here. */
export interface FoundDefinition {
  readonly metadata: { readonly annotations?: Annotations };
  readonly spec?: {
    readonly group?: string;
    readonly versions?: readonly {
      readonly schema?: { readonly openAPIV3Schema?: { readonly description?: string } };
    }[];
  };
}

/**
 * The annotations that tell whose a definition is. Earlier releases did not mark MetalLB's: they are known by their schemas, from which
 * keelson strips the descriptions. Pure.
 */
export function annotationsOf({ metadata: { annotations = {} }, spec = {} }: FoundDefinition): Annotations {
  const isStripped = spec.versions?.every(({ schema }) => schema?.openAPIV3Schema?.description === undefined);
  return spec.group === "metallb.io" && isStripped === true
    ? { ...annotations, [ours]: "true" }
    : annotations;
}

/**
 * Whether a definition that the cluster has must stay as it is. Those of the Gateway API say what they are: ours would take
 * fields from newer and from experimental ones. Of others nothing is known unless keelson made them. Pure.
 */
export function mustStay(found: Annotations | undefined, own: Annotations): boolean {
  if (found === undefined) return false;
  const [theirs, wanted] = [found[version], own[version]];
  if (wanted === undefined) return found[ours] === undefined;
  return theirs === undefined || found[channel] !== own[channel] || !isAtLeast(wanted, theirs);
}

/** What to tell of a definition that the cluster has: whoever made it may run the same controller. Pure. */
export function warningOf(name: string, found: Annotations | undefined): string | undefined {
  const [program = "", part] = controllers[name] ?? [];
  if (part === undefined || !mustStay(found, {})) return undefined;
  const instead = part === "loadBalancer" ? "set profile.lacks to []" : `describe yours in profile.${part}`;
  return `The cluster seems to have ${program} already, and two would work on the same objects. Leave platform.${part} out, and ${instead}`;
}

const controllers: Readonly<Record<string, readonly [program: string, part: string]>> = {
  "certificates.cert-manager.io": ["cert-manager", "certificates"],
  "ipaddresspools.metallb.io": ["MetalLB", "loadBalancer"],
  "canaries.flagger.app": ["Flagger", "rollouts"],
};

/** Of a definition that must stay, only its names are applied: server-side apply leaves the other fields to their owner. */
function share(definition: CustomResourceDefinition, look: Sharing["look"]): CustomResourceDefinition {
  const { name = "", annotations: given = {} } = definition.metadata ?? {};
  const own = version in given ? given : { ...given, [ours]: "true" };
  const unlessTheirs = <T>(value: T): T =>
    look === undefined ? value : (look(name, (found) => (mustStay(found, own) ? undefined : value)) as T);
  const annotations = {
    ...Object.fromEntries(Object.entries(own).map(([key, value]) => [key, unlessTheirs(value)])),
    "helm.sh/resource-policy": "keep",
    "pulumi.com/patchForce": "true",
  };
  const spec = { ...definition.spec, versions: unlessTheirs(definition.spec.versions) };
  return { ...definition, metadata: { name, annotations }, spec };
}
