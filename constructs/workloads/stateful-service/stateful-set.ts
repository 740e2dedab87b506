import type { Context, Render } from "../base/recipe.ts";
import type { Profile } from "../../../clusters/profile.ts";
import type { PersistentVolumeClaim, StatefulSet } from "../../kubernetes/types.ts";
import { type PodPlan, podLabels, podTemplateOf } from "../pod/pod-template.ts";
import { claimOf, isOwnVolume } from "../../storage/claim.ts";
import { ownRestoreOf } from "./backup.ts";
import type { StatefulServiceProps } from "./props.ts";

/** The field path of the pod spec in a StatefulSet. */
export const statefulSetPodPath = "statefulSet.spec.template.spec";

export function statefulSetOf(
  { draft, identity, pods, profile }: Context,
  props: StatefulServiceProps,
  probes: PodPlan["probes"],
): Render {
  const { name, selector } = identity;
  const template = podTemplateOf(
    {
      draft,
      identity,
      path: statefulSetPodPath,
      ...pods,
      probes,
      drains: true,
      // A StatefulSet replaces pods in place without surge, so there is no need to group by revision.
      spread: { given: props.spread, countBy: [] },
      isStateful: true,
      restore: ownRestoreOf(props, name),
    },
    props,
  );
  const spec = {
    replicas: draft.withDefault(
      "replicas",
      props.replicas,
      1,
      "not every stateful application supports replication",
    ),
    serviceName: `${name}-peers`,
    selector: { matchLabels: selector },
    ...draft.withDefault(
      "statefulSet.spec",
      undefined,
      { updateStrategy: { type: "RollingUpdate" } } as const,
      "pods are replaced one at a time",
    ),
    persistentVolumeClaimRetentionPolicy: {
      whenDeleted: draft.withDefault("retention.whenDeleted", props.retention?.whenDeleted, "Retain", kept),
      whenScaled: draft.withDefault("retention.whenScaled", props.retention?.whenScaled, "Retain", kept),
    },
    template,
  } satisfies StatefulSet["spec"];
  const manifest = {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name, labels: podLabels(identity, props) },
  } as const;
  return () => ({ ...manifest, spec: { ...spec, volumeClaimTemplates: claimsOf(props, profile()) } });
}

const kept = "deleting or scaling down the StatefulSet keeps the data";

function claimsOf({ volumes }: StatefulServiceProps, profile: Profile): readonly PersistentVolumeClaim[] {
  return Object.entries(volumes).flatMap(([name, volume]) =>
    isOwnVolume(volume) ? [claimOf({ name }, volume, profile)] : [],
  );
}
