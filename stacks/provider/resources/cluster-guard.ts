import type { Resource } from "../core/resource.ts";
import { resourceInputs } from "../core/schemas.ts";

/** Its only input is the pin of a managed cluster, which keeps Pulumi from replacing it: see apps/pinned-objects.ts. */
export const clusterGuard: Resource<object, object> = {
  type: "keelson:index:ClusterGuard",
  outputs: [],
  secretOutputs: [],
  refreshBeforeUpdate: false,
  diff: {},
  inputs: resourceInputs({}),
  id: () => "guard",
  create: () => Promise.resolve({ outputs: {} }),
  update: () => Promise.resolve({}),
  read: () => Promise.resolve("unchanged"),
  delete: () => Promise.resolve(),
};
