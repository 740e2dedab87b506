import type { LockOptions } from "../toolchain/lock.ts";
import type { MachineOptions } from "./driver.ts";

/** Reports the wait for a lock as progress, and lets the caller cancel it. */
export function lockOptions({ signal, onProgress }: MachineOptions): LockOptions {
  return { ...(signal && { signal }), ...(onProgress && { onWait: onProgress }) };
}
