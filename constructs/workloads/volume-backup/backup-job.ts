import type { Construct } from "constructs";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import { strategicPatch } from "../../core/patch/user-patch.ts";
import type { Affinity } from "../../kubernetes/types.ts";
import { volumeGroup } from "../../storage/mounts.ts";
import type { VolumeSource } from "../../storage/props.ts";
import { digestOf } from "../../values/digest.ts";
import type { ContainerProps, PodProps } from "../pod/props.ts";
import { ScheduledJob } from "../scheduled-job/scheduled-job.ts";
import { backupAlerts } from "./alerts.ts";
import type { VolumeBackup } from "./props.ts";
import { asRoot, mountsPath, type Restic, resticContainer } from "./restic.ts";
import { restoreBeforeUse, type RestorePlan } from "./restore.ts";
import { backupScript } from "./scripts.ts";

/** What one CronJob backs up: a Volume, or the claims of one pod of a StatefulService. */
export interface BackupTarget {
  /** The CronJob's construct ID, and the end of its name. */
  readonly id: string;
  readonly owner: string;
  readonly restic: Restic;
  readonly restore: RestorePlan | undefined;
  readonly claims: Readonly<Record<string, Omit<VolumeSource, "namespace">>>;
  /** The pod of a StatefulSet. Empty for a Volume. */
  readonly pod: string;
  readonly dump: ContainerProps | undefined;
  readonly affinity?: Affinity;
  readonly inherited?: Omit<PodProps, keyof ContainerProps | "volumes">;
}

/** Adds the CronJob that backs up the target's claims. */
export function addBackupJob(
  scope: Construct & { readonly namespace: string | undefined },
  backup: VolumeBackup<unknown>,
  target: BackupTarget,
): ScheduledJob {
  const { id, restic, dump, affinity } = target;
  const { schedule = "0 2 * * *", keep = 14, exclude = [] } = backup;
  const name = nameOf(target);
  const env = { VOLUMES: Object.keys(target.claims).join(" "), POD: target.pod, KEEP: String(keep) };
  // With an fsGroup other than the app's, the kubelet would change the group and mode of every file.
  const securityContext = { fsGroup: null, fsGroupChangePolicy: null, supplementalGroups: [volumeGroup] };
  const root = { containers: [{ name: "app", securityContext: asRoot }] };
  const own = { securityContext, ...(affinity && { affinity }), ...(restic.user === "root" && root) };
  return new ScheduledJob(scope, id, {
    ...target.inherited,
    ...pickDefined(backup, ["nodes"]),
    ...resticContainer(restic, backupScript(), env),
    ...(exclude.length > 0 && { args: exclude }),
    ...(dump && { init: { dump } }),
    name,
    schedule,
    lateSeconds: 3600,
    // A run that cannot start would otherwise block all later ones.
    timeoutSeconds: 23 * 3600,
    volumes: volumesOf(target),
    alerts: backupAlerts(scope, name, schedule),
    patch: { ...backup.patch, pod: strategicPatch(own) },
  });
}

/** A CronJob's name has at most 52 characters. */
function nameOf({ owner, id }: BackupTarget): string {
  const name = `${owner}-${id}`;
  return name.length <= 52 ? name : `${owner.slice(0, 30)}${digestOf(owner)}-${id}`;
}

/**
 * A dump into a volume that still awaits its restore would make it look used. So such a pod restores an empty volume
 * too, but it never overwrites one, because the app may be running.
 */
function volumesOf({ claims, restore, dump, pod }: BackupTarget): NonNullable<PodProps["volumes"]> {
  const plan = dump && restore && { ...restore, overwrite: "", pod };
  const entries = Object.entries(claims).map(([name, claim]) => {
    const volume = restoreBeforeUse({ ...claim, namespace: undefined }, plan);
    return [name, { path: `${mountsPath}/${name}`, volume }] as const;
  });
  return Object.fromEntries(entries);
}
