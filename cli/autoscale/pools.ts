import type { DeclaredPool } from "../../fleet/autoscale/read-cluster.ts";
import type { WorkerNodeInputs } from "../../stacks/provider/resources/worker-node.ts";
import { machineNumber, poolCountType, type PoolRecord } from "../../stacks/state/pool-counts.ts";
import { resourcesIn } from "../stack/clusters.ts";

/** An autoscaled pool in a stack's state. */
export interface StackPool extends DeclaredPool {
  readonly cluster: string;
  /** Whether the last update left it with other workers than its count asks for. */
  readonly isUnfinished: boolean;
}

/** The pools with `count: { min, max }` in the output of `pulumi stack export --show-secrets`. */
export function poolsIn(exported: string): readonly StackPool[] {
  const resources = resourcesIn(exported);
  const workers = resources.flatMap(({ type, inputs }) =>
    type === "keelson:index:WorkerNode" ? [inputs as WorkerNodeInputs] : [],
  );
  const records = resources.flatMap(({ type, outputs }) =>
    type === poolCountType && outputs ? [outputs as PoolRecord] : [],
  );
  return records.map(({ pool: name, ...record }): StackPool => {
    const numberOf = (node: string): number | undefined => machineNumber(name, node);
    const own = workers.filter(
      (each) => each.cluster.name === record.cluster && numberOf(each.name) !== undefined,
    );
    const numbers = own.map((each) => numberOf(each.name) ?? 0).toSorted((left, right) => left - right);
    return {
      ...record,
      name,
      numberOf,
      deleteEmptyDir: own.every(({ drain }) => drain?.deleteEmptyDir !== false),
      isUnfinished: numbers.length !== record.count || numbers.some((number, index) => number !== index + 1),
    };
  });
}
