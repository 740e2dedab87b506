import * as pulumi from "@pulumi/pulumi";
import type { Profile } from "../../clusters/profile.ts";
import { type Problem, ProblemsError } from "../../errors.ts";
import { judgeAddresses } from "../../platform/load-balancer/judge-addresses.ts";
import { namespaceOf, type Part } from "../../platform/part.ts";
import { partsOf, type PlatformSpec } from "../../platform/platform.ts";
import { late } from "../late.ts";
import type { Cluster } from "./cluster.ts";
import type { PlatformArgs } from "./platform.ts";
import { Workload, type WorkloadArgs } from "./workload.ts";

/** What else uses addresses around a cluster, by what it is. */
export type TakenAddresses = Readonly<Record<string, pulumi.Input<string>>>;

/** What is known of the addresses around a cluster. */
export interface Surroundings {
  readonly taken: TakenAddresses;
  /** Addresses of the nodes' network that nothing else will have. @default - nobody knows of any */
  readonly free?: (() => pulumi.Output<string>) | undefined;
  /** Whether services get addresses from nobody but the platform. @default false */
  readonly alone?: boolean;
  /** The hosts, if the program has them. */
  readonly hosts?: {
    readonly workers: object;
    readonly settings?: { readonly backup?: { readonly every?: string } };
  };
}

/**
 * The parts that a program asks for.
 *
 * @throws ProblemsError if addresses cannot be given to services
 */
export function planParts(cluster: string, args: PlatformArgs, surroundings: Surroundings): readonly Part[] {
  const { loadBalancer = false, gateway } = args;
  const { taken, free } = surroundings;
  const problem = problemOf(args, surroundings);
  if (problem !== undefined) throw notToBeMade(cluster, [problem]);
  if (typeof loadBalancer === "object") {
    return partsOf({ gateway, addresses: judged(cluster, loadBalancer.addresses, taken) });
  }
  return partsOf({ gateway, addresses: loadBalancer && free ? [late(free())] : undefined });
}

function problemOf(
  { loadBalancer = false, gateway = false }: PlatformArgs,
  { free, alone = false }: Surroundings,
): Problem | undefined {
  const code = "KEELSON_INVALID_INPUT";
  if (loadBalancer === true && free === undefined) {
    return {
      code,
      where: "platform.loadBalancer",
      message: "nobody knows which addresses of the nodes' network are free",
      fix: 'Name some: { addresses: ["10.0.0.240-10.0.0.250"] } for example',
    };
  }
  if (loadBalancer !== false || !gateway || !alone) return undefined;
  return {
    code,
    where: "platform.gateway",
    message: "it answers at an address of a load balancer, and there is none",
    fix: "Add loadBalancer, or use new Platform(cluster, { gateway: true }) if something else gives addresses",
  };
}

function notToBeMade(cluster: string, problems: readonly Problem[]): ProblemsError {
  return new ProblemsError(`make the platform of cluster "${cluster}"`, problems);
}

/** What the parts add to the cluster's profile. */
export function offersOf(parts: readonly Part[]): Omit<Partial<Profile>, "kubernetes"> {
  return Object.assign({}, ...parts.map(({ profile }) => profile)) as Omit<Partial<Profile>, "kubernetes">;
}

/** What is there of parts that are delivered. */
export interface Delivered {
  /** What defines custom resources, by their API group. */
  readonly definitions: ReadonlyMap<string, pulumi.Resource>;
  /** Where the gateway answers. Undefined without one. */
  readonly gatewayAddress: pulumi.Output<string | undefined>;
}

/** Registers each part as an application of the cluster. */
export function deliverParts(
  parent: pulumi.Resource,
  cluster: Cluster,
  parts: readonly Part[],
  { engine }: Pick<PlatformArgs, "engine">,
): Delivered {
  const definitions = new Map<string, pulumi.Resource>();
  let gatewayAddress = pulumi.output<string | undefined>(undefined);
  for (const part of parts) {
    const { name, podSecurity, groups, door, render } = part;
    const args: WorkloadArgs = {
      clusters: [cluster],
      namespace: { name: namespaceOf(part), podSecurity },
      app: render,
      ...(engine === "set" && { engine, set: { adopt: "always" } }),
    };
    const workload = new Workload(`${cluster.name}-${name}`, args, { parent });
    for (const group of groups) definitions.set(group, workload);
    if (door !== undefined)
      gatewayAddress = workload.addresses.apply((all) => all[cluster.name]?.[door]?.loadBalancer);
  }
  return { definitions, gatewayAddress };
}

/** The addresses, once they are known to be nobody else's: at once as far as the program says where everything is. */
function judged(
  cluster: string,
  addresses: readonly string[],
  taken: TakenAddresses,
): PlatformSpec["addresses"] {
  const judge = (known: Readonly<Record<string, string>>): void => {
    const problems = judgeAddresses(addresses, known);
    if (problems.length > 0) throw notToBeMade(cluster, problems);
  };
  const known = Object.entries(taken).filter(([, address]) => typeof address === "string");
  judge(Object.fromEntries(known) as Record<string, string>);
  if (known.length === Object.keys(taken).length) return addresses;
  const all = pulumi.output(taken as Record<string, pulumi.Input<string>>);
  return addresses.map((range) =>
    late(
      all.apply((found) => {
        judge(found);
        return range;
      }),
    ),
  );
}
