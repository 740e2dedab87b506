import { parseQuantity } from "../../../internal/validation/quantity.ts";
import { anything, flag, oneOf } from "../../../internal/validation/schema.ts";
import { check, objectLiteral, show } from "../../core/check.ts";
import type { Draft } from "../../core/draft.ts";
import { bytes, resourcesOf } from "../../core/size.ts";
import { isPlainObject } from "../../values/json.ts";
import type { ContainerProps } from "./props.ts";

const scratch = { size: bytes, medium: oneOf("Disk", "Memory") };
const tmpSchema = objectLiteral({}, { ...scratch, sticky: flag, setEnv: flag });
const sharedSchema = objectLiteral({ path: anything }, scratch);

/** Validates a container's `tmp`. */
export function checkTmp(draft: Draft, fieldPath: string, { tmp, size }: ContainerProps): void {
  if (tmp === undefined || !check(draft, fieldPath, tmp, tmpSchema)) return;
  // Without `size`, the limits depend on the kind of workload.
  if (tmp.size === undefined || size === undefined || draft.hasErrors) return;
  const isMemory = tmp.medium === "Memory";
  const limit = resourcesOf(size).limits?.[isMemory ? "memory" : "ephemeral-storage"];
  if ((parseQuantity(tmp.size) ?? 0) <= (parseQuantity(limit) ?? Infinity)) return;
  const property = isMemory ? "memory" : "ephemeralStorage";
  draft.report("invalid-value", `${fieldPath}.size`, {
    message: `/tmp cannot hold ${tmp.size}, because its files count against the container's ${property} of ${String(limit)}`,
    fix: `Raise size.${property}, or lower tmp.size`,
  });
}

/** Validates `shared`, and returns its paths. */
export function checkShared(draft: Draft, shared: readonly unknown[]): readonly unknown[] {
  const paths = shared.map((each) => (isPlainObject(each) ? each["path"] : each));
  paths.forEach((path, index) => {
    if (isPlainObject(shared[index])) check(draft, `shared.${index}`, shared[index], sharedSchema);
    const isFree = typeof path === "string" && /^\/[^/:]/.test(path) && !/^\/tmp\/?$/.test(path);
    if (isFree && paths.indexOf(path) === index) return;
    draft.report("invalid-value", `shared.${index}`, {
      message: `${show(path)} cannot be a shared directory: it is not absolute, is reserved, or is listed twice`,
      fix: 'List each absolute path once. Each container has its own "/tmp", which the tmp property configures',
    });
  });
  return paths;
}
