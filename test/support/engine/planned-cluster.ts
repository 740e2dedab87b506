// Replaces `keelson/stacks` for programs whose add-ons would download Helm charts.
import assert from "node:assert/strict";
import type { Profile } from "../../../clusters/profile.ts";
import { planAddOns, type PlatformSpec } from "../../../platform/plan.ts";
import { validateAddOns } from "../../../platform/validate.ts";
import { addOnProfile } from "../../../stacks/components/add-ons/add-ons.ts";
import type { Cluster } from "../../../stacks/cluster/cluster.ts";
import { smallCluster } from "../../platform/cluster.ts";
import { mockedCluster } from "./mocked-workload.ts";

export { Workload } from "../../../stacks/components/workloads/workload.ts";

/** Validates and plans the add-ons without deploying them, and returns a mocked cluster with their profile. */
export function BareMetalCluster(
  name: string,
  { platform, profile }: { readonly platform: PlatformSpec; readonly profile?: Partial<Profile> },
): Cluster {
  assert.deepEqual(validateAddOns(platform, true), []);
  const cluster = mockedCluster(name);
  const offered = addOnProfile(planAddOns(platform, smallCluster));
  return { ...cluster, profile: { ...cluster.profile, ...offered, ...profile } };
}
