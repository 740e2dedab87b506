import type { Workload } from "../../capacity/workloads.ts";
import { findAt } from "../../core/exceptions.ts";
import type { Finding } from "../../core/finding.ts";
import type { Rendered } from "../../core/rendered.ts";
import { listAt, numberAt, textAt } from "../../values/manifest-fields.ts";

/** Reports volumes whose backups go to the same repository. A new one would be restored with the other's files. */
export function findInBackups(
  _rendered: readonly Rendered[],
  workloads: readonly Workload[],
): readonly Finding[] {
  const owners = new Map<string, Workload>();
  return workloads.flatMap((job) => {
    const repositories = repositoriesOf(job);
    const [other] = repositories.flatMap((repository) => owners.get(repository) ?? []);
    for (const repository of repositories) owners.set(repository, other ?? job);
    if (other === undefined) return [];
    return findAt(job.rendered.object, "invalid-value", "backup.folder", {
      message: `CronJob "${other.name}" in namespace "${other.namespace}" backs up another volume to the same folder`,
      fix: "Give each volume a backup.folder of its own",
    });
  });
}

/** Reports backups that run as another user than the app. A user that only the app's image names may be the right one. */
export function findInBackupUsers(
  _rendered: readonly Rendered[],
  workloads: readonly Workload[],
): readonly Finding[] {
  const jobs = workloads.filter((each) => repositoriesOf(each).length > 0);
  return jobs.flatMap((job) => {
    const own = writersIn(job);
    const user = own[0]?.user;
    const writers = workloads
      .filter((each) => each.namespace === job.namespace && !jobs.includes(each))
      .flatMap(writersIn)
      .filter(({ claim }) => own.some((each) => each.claim === claim));
    if (!user || writers.length === 0 || writers.some((each) => (each.user ?? user) === user)) return [];
    return findAt(job.rendered.object, "backup-user-differs", "backup.user", {
      message: `the backup runs as user ${user}, but the app writes its files as user ${String(writers[0]?.user)}`,
      fix: 'Set backup.user to the app\'s user, or to "root" if the files have several owners',
    });
  });
}

/** Who can write to which claim. A StatefulSet's first pod stands for all. */
function writersIn({ name, pod }: Workload): readonly { claim: string; user: number | undefined }[] {
  return listAt(pod, "containers").flatMap((container) =>
    listAt(container, "volumeMounts").flatMap((mount) => {
      const volume = listAt(pod, "volumes").find((each) => each["name"] === mount["name"]);
      const claim = volume
        ? textAt(volume, "persistentVolumeClaim", "claimName")
        : `${textAt(mount, "name")}-${name}-0`;
      const user = numberAt(container, "securityContext", "runAsUser");
      return claim === "" || mount["readOnly"] === true ? [] : [{ claim, user }];
    }),
  );
}

/** Follows `open_volume` in volume-backup/repository.sh. */
function repositoriesOf({ kind, pod }: Workload): readonly string[] {
  if (kind !== "CronJob") return [];
  const variables = listAt(pod, "containers").flatMap((container) => listAt(container, "env"));
  const env = new Map(variables.map((each) => [textAt(each, "name"), textAt(each, "value")]));
  const [endpoint, url, folder, volumes, own] = ["ENDPOINT", "BUCKET_URL", "FOLDER", "VOLUMES", "POD"].map(
    (name) => env.get(name),
  );
  if (!env.has("RESTIC_CACHE_DIR") || url === undefined || volumes === undefined) return [];
  const path = [endpoint, url.replace(/\/$/, ""), folder].join("/");
  return own
    ? volumes.split(" ").map((volume) => `${path}/${volume}${own.slice(own.lastIndexOf("-"))}`)
    : [path];
}
