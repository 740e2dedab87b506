import { KeelsonError } from "../../internal/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { OrderGraph } from "../../internal/kube/model/order-graph.ts";

/** An app's objects, and for each the indexes of the objects that the program puts before it. */
export interface Plan {
  readonly objects: readonly KubeObject[];
  readonly explicit: readonly (readonly number[])[];
}

/**
 * Lists an app's objects, each after its explicit dependencies. This listing is a stored format: it is the order of the
 * entries in depends-on annotations and in a DeletionGuard's inputs. It does not decide when an object is applied.
 *
 * @throws KeelsonError KEELSON_INVALID_CONSTRUCT if the dependencies form a cycle
 */
export function planOf(objects: readonly KubeObject[], explicit: readonly Iterable<number>[]): Plan {
  const graph = acyclicGraph(objects, explicit);
  const sections = objects.map((object) => (leading.test(object.kind) ? 0 : isListedEarly(object) ? 1 : 2));
  const order = graph.sort([...objects.keys()].sort((a, b) => (sections[a] ?? 0) - (sections[b] ?? 0)));
  const position = new Map(order.map((index, place) => [index, place]));
  return {
    objects: order.flatMap((index) => objects[index] ?? []),
    explicit: order.map((index) => ascending(graph.before(index).map((other) => position.get(other) ?? 0))),
  };
}

/** Whether an object is of a kind that other objects cannot do without, such as a Namespace or a Secret. */
export function isListedEarly({ kind }: KubeObject): boolean {
  return leading.test(kind) || supporting.test(kind);
}

/**
 * The graph of dependencies between objects, by their indexes.
 *
 * @throws KeelsonError KEELSON_INVALID_CONSTRUCT if they form a cycle
 */
export function acyclicGraph(
  objects: readonly KubeObject[],
  edges: readonly Iterable<number>[],
): OrderGraph<number> {
  const graph = new OrderGraph(edges.map((before, index) => [index, ascending(before)] as const));
  const order = graph.sort(objects.keys());
  // Only an object that is listed no later than one of its dependencies can be part of a cycle.
  const listed = new Set<number>();
  for (const index of order) {
    const object = objects[index];
    if (object !== undefined && graph.before(index).some((other) => !listed.has(other))) {
      const message = `Cannot order the app's objects: ${object.kind} "${object.metadata.name}" depends on itself`;
      throw new KeelsonError("KEELSON_INVALID_CONSTRUCT", message, {
        fix: "Remove one of the dependencies that form the cycle",
      });
    }
    listed.add(index);
  }
  return graph;
}

const leading = /^(Namespace|CustomResourceDefinition)$/u;
const supporting = /^(ServiceAccount|Secret|ConfigMap|NetworkPolicy|(Cluster)?Role(Binding)?)$/u;

function ascending(indexes: Iterable<number>): readonly number[] {
  return [...indexes].sort((a, b) => a - b);
}
