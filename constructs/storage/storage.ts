import type { AccessMode, Profile, StorageOffer } from "../../clusters/profile.ts";
import type { Draft } from "../core/draft.ts";
import { offersOf } from "../core/storage-offers.ts";
import type { StorageRequest } from "./props.ts";

/** The StorageClass and access mode chosen for a request. */
export interface Storage {
  /** Undefined for the cluster's default StorageClass. */
  readonly storageClass: string | undefined;
  readonly accessMode: AccessMode;
}

/** Resolves a request against the profile. Values that the profile does not offer are passed through. */
export function storageFor(profile: Profile, request: StorageRequest): Storage {
  const offer = offerFor(profile, request);
  return {
    storageClass: request.storageClass ?? offer?.storageClass,
    accessMode: request.accessMode ?? offer?.accessModes?.[0] ?? "ReadWriteOnce",
  };
}

export function isSingleNodeMode(accessMode: unknown): boolean {
  return accessMode === "ReadWriteOnce" || accessMode === "ReadWriteOncePod";
}

/** Reports a class or access mode that the profile does not offer. */
export function checkStorageOffered(
  draft: Draft,
  fieldPath: string,
  profile: Profile,
  request: StorageRequest,
): void {
  const { class: intent, accessMode } = request;
  const offers = offersOf(profile);
  const offer = offerFor(profile, request);
  if (intent !== undefined && offer === undefined) {
    const has = [...offers.keys()];
    draft.report("storage-unserved", `${fieldPath}class`, {
      message: `the cluster profile (the cluster's \`profile\` property, or useProfile) has no storage class for "${intent}"${has.length > 0 ? "" : ", because it lists no storage at all"}`,
      fix:
        has.length > 0
          ? `Use one of ${has.join(", ")}, or name a StorageClass with storageClass`
          : "Declare the cluster's storage with useProfile, or name a StorageClass with storageClass",
    });
  }
  const modes = offer?.accessModes;
  if (accessMode === undefined || modes === undefined || modes.includes(accessMode)) return;
  const others = [...offers].filter(([, { accessModes }]) => accessModes?.includes(accessMode));
  draft.report("storage-unserved", `${fieldPath}accessMode`, {
    message: `StorageClass "${offer?.storageClass ?? ""}" does not support the access mode ${accessMode}`,
    fix: `Use ${modes.join(" or ")}${others.map(([name]) => `, or the class "${name}"`).join("")}`,
  });
}

/** What the profile says of the StorageClass that a request selects. */
export function offerFor(
  profile: Profile,
  { class: intent, storageClass }: StorageRequest,
): StorageOffer | undefined {
  const offers = offersOf(profile);
  if (storageClass === undefined) return offers.get(intent ?? "standard");
  return [...offers.values()].find((offer) => offer.storageClass === storageClass);
}
