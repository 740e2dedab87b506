import { throwIfAborted } from "../errors.ts";
import { pause } from "../waiting/pause.ts";

/**
 * Tries until there is a result or the time (in ms) is over; then undefined. The pauses grow from 20 to 250 ms.
 * Throws KEELSON_ABORTED when the signal fires.
 */
export async function retryUntil<T>(
  milliseconds: number,
  attempt: () => Promise<T | undefined>,
  signal?: AbortSignal,
): Promise<T | undefined> {
  const deadline = performance.now() + milliseconds;
  for (let wait = 20; ; wait = Math.min(250, wait * 1.5)) {
    const result = await attempt();
    if (result !== undefined || performance.now() > deadline) return result;
    await pause(wait, signal);
    throwIfAborted(signal, "wait for the machine");
  }
}
