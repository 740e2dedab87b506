import { isDeepStrictEqual } from "node:util";
import type * as pulumi from "@pulumi/pulumi";
import { isLoadBalancerService } from "../../../delivery/health/load-balancer.ts";
import { text, valueAt } from "../../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { isRecord } from "../../../internal/validation/is-record.ts";
import { isInRanges } from "../../../platform/load-balancer/validate-addresses.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { traitsOf } from "../../cluster/traits.ts";
import { promiseOf } from "../../pulumi-internals/promise-of.ts";
import { stateBeforeRun } from "../../sdk/stack-facts.ts";

/**
 * The ranges of a running MetalLB, unless the state shows that the load balancers of the set `<cluster>/<workload>` are
 * within them. Only then do they depend on MetalLB's update, which must not hold up the other apps.
 *
 * The state has only one address of a dual-stack Service, so such a set always gets the ranges, and depends on that update
 * if they have changed.
 */
export async function poolToAwait(
  cluster: Cluster,
  label: string,
  objects: readonly KubeObject[],
): Promise<pulumi.Output<readonly string[]> | undefined> {
  const { addressPool: pool } = traitsOf(cluster);
  const services = objects.filter(isLoadBalancerService);
  if (pool === undefined || services.length === 0) return undefined;
  const [state, ranges = []] = await Promise.all([stateBeforeRun(), promiseOf(pool.ranges)]);
  const stored = (kind: string, name: string) =>
    state.find((each) => each.type === `keelson:index:${kind}` && each.name === name);
  const isNew = stored("Workload", `${cluster.name}-load-balancer`) === undefined;
  const outputs = stored("AppliedSet", label)?.outputs;
  const afterUpdate = pool.addOn.urn.apply(() => ranges);
  if (services.some((service) => text(service, "spec.ipFamilyPolicy").endsWith("DualStack")))
    return isNew || isDeepStrictEqual(valueAt(outputs, "awaitedPool"), ranges) ? pool.ranges : afterUpdate;
  const recorded = valueAt(outputs, "services");
  const isInPool = ({ metadata: { name } }: KubeObject): boolean =>
    isRecord(recorded) && isInRanges(text(recorded[name], "loadBalancer"), ranges);
  return isNew || services.every(isInPool) ? undefined : afterUpdate;
}
