import { isUnreachable } from "../../internal/kube/unreachable.ts";
import { type DeliveryEvent, preview } from "../../delivery/index.ts";
import { leaving } from "../../delivery/inventory/siblings.ts";
import { formatPreviews } from "../../delivery/preview/format-previews.ts";
import { expectedRelease, withCurrentNames } from "../../fleet/store/saved-rollout.ts";
import { pickDefined } from "../../internal/validation/pick-defined.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import { isReserved } from "../../stacks/provider/apps/pending-changes.ts";
import type { AppliedSetInputs } from "../../stacks/provider/apps/set-properties.ts";
import { objectsOfSet } from "../../stacks/state/set-inputs.ts";
import { print, printToStderr } from "../stdio.ts";
import type { PulumiFleetBackend } from "./pulumi/pulumi-backend.ts";
import { clusterIdsIn } from "./pulumi/stack-state.ts";
import type { Session } from "./session.ts";

/** Prints objects that were changed since they were applied, and clusters that lack their apps. Returns 2 if there are any. */
export async function drift({ args, fleet, signal }: Session): Promise<number> {
  const sets = [...(await fleet.readSets())]
    .filter(([, { outputs }]) => !isReserved(outputs))
    .filter(([name]) => args.apps.length === 0 || args.apps.some((app) => name.endsWith(`/${app}`)));
  const options = {
    what: "detect drift",
    where: ([name]: (typeof sets)[number]) => name,
    limit: 16,
    signal,
  };
  const found = await parallel(sets, options, async ([name, { inputs }]) => ({
    name,
    text: await driftOf(fleet, inputs, signal),
  }));
  const missing = (await missingSets(fleet, args.apps)).map((name) => ({
    name,
    text: "the cluster lacks the app. Run `keelson fleet up`",
  }));
  const drifted = [...found.filter(({ text }) => text !== undefined), ...missing];
  if (args.json) for (const { name, text } of drifted) print(JSON.stringify({ name, drift: text }));
  else
    for (const [text = "", same] of Map.groupBy(drifted, (each) => each.text))
      print(`${same.map(({ name }) => name).join(", ")}: ${text}`);
  if (drifted.length === 0 && !args.json) print("No drift");
  return drifted.length === 0 ? 0 : 2;
}

async function driftOf(
  fleet: PulumiFleetBackend,
  inputs: AppliedSetInputs,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { inventory } = inputs;
  try {
    const objects = await objectsOfSet(inputs, () => Promise.resolve(fleet.store));
    const onEvent = (event: DeliveryEvent): void => {
      if (event.type === "warning") printToStderr(`${inputs.cluster}: ${event.object}: ${event.message}`);
    };
    const rules = { ...pickDefined(inputs, ["addedFields", "ignore"]), inventory, allowRemoval: true };
    const found = await fleet.onCluster(inputs, (target) =>
      preview(target, objects, { ...rules, signal, onEvent }),
    );
    // A member that waits for another Workload has not drifted.
    const previews = found.filter(({ changes }) => !changes.some(({ before }) => before === leaving));
    const isDifferent = previews.some(({ action }) => action !== "unchanged");
    return isDifferent ? formatPreviews(previews) : undefined;
  } catch (error) {
    if (isUnreachable(error)) return "the API server is unreachable";
    throw error;
  }
}

/** The sets that a rollout has reached but that the state lacks. One that waits for its wave is no drift. */
async function missingSets(fleet: PulumiFleetBackend, apps: readonly string[]): Promise<readonly string[]> {
  const sets = await fleet.readSets();
  const ids = clusterIdsIn(sets);
  const present = new Set([...sets].flatMap(([name, { outputs }]) => (isReserved(outputs) ? [] : [name])));
  const rollouts = (await (await fleet.rollouts()).readAll()).filter(
    ({ app }) => apps.length === 0 || apps.includes(app),
  );
  return rollouts.flatMap((rollout) =>
    Object.entries(withCurrentNames(rollout, ids).targets)
      .filter(([, target]) => expectedRelease(target) !== null)
      .map(([cluster]) => `${cluster}/${rollout.app}`)
      .filter((name) => !present.has(name)),
  );
}
