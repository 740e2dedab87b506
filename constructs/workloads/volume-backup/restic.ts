// What the containers of a backup and of a restore have in common.
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import type { SecurityContext } from "../../kubernetes/types.ts";
import { credentialKeys } from "../../storage/bucket.ts";
import type { ContainerProps, Env } from "../pod/props.ts";
import type { ResticOptions, VolumeArchive, VolumeBackup } from "./props.ts";

/** The default image. A restore runs in the app's pod, so another tag restarts those apps. */
export const resticImage = "docker.io/restic/restic:0.19.1";

/** The CPU request is low, because an app's pod reserves that of its restore for as long as it runs. */
const defaultResources = { cpu: "100m", memory: "512Mi" } as const;

/** Each volume is mounted below this directory, by its name. */
export const mountsPath = "/volumes";

/** A repository, and how to run restic for it. */
export type Restic = VolumeArchive & ResticOptions & { readonly folder: string };

/** Overrides the restricted defaults for `user: "root"`, with capabilities that the baseline level allows. */
export const asRoot = {
  runAsNonRoot: false,
  runAsUser: 0,
  capabilities: { drop: ["ALL"], add: ["CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID"] },
} as const satisfies SecurityContext;

/** Returns the repository of `backup`. `owner` has the defaults. */
export function resticOf(owner: Pick<Restic, "folder" | "user">, backup: VolumeBackup<unknown>): Restic {
  const { to: url, credentials, password } = backup;
  const given = pickDefined(backup, ["endpoint", "region", "folder", "user", "image", "resources"]);
  return { ...owner, ...given, url, credentials, password };
}

/** Returns the container that runs a script. For the user "root", add `asRoot` to it. */
export function resticContainer(restic: Restic, script: string, env: Env): ContainerProps {
  const { image = resticImage, resources = defaultResources, user, credentials, region } = restic;
  const keys = Object.values(credentialKeys).map((key) => [key, { source: credentials, key }] as const);
  return {
    image,
    command: ["sh", "-c", script, "sh"],
    size: resources,
    ...(user !== undefined && user !== "root" && { user }),
    // For restic's cache of the repository's index and directories.
    tmp: { size: "4Gi", setEnv: false },
    env: {
      MOUNTS: mountsPath,
      BUCKET_URL: restic.url,
      ENDPOINT: restic.endpoint ?? "https://s3.amazonaws.com",
      FOLDER: restic.folder,
      ...env,
      ...Object.fromEntries(keys),
      ...(region !== undefined && { AWS_DEFAULT_REGION: region }),
      RESTIC_PASSWORD: restic.password,
      RESTIC_CACHE_DIR: "/tmp/restic",
      RESTIC_PROGRESS_FPS: "0.1",
      // restic's memory grows with the number of cores that it sees.
      GOMAXPROCS: "2",
      TZ: "UTC",
    },
  };
}
