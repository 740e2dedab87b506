// A rollback deletes no data, but a release with `restore.overwrite` does so on a volume that is newer than its label.
import { unpackLog } from "../../delivery/history/release-log.ts";
import { overwrittenVolumes } from "../../delivery/preview/overwrites.ts";
import type { SavedRollout } from "../../fleet/store/saved-rollout.ts";
import { hasPreviousRelease } from "../../fleet/waves/next-step.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { listed } from "../../internal/validation/listed.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import { unpackManifests } from "../../stacks/state/manifests.ts";
import type { PulumiFleetBackend } from "../fleet/pulumi/pulumi-backend.ts";
import { objectsOfRelease, unlessLost } from "../stack/release-objects.ts";

interface Return {
  readonly app: string;
  readonly cluster: string;
  readonly restored: readonly KubeObject[];
  /** Called only if `restored` has a label. Undefined if the objects are lost. */
  readonly running: () => Promise<readonly KubeObject[] | undefined>;
}

/** @throws KeelsonError KEELSON_REMOVAL_REFUSED if the restored release has a label that the running one lacks */
export async function refuseOverwrites({ app, cluster, restored, running }: Return): Promise<void> {
  const labelled = restored.filter((object) => overwrittenVolumes(undefined, object).length > 0);
  if (labelled.length === 0) return;
  const current = new Map((await running())?.map((object) => [keyOf(object), object]));
  const volumes = labelled.flatMap((object) =>
    overwrittenVolumes(current.get(keyOf(object)), object).map((name) => `"${name}" of ${keyOf(object)}`),
  );
  if (volumes.length > 0)
    throw new KeelsonError(
      "KEELSON_REMOVAL_REFUSED",
      `Cannot roll back app "${app}" on cluster "${cluster}": that release has restore.overwrite, which could delete the files of volume ${listed(volumes)}`,
      {
        fix: `Choose another release from \`keelson history ${app}\` and run \`keelson rollback ${app} --to <number>\`, or revert the program except for \`restore\``,
      },
    );
}

/** The same for each cluster that `keelson fleet rollback` changes. */
export async function refuseFleetOverwrites(
  fleet: PulumiFleetBackend,
  { app, targets }: SavedRollout,
  signal: AbortSignal,
): Promise<void> {
  const sets = await fleet.readSets();
  const objectsOf = async (cluster: string, digest: string): Promise<readonly KubeObject[] | undefined> => {
    const [known, set] = [await fleet.objectsOf(digest), sets.get(`${cluster}/${app}`)];
    if (known !== undefined || set?.outputs.history === undefined) return known;
    const logged = unpackLog(set.outputs.history).releases.findLast(({ release }) => release === digest);
    // The update cannot restore a release that is lost either, and reports that.
    return logged && objectsOfRelease(set, logged, app, signal).then(unpackManifests, unlessLost);
  };
  const options = { what: `read the releases of app "${app}"`, where: String, limit: 32, signal };
  const returns = await parallel(Object.keys(targets), options, async (cluster) => {
    const { from, to, state = "waiting" } = targets[cluster] ?? {};
    if (!from || !to || from === to || hasPreviousRelease(state)) return [];
    const restored = (await objectsOf(cluster, from)) ?? [];
    return [{ app, cluster, restored, running: () => objectsOf(cluster, to) }];
  });
  for (const each of returns.flat()) await refuseOverwrites(each);
}
