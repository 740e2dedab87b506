// A restore is an init container of the app's own pods, so no engine has to order it, and the app cannot start before it.
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import { type ConfigSource, isConfigSource, isConfigValue } from "../../config/source.ts";
import type { Draft } from "../../core/draft.ts";
import type { Identity } from "../../core/identity.ts";
import type { Container, Volume } from "../../kubernetes/types.ts";
import type { Peer } from "../../networking/access.ts";
import { isOwnVolume } from "../../storage/claim.ts";
import type { Mounting, VolumeSource } from "../../storage/props.ts";
import { digestOf } from "../../values/digest.ts";
import { containerOf } from "../pod/container.ts";
import type { PodField } from "../pod/props.ts";
import { tmpVolume } from "../pod/scratch.ts";
import type { VolumeBackupProps, VolumeRestore } from "./props.ts";
import { asRoot, mountsPath, type Restic, resticContainer, resticOf } from "./restic.ts";
import { restoreScript } from "./scripts.ts";

/** How one claim is restored. */
export interface RestorePlan extends Restic, Pick<VolumeRestore, "at" | "overwrite"> {
  readonly whenEmpty: boolean;
  /** The pod of a StatefulSet, whose ordinal selects the repository. Empty for a Volume. */
  readonly pod: string | PodField;
}

const planMark = Symbol.for("keelson.volume-restore");

/** Returns the plan for a construct's `restore`. It lacks a bucket if the properties are incomplete. */
export function restorePlanOf(
  owner: Pick<Restic, "folder" | "user">,
  { backup, restore }: VolumeBackupProps<unknown>,
  pod: RestorePlan["pod"],
): RestorePlan | undefined {
  if (restore === undefined) return undefined;
  const request = restore === "whenEmpty" ? {} : restore;
  return {
    ...(backup === undefined ? owner : resticOf(owner, backup)),
    ...pickDefined(request.from ?? {}, ["url", "folder", "credentials", "password", "endpoint", "region"]),
    ...pickDefined(request, ["user", "image", "resources", "at", "overwrite"]),
    whenEmpty: restore === "whenEmpty",
    pod,
  } as RestorePlan;
}

/** Makes every pod that mounts the claim restore it first. */
export function restoreBeforeUse<T extends VolumeSource>(source: T, plan: RestorePlan | undefined): T {
  return Object.defineProperty(source, planMark, { value: plan });
}

/** Lists the volumes of a pod that are restored, by name. `own` applies to its inline volumes. */
export function restoresOf(
  { volumes = {} }: Mounting,
  own: RestorePlan | undefined,
): readonly (readonly [string, RestorePlan])[] {
  return Object.entries(volumes).flatMap(([name, volume]) => {
    const plan = isOwnVolume(volume) ? own : (volume.volume as { [planMark]?: RestorePlan })[planMark];
    return plan === undefined ? [] : [[name, plan] as const];
  });
}

/** The Secrets that a restore reads. Validation reports those that an incomplete plan lacks. */
export function bucketSecretsOf({ credentials, password }: RestorePlan): readonly ConfigSource[] {
  return [credentials, isConfigValue(password) && password.source].filter(isConfigSource);
}

/** Renders the init container that restores a volume, and the volume behind its /tmp. */
export function restoreContainerOf(
  { draft, identity, path }: { readonly draft: Draft; readonly identity: Identity; readonly path: string },
  volume: string,
  plan: RestorePlan,
): { readonly volume: string; readonly container: Container; readonly tmp: Volume } {
  const name = `restore-${volume.length > 51 ? digestOf(volume) : volume}`;
  const props = resticContainer(plan, restoreScript(), {
    VOLUME: volume,
    POD: plan.pod,
    WHEN_EMPTY: String(plan.whenEmpty),
    AT: plan.at === undefined ? "" : new Date(plan.at).toISOString().slice(0, 19),
    OVERWRITE: plan.overwrite ?? "",
  });
  const tmp = tmpVolume({ volume: `tmp-${name}`, container: props }, false);
  const mounts = [
    { name: tmp.name, mountPath: "/tmp" },
    { name: volume, mountPath: `${mountsPath}/${volume}` },
  ];
  const place = { property: "restore", path: `${path}.initContainers.${name}`, name };
  const container = containerOf({ draft, identity, ...place, ports: {}, mounts }, props);
  return {
    volume,
    tmp,
    container: {
      ...container,
      securityContext: { ...container.securityContext, ...(plan.user === "root" && asRoot) },
      // The pod's status then says why the restore failed.
      terminationMessagePolicy: "FallbackToLogsOnError",
    },
  };
}

/** Returns the bucket as a NetworkPolicy peer. The port of a late endpoint is unknown, and taken to be 443. */
export function bucketPeerOf({ endpoint }: Restic): Peer {
  const url = /^http(?<secure>s)?:\/\/(?<host>[^/]+?)(:(?<port>\d+))?(\/|$)/;
  const parts = url.exec(typeof endpoint === "string" ? endpoint : "https://s3.amazonaws.com")?.groups ?? {};
  const { secure, host = "", port = secure === undefined ? 80 : 443 } = parts;
  const ports = [Number(port)];
  return /^[\d.]+$/.test(host) ? { cidr: `${host}/32`, ports } : { host, ports };
}
