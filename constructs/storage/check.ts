import { check, checkProperties, checkIsObject, objectLiteral, someProperties, show } from "../core/check.ts";
import { checkLabelName, checkObjectName } from "../core/names.ts";
import { anyText, flag, oneOf, satisfying, text } from "../../internal/validation/schema.ts";
import type { Draft } from "../core/draft.ts";
import { isOwnVolume } from "./claim.ts";
import type { Mounting, MountOptions, VolumeSource } from "./props.ts";
import { checkNodeGroups } from "./same-node.ts";

/** The properties of a storage request. */
export const requestProperties = ["size", "class", "storageClass", "accessMode"] as const;

export const storageSize = text(/^[1-9]\d*(Mi|Gi|Ti)$/, 'a whole number of Mi, Gi or Ti such as "10Gi"');
export const retentionPolicy = oneOf("Retain", "Delete");

const requestSchema = someProperties(
  { size: storageSize },
  {
    accessMode: oneOf("ReadWriteOncePod", "ReadWriteOnce", "ReadOnlyMany", "ReadWriteMany"),
    whenDeleted: retentionPolicy,
  },
);

/** Validates a storage request. `prefix` is its field path, including the trailing dot. */
export function checkRequest(draft: Draft, prefix: string, request: object): void {
  const { class: intent, storageClass } = request as Loose;
  check(draft, prefix.slice(0, -1), request, requestSchema);
  if (storageClass !== undefined) checkObjectName(draft, `${prefix}storageClass`, storageClass);
  if (intent !== undefined && storageClass !== undefined) {
    draft.report("invalid-value", `${prefix}storageClass`, {
      message: "class and storageClass are mutually exclusive",
      fix: "Remove either class or storageClass",
    });
  }
}

/** Validates a workload's `volumes`. `taken` lists the paths of its other mounts. */
export function checkVolumes(draft: Draft, { volumes }: Mounting, taken: readonly unknown[]): void {
  const example = '{ data: { path: "/data", size: "10Gi" } }';
  if (volumes === undefined || !checkIsObject(draft, "volumes", volumes, example)) return;
  const paths = [...taken];
  for (const [name, volume] of Object.entries(volumes as Loose)) {
    const property = `volumes.${name}`;
    checkVolumeName(draft, property, name);
    if (!checkIsObject(draft, property, volume, '{ path: "/data", size: "10Gi" }')) continue;
    const { path, subPath } = volume as Loose;
    checkMountPath(draft, `${property}.path`, path, paths);
    paths.push(path);
    if (subPath !== undefined) check(draft, `${property}.subPath`, subPath, relativePath);
    checkVolume(draft, property, volume as Loose);
  }
  if (draft.hasErrors) return;
  checkNodeGroups(draft, { volumes });
  checkRepeatedClaims(draft, volumes);
}

/** Validates a container's `mounts` against the names of the workload's volumes and the paths in use. */
export function checkMounts(
  draft: Draft,
  fieldPath: string,
  mounts: unknown,
  { names, taken }: { readonly names: readonly string[]; readonly taken: readonly unknown[] },
): void {
  if (mounts === undefined || !checkIsObject(draft, fieldPath, mounts, '{ "/data": "data" }')) return;
  for (const [path, given] of Object.entries(mounts as Loose)) {
    const property = `${fieldPath}.${path}`;
    const mount = typeof given === "string" ? { volume: given } : given;
    checkMountPath(draft, property, path, taken);
    const fix =
      'Use a key of the workload\'s volumes, or { volume: "data", subPath: "logs", readOnly: true }';
    if (!check(draft, property, mount, mountSchema, { fix })) continue;
    const { volume } = mount as MountOptions;
    if (names.includes(volume)) continue;
    draft.report("invalid-value", property, {
      message: `the workload has no volume named ${show(volume)}`,
      fix: names.length === 0 ? "Add it to the workload's volumes" : `Use one of ${names.join(", ")}`,
    });
  }
}

const relativePath = satisfying(
  'a relative path without "..", such as "uploads"',
  (path) => typeof path === "string" && /^[^/]/.test(path) && !path.split("/").includes(".."),
);
const mountSchema = objectLiteral({ volume: anyText }, { subPath: relativePath, readOnly: flag });

function checkMountPath(draft: Draft, fieldPath: string, path: unknown, taken: readonly unknown[]): void {
  if (typeof path === "string" && /^\/[^/:]/.test(path) && !taken.includes(path)) return;
  draft.report("invalid-value", fieldPath, {
    message: `the mount path ${show(path)} is not absolute, or is already in use`,
    fix: 'Use an unused absolute path such as "/data"',
  });
}

/** The kubelet mounts a claim only once, so a pod that lists it as two volumes may never start. */
function checkRepeatedClaims(draft: Draft, volumes: NonNullable<Mounting["volumes"]>): void {
  const mounted = Object.entries(volumes).flatMap(([name, each]) =>
    isOwnVolume(each) ? [] : [{ name, ...each }],
  );
  for (const { name, volume, path, subPath } of mounted) {
    const first = mounted.find((other) => other.volume.claimName === volume.claimName);
    if (first === undefined || first.name === name || (subPath ?? first.subPath) === undefined) continue;
    draft.report("invalid-value", `volumes.${name}`, {
      message: `volumes.${first.name} already refers to PersistentVolumeClaim "${volume.claimName}"`,
      fix: `Mount it again with mounts: ${JSON.stringify({ [path]: { volume: first.name, subPath } })}`,
    });
  }
}

function checkVolumeName(draft: Draft, property: string, name: string): void {
  checkLabelName(draft, property, name);
  if (name !== "tmp" && !/^(tmp|shared|files)-/.test(name)) return;
  draft.report("invalid-name", property, {
    message: `the volume name "${name}" is reserved: keelson uses tmp, tmp-*, shared-* and files-*`,
    fix: "Use a different name",
  });
}

function checkVolume(draft: Draft, property: string, volume: Loose): void {
  if (!isOwnVolume(volume)) {
    checkMounted(draft, property, volume, volume["volume"]);
    return;
  }
  checkProperties(draft, property, volume, ownProperties);
  checkRequest(draft, `${property}.`, volume);
}

const ownProperties = ["path", "subPath", ...requestProperties, "whenDeleted", "volume"];

function checkMounted(draft: Draft, property: string, volume: object, source: unknown): void {
  checkProperties(draft, property, volume, ["path", "volume", "readOnly", "subPath"]);
  if (isVolumeSource(source)) return;
  draft.report("invalid-value", `${property}.volume`, {
    message: "the value is not a Volume or VolumeRef",
    fix: 'Use new Volume(chart, "data", { size }) or new VolumeRef("claim")',
  });
}

function isVolumeSource(value: unknown): value is VolumeSource {
  return typeof value === "object" && value !== null && "claimName" in value;
}

type Loose = Readonly<Record<string, unknown>>;
