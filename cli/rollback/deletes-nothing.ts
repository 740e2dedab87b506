import { openSession } from "../../delivery/api/session.ts";
import { resolveRelease } from "../../delivery/inventory/desired.ts";
import { readSet } from "../../delivery/inventory/live-state.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import { unpackManifests } from "../../stacks/state/manifests.ts";
import type { PulumiFleetBackend } from "../fleet/pulumi/pulumi-backend.ts";
import type { Restore } from "./plan.ts";

/** Whether each release has all members of its set. The clusters are asked, because failed releases leave members behind. */
export async function deletesNothing(
  fleet: PulumiFleetBackend,
  restores: readonly Restore[],
  signal: AbortSignal,
): Promise<boolean> {
  const options = {
    what: "read the app's objects",
    where: ({ cluster }: Restore) => cluster,
    limit: 32,
    signal,
  };
  const answers = await parallel(restores, options, ({ set: { inputs }, objects }) =>
    fleet
      .onCluster(inputs, async (target) => {
        const { inventory } = inputs;
        const session = openSession(target, [], { signal });
        const { members } = await readSet(session, inventory, { crds: "metadata" });
        const release = await resolveRelease(session, unpackManifests(objects), { ...inventory, inventory });
        const kept = new Set([...release.objects, ...release.hooks].map(({ key }) => key));
        return [...members.keys()].every((key) => kept.has(key));
      })
      .catch((error: unknown) => {
        // The preview meets the same problem, and reports it.
        if (KeelsonError.is(error) && error.code !== "KEELSON_ABORTED") return false;
        throw error;
      }),
  );
  return answers.every(Boolean);
}
