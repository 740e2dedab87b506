import { availableParallelism, loadavg } from "node:os";

/** The load average of the last minute, per processor. Above 1, processes have waited for a processor or a disk. */
export function currentLoad(): number {
  const [lastMinute = 0] = loadavg();
  return Math.round((10 * lastMinute) / availableParallelism()) / 10;
}
