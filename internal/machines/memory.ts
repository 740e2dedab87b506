import type { Problem } from "../errors.ts";

/** In GiB: enough for a control plane and a worker with a small app. */
const oneCluster = 2;

/** The kernel keeps some memory for itself, so a VM with 2 GiB reports about 1.9. */
const usableShare = 0.85;

/** The problem of a computer or VM that has fewer `bytes` than the `needed` GiB. */
export function memoryProblems(
  where: string,
  bytes: number,
  needed: number | undefined,
  fix: string,
): readonly Problem[] {
  const [has, wanted] = [bytes / 2 ** 30, needed ?? oneCluster];
  if (has >= wanted * usableShare) return [];
  const message = `it has ${has.toFixed(1)} GiB of memory, but the local machines need ${String(wanted)} GiB`;
  return [{ code: "KEELSON_HOST_MISSING_CAPABILITY", where, message, fix }];
}
