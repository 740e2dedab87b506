/** Lets the charts of several apps wait for helm at the same time, although their constructors cannot be asynchronous. */
import type { Node } from "constructs";
import { untilPaused } from "./helm-thread.ts";

/** Work that has begun. */
export interface Started<Result> {
  readonly isDone: () => boolean;
  /** Blocks until the work is done, and advances all other work meanwhile. Throws what the work has thrown. */
  readonly result: () => Result;
}

/** The unfinished work of each group. A function takes one step, and returns whether that was the last. */
const queues = new Map<object, (() => boolean)[]>();

/**
 * Runs `work` until it needs a result of helm. As with `withoutBlocking`, it is repeated later. The work of one group runs
 * in order, so that it can reuse earlier renders.
 */
export function startSideBySide<Result>(group: object, work: () => Result): Started<Result> {
  let outcome: (() => Result) | undefined;
  let wait: (() => unknown) | undefined;
  const step = (): boolean => {
    try {
      wait?.();
      wait = untilPaused(() => {
        const result = work();
        outcome = () => result;
      });
    } catch (error) {
      outcome = () => {
        throw error;
      };
    }
    return outcome !== undefined;
  };
  const queue = queues.get(group);
  if (queue !== undefined) queue.push(step);
  else if (!step()) queues.set(group, [step]);
  return {
    isDone: () => outcome !== undefined,
    result: () => {
      while (outcome === undefined) advanceAll();
      return outcome();
    },
  };
}

/** Calls `complete` whenever somebody reads or removes a child of a construct. Returns a function that ends this. */
export function beforeChildrenAreUsed(node: Node, complete: () => void): () => void {
  const names = ["children", "tryFindChild", "tryRemoveChild"];
  for (const name of names)
    Object.defineProperty(node, name, {
      configurable: true,
      get: (): unknown => {
        complete();
        return Reflect.get(Object.getPrototypeOf(node) as object, name, node);
      },
    });
  return () => {
    for (const name of names) Reflect.deleteProperty(node, name);
  };
}

function advanceAll(): void {
  for (const [group, queue] of queues) {
    while (queue[0]?.() === true) queue.shift();
    if (queue.length === 0) queues.delete(group);
  }
}
