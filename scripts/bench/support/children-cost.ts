import { readFileSync } from "node:fs";
import { median } from "./in-turns.ts";

export interface Cost {
  readonly seconds: number;
  readonly processorSeconds: number;
}

/** What some work takes, with the CPU time of the processes that end during it. Sampling would miss most runs of helm. */
export async function measure(work: () => Promise<unknown>): Promise<Cost> {
  const [began, used] = [performance.now(), secondsOfChildren()];
  await work();
  return { seconds: (performance.now() - began) / 1000, processorSeconds: secondsOfChildren() - used };
}

export function medianCost(costs: readonly Cost[]): Cost {
  const of = (unit: keyof Cost): number => median(costs.map((each) => each[unit]));
  return { seconds: of("seconds"), processorSeconds: of("processorSeconds") };
}

/** The fields are those of proc(5). */
function secondsOfChildren(): number {
  const stat = readFileSync("/proc/self/stat", "utf8");
  const [user, system] = stat
    .slice(stat.lastIndexOf(")") + 2)
    .split(" ")
    .slice(13, 15);
  return (Number(user) + Number(system)) / 100;
}
