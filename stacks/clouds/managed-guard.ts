// A cloud's provider replaces a cluster without asking keelson, and `protect` would also prevent `pulumi destroy`. But
// if the old cluster is to be deleted first, the engine asks its dependents before it creates or deletes anything. The
// ClusterGuard then refuses: see provider/apps/pinned-objects.ts.
import type * as pulumi from "@pulumi/pulumi";
import { holdPins } from "../components/workloads/objects-engine/compare-objects.ts";
import { clusterPin } from "../provider/apps/pinned-objects.ts";
import { readStackStateSync } from "../pulumi-internals/stack-state-sync.ts";
import { KeelsonResource } from "../sdk/keelson-resource.ts";
import type { Owner } from "./common.ts";

const type = "keelson:index:ClusterGuard";

/** Keeps Pulumi from replacing a managed cluster that has been complete once. */
export interface ReplacementGuard {
  /** The cloud's cluster resource must wait for this. */
  readonly held: Promise<void>;
  /** The option of that resource. It is true only if the state has a guard that refuses the deletion. */
  readonly deleteBeforeReplace: boolean;
  /** Declares the guard. A cluster without its parts has no apps yet, and may be replaced. */
  readonly declare: (cluster: pulumi.Resource, parts: readonly pulumi.Resource[]) => void;
}

/** Starts to guard the cluster in the state, if there is one. */
export function guardReplacement({ cluster: name, parent }: Owner): ReplacementGuard {
  const stored = readStackStateSync().find((each) => each.type === type && each.name === name)?.urn;
  return {
    held: holdPins(stored, ["data"], parent),
    deleteBeforeReplace: stored !== undefined,
    declare(cluster, parts) {
      const pin = cluster.urn.apply(() => holdPins(stored, [], parent).then(() => true));
      new KeelsonResource(type, name, { [clusterPin(name)]: pin }, { parent, dependsOn: [...parts] });
    },
  };
}
