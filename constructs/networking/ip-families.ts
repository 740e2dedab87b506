import type { Profile } from "../../clusters/profile.ts";
import type { ServiceSpec } from "../kubernetes/types.ts";

/** The part of a Service's spec that gives it an address of each IP family of the cluster. */
export function ipFamiliesOf({ dualStack }: Profile): Pick<ServiceSpec, "ipFamilyPolicy"> {
  if (dualStack === undefined) return {};
  // A Service keeps its policy if an update leaves the field out.
  return { ipFamilyPolicy: dualStack ? "PreferDualStack" : "SingleStack" };
}
