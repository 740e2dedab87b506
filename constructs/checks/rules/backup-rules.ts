import type { Workload } from "../../capacity/workloads.ts";
import { findAt } from "../../core/exceptions.ts";
import type { Finding } from "../../core/finding.ts";
import type { Rendered } from "../../core/rendered.ts";
import { listAt, textAt } from "../../values/manifest-fields.ts";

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
