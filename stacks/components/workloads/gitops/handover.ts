import { KeelsonError } from "../../../../internal/errors.ts";
import { hasEngine } from "../../../pulumi-internals/current-run.ts";
import { stateBeforeRun } from "../../../sdk/stack-facts.ts";

/**
 * Stops a run in which a Workload has become a GitOpsWorkload. Pulumi would delete the running app.
 *
 * @throws KeelsonError KEELSON_REMOVAL_REFUSED
 */
export async function refuseDeployed(
  workload: string,
  clusters: readonly { readonly name: string }[],
): Promise<void> {
  if (!hasEngine()) return;
  const state = await stateBeforeRun();
  const former = state.find(({ type, name }) => type === "keelson:index:Workload" && name === workload);
  // Both engines name their resources `<cluster>/<workload>`, or start with that.
  const cluster = clusters.find((each) =>
    state.some(({ name }) => `${name}/`.startsWith(`${each.name}/${workload}/`)),
  );
  if (former === undefined || cluster === undefined) return;
  throw new KeelsonError(
    "KEELSON_REMOVAL_REFUSED",
    `Cannot hand workload "${workload}" over to GitOps: this stack has deployed it to cluster "${cluster.name}", and would delete it`,
    {
      fix: `Make Pulumi forget the app, which keeps running: pulumi state delete --target-dependents '${former.urn}'`,
    },
  );
}
