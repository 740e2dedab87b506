import { findAt, type FindingText } from "../../core/exceptions.ts";
import type { Finding } from "../../core/finding.ts";
import { at, listAt, nameOf, namespaceOf, type Part, textAt } from "../../values/manifest-fields.ts";
import type { Rendered } from "../../core/rendered.ts";
import { quantityOf, thousandths } from "../../../internal/validation/quantity.ts";
import { profileOf } from "../../core/profile.ts";
import { offersOf } from "../../core/storage-offers.ts";
import type { Workload } from "../../capacity/workloads.ts";
import { selects } from "../../../internal/kube/model/label-selector.ts";

/** A workload's reference to a PersistentVolumeClaim. */
interface ClaimMount {
  readonly workload: Workload;
  readonly fieldPath: string;
  readonly claim: string;
}

/** Checks PersistentVolumeClaims against their pods, StorageClasses and PersistentVolumes. */
export function findInVolumes(
  rendered: readonly Rendered[],
  workloads: readonly Workload[],
): readonly Finding[] {
  const claims = rendered.filter(({ json }) => json["kind"] === "PersistentVolumeClaim");
  const byName = new Map(claims.map((claim) => [keyOf(namespaceOf(claim), nameOf(claim)), claim]));
  const users = workloads.flatMap(claimMountsOf);
  return [
    ...findContendedClaims(byName, users),
    ...users.flatMap((user) => findMissingClaim(byName, user)),
    ...claims.flatMap((claim) => findUnknownClass(claim, claim.json, "spec.storageClassName")),
    ...workloads.flatMap((workload) => checkClaimTemplates(byName, workload)),
    ...claims.flatMap((claim) => checkVolumeBinding(claim, rendered)),
  ];
}

function claimMountsOf(workload: Workload): readonly ClaimMount[] {
  return listAt(workload.pod, "volumes").flatMap((volume, index) => {
    const claim = at(volume, "persistentVolumeClaim", "claimName");
    if (typeof claim !== "string") return [];
    return [{ workload, claim, fieldPath: `${workload.path}.volumes.${index}` }];
  });
}

/** Reports single-node volumes that pods on several nodes would mount. All but the first pod would never start. */
function findContendedClaims(
  claims: ReadonlyMap<string, Rendered>,
  users: readonly ClaimMount[],
): readonly Finding[] {
  const seen = new Map<string, ClaimMount>();
  return users.flatMap((user) => {
    const key = keyOf(user.workload.namespace, user.claim);
    const claim = claims.get(key);
    if (claim === undefined) return [];
    const modes = at(claim.json, "spec", "accessModes");
    const isShared = Array.isArray(modes) && modes.some((mode) => /Many$/.test(String(mode)));
    if (isShared) return [];
    const first = seen.get(key);
    seen.set(key, first ?? user);
    const flaw = contentionOf(user.workload, first?.workload, String(modes) === "ReadWriteOncePod");
    if (flaw === undefined) return [];
    const message = `PersistentVolumeClaim "${user.claim}" can be mounted ${flaw.message}`;
    return [findAt(user.workload.rendered.object, "volume-contended", user.fieldPath, { ...flaw, message })];
  });
}

function contentionOf(
  workload: Workload,
  first: Workload | undefined,
  isForOnePod: boolean,
): FindingText | undefined {
  const reason = first === undefined ? whyMultiplePods(workload) : `"${first.name}" also mounts it`;
  if (reason === undefined) return undefined;
  if (!isForOnePod && first !== workload && shareNode(workload, first ?? workload)) return undefined;
  const message = `${isForOnePod ? "by only one pod" : "on only one node"}, but ${reason}`;
  if (first === undefined) return { message, fix: fixes[workload.kind] ?? manyFix };
  return { message, fix: isForOnePod ? manyFix : sameNodeFix };
}

/** True if a required pod affinity keeps all pods of both workloads on one node, and nothing forces them apart. */
function shareNode(...workloads: readonly Workload[]): boolean {
  const isByNode = (term: Part): boolean => term["topologyKey"] === "kubernetes.io/hostname";
  return workloads.every(({ kind, pod, maxPods }) => {
    const terms = listAt(pod, "affinity", "podAffinity", "requiredDuringSchedulingIgnoredDuringExecution");
    const isSpread = listAt(pod, "topologySpreadConstraints").some(
      (each) => each["whenUnsatisfiable"] === "DoNotSchedule",
    );
    if (kind === "DaemonSet" || (isSpread && maxPods > 1)) return false;
    return terms.some(
      (term) => isByNode(term) && workloads.every(({ labels }) => selects(term["labelSelector"], labels)),
    );
  });
}

const sameNodeFix =
  'Set sameNode: true on the Volume to keep its pods on one node (not with spread: "required" or a NodeAgent), or use a ReadWriteMany volume';
const manyFix = "Use a StorageClass that supports ReadWriteMany, or mount the claim in only one pod";

const fixes: Readonly<Record<string, string>> = {
  Deployment:
    "Use replicas: 1 with the Recreate strategy, a StatefulService with one volume per pod, or a ReadWriteMany volume",
  CronJob: "Prevent overlapping runs with concurrencyPolicy Forbid or Replace, or use a ReadWriteMany volume",
};

function whyMultiplePods({ kind, maxPods, surge }: Workload): string | undefined {
  if (kind === "DaemonSet") return "the DaemonSet runs a pod on every node";
  if (maxPods > 1) return `up to ${maxPods} pods run at the same time`;
  return surge > 0 ? "a rolling update starts the new pod before the old one stops" : undefined;
}

function findMissingClaim(claims: ReadonlyMap<string, Rendered>, user: ClaimMount): readonly Finding[] {
  const { workload, claim, fieldPath } = user;
  if (claims.has(keyOf(workload.namespace, claim)) || isOfTemplate(claim, workload)) return [];
  const elsewhere = [...claims].find(([, other]) => nameOf(other) === claim)?.[1];
  return [
    findAt(workload.rendered.object, "claim-missing", fieldPath, {
      message:
        elsewhere === undefined
          ? `PersistentVolumeClaim "${claim}" is not defined in the app, and the pods stay Pending until it exists`
          : `PersistentVolumeClaim "${claim}" is in namespace "${namespaceOf(elsewhere)}", but pods can mount claims only from their own namespace`,
      fix: "Create the claim in the pods' namespace. If it is created outside this app, mount it with a VolumeRef or suppress this finding with the construct's `allow` property",
    }),
  ];
}

/** Checks a StatefulSet's volumeClaimTemplates, and the app's claims that it would adopt by name. */
function checkClaimTemplates(claims: ReadonlyMap<string, Rendered>, workload: Workload): readonly Finding[] {
  if (workload.kind !== "StatefulSet") return [];
  const { object, json } = workload.rendered;
  return listAt(json, "spec", "volumeClaimTemplates").flatMap((template, index) => {
    const path = `spec.volumeClaimTemplates.${index}.spec`;
    const base = `${String(at(template, "metadata", "name"))}-${workload.name}-`;
    const wanted = sizeOf(template);
    const odd = [...claims.values()].filter((claim) => {
      const isOurs = namespaceOf(claim) === workload.namespace && nameOf(claim).startsWith(base);
      return isOurs && /^\d+$/.test(nameOf(claim).slice(base.length)) && sizeOf(claim.json) !== wanted;
    });
    const sizes = odd.map((claim) => {
      const has = sizeOf(claim.json);
      const state = `the StatefulSet would reuse PersistentVolumeClaim "${nameOf(claim)}" of ${show(has)}, but its template requests ${show(wanted)}`;
      const grows = expansionNote(claim);
      return findAt(object, "claim-mismatch", `${path}.resources.requests.storage`, {
        message: (wanted ?? 0) < (has ?? 0) ? `${state}, and volumes cannot shrink` : `${state}${grows}`,
        fix: "Request the larger size in both the claim and the template",
      });
    });
    return [...findUnknownClass(workload.rendered, template, `${path}.storageClassName`), ...sizes];
  });
}

/** Reports a claim that cannot bind to the PersistentVolume it names. */
function checkVolumeBinding(claim: Rendered, rendered: readonly Rendered[]): readonly Finding[] {
  const wanted = at(claim.json, "spec", "volumeName");
  const volume = rendered.find(
    (each) =>
      each.json["kind"] === "PersistentVolume" && typeof wanted === "string" && nameOf(each) === wanted,
  );
  if (volume === undefined) return [];
  const find = (fieldPath: string, message: string): Finding =>
    findAt(claim.object, "claim-mismatch", fieldPath, {
      message,
      fix: "Make the claim's size, access modes and storageClassName match the PersistentVolume",
    });
  const has = thousandths(at(volume.json, "spec", "capacity", "storage")) ?? 0;
  const asks = sizeOf(claim.json) ?? 0;
  const of = `PersistentVolume "${nameOf(volume)}"`;
  const modes = (json: Part): readonly unknown[] => {
    const list = at(json, "spec", "accessModes");
    return Array.isArray(list) ? (list as unknown[]) : [];
  };
  const lacking = modes(claim.json).filter((mode) => !modes(volume.json).includes(mode));
  const classes = [claim, volume].map(({ json }) => textAt(json, "spec", "storageClassName"));
  return [
    ...(asks > has
      ? [
          find(
            "spec.resources.requests.storage",
            `${of} has a capacity of ${show(has)}, but the claim requests ${show(asks)}`,
          ),
        ]
      : []),
    ...lacking.map((mode) =>
      find("spec.accessModes", `${of} does not support the access mode ${String(mode)}`),
    ),
    ...(classes[0] === classes[1]
      ? []
      : [
          find(
            "spec.storageClassName",
            `${of} has StorageClass "${classes[1] ?? ""}", but the claim requests a different one`,
          ),
        ]),
  ];
}

/** Reports a StorageClass that the profile does not list. Profiles without `storage` are not checked. */
function findUnknownClass(rendered: Rendered, claim: Part, fieldPath: string): readonly Finding[] {
  const name = at(claim, "spec", "storageClassName");
  const profile = profileOf(rendered.object);
  const offers = [...offersOf(profile).values()].map(({ storageClass }) => storageClass);
  if (typeof name !== "string" || name === "" || profile.storage === undefined || offers.includes(name))
    return [];
  return [
    findAt(rendered.object, "storage-unserved", fieldPath, {
      message: `StorageClass "${name}" is not listed in the cluster profile (the cluster's \`profile\` property, or useProfile), so the claim may stay Pending`,
      fix:
        offers.length > 0
          ? `Use one of ${offers.join(", ")}, or add the class to storage in the profile`
          : "Add the class to storage in the cluster profile",
    }),
  ];
}

function expansionNote(claim: Rendered): string {
  const name = at(claim.json, "spec", "storageClassName");
  const offer = [...offersOf(profileOf(claim.object)).values()].find(
    ({ storageClass }) => storageClass === name,
  );
  return offer?.expandable === false
    ? `, and StorageClass "${String(name)}" does not allow volume expansion`
    : "";
}

function isOfTemplate(claim: string, { rendered, name }: Workload): boolean {
  return listAt(rendered.json, "spec", "volumeClaimTemplates").some((template) =>
    claim.startsWith(`${String(at(template, "metadata", "name"))}-${name}-`),
  );
}

function sizeOf(claim: Part): number | undefined {
  return thousandths(at(claim, "spec", "resources", "requests", "storage"));
}

function show(amount: number | undefined): string {
  return amount === undefined ? "an unspecified size" : quantityOf(amount, "bytes");
}

function keyOf(namespace: string, name: string): string {
  return JSON.stringify([namespace, name]);
}
