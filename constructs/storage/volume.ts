import { Chart } from "cdk8s";
import { Construct } from "constructs";
import { check, checkProperties } from "../core/check.ts";
import { checkExceptions } from "../core/check-exceptions.ts";
import type { AccessMode } from "../../clusters/profile.ts";
import { Draft } from "../core/draft.ts";
import type { Finding } from "../core/finding.ts";
import { reportDraft } from "../checks/findings.ts";
import { identify } from "../core/identity.ts";
import { PatchedObjects } from "../core/patched-objects.ts";
import { profileOf } from "../core/profile.ts";
import { checkRequest, requestProperties } from "./check.ts";
import { claimOf, retentionAnnotations } from "./claim.ts";
import type { VolumeProps, VolumeSource } from "./props.ts";
import { checkStorageOffered, storageFor } from "./storage.ts";
import { nodeGroupOf, sameNodeSchema } from "./same-node.ts";

/**
 * A standalone PersistentVolumeClaim that several workloads can mount. The claim is kept when you remove the
 * construct, unless `whenDeleted` is `"Delete"`.
 *
 * @example
 * const uploads = new Volume(chart, "uploads", { size: "50Gi", class: "shared" });
 * new Worker(chart, "thumbnails", {
 *   image: "ghcr.io/acme/shop:1.4.2",
 *   volumes: { uploads: { path: "/uploads", volume: uploads } },
 * });
 * @see https://kubernetes.io/docs/concepts/storage/persistent-volumes/
 */
export class Volume extends Construct implements VolumeSource {
  readonly claimName: string;
  readonly namespace: string | undefined;
  readonly accessMode: AccessMode;
  readonly isForeign = false;
  readonly nodeGroup: string | undefined;

  constructor(scope: Construct, id: string, props: VolumeProps) {
    super(scope, id);
    const draft = new Draft(this, props.allow);
    const { name, labels } = identify(this, draft, props.name);
    this.claimName = name;
    this.nodeGroup = nodeGroupOf(name, props.sameNode);
    this.namespace = Chart.of(this).namespace;
    this.accessMode = storageFor(profileOf(this), props).accessMode;
    checkProperties(draft, "", props, [
      ...requestProperties,
      "whenDeleted",
      "sameNode",
      "name",
      "allow",
      "patch",
    ]);
    checkExceptions(draft, props.allow ?? []);
    checkRequest(draft, "", props);
    if (props.sameNode !== undefined) check(draft, "sameNode", props.sameNode, sameNodeSchema);
    const objects = new PatchedObjects(draft, props.patch, ["claim"]);
    reportDraft(this, draft, () => [...this.#findUnserved(props), ...objects.findLost()]);
    if (draft.hasErrors) return;
    const whenDeleted = draft.withDefault(
      "whenDeleted",
      props.whenDeleted,
      "Retain" as const,
      "the data survives if the construct is removed by mistake",
    );
    const metadata = { name, labels, ...retentionAnnotations(whenDeleted) };
    objects.add(this, "claim", () => claimOf(metadata, props, profileOf(this)));
  }

  #findUnserved(props: VolumeProps): readonly Finding[] {
    const late = new Draft(this, props.allow);
    checkStorageOffered(late, "", profileOf(this), props);
    return late.findings;
  }
}
