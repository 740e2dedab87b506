// Several pods can mount a ReadWriteOnce volume if they run on one node.
import { satisfying } from "../../internal/validation/schema.ts";
import { check } from "../core/check.ts";
import type { Draft } from "../core/draft.ts";
import type { Affinity } from "../kubernetes/types.ts";
import { isOwnVolume } from "./claim.ts";
import type { Mounting } from "./props.ts";

const groupLabel = "keelson.dev/same-node";

/** Returns the group of a claim whose pods stay on one node, or undefined if they do not. */
export function nodeGroupOf(claimName: string, sameNode: boolean | string = false): string | undefined {
  if (sameNode === false) return undefined;
  return sameNode === true ? claimName : sameNode;
}

/** Returns the label and the affinity that keep a pod with the others of its group. The first one may run anywhere. */
export function sameNodeOf(
  props: Mounting,
): { readonly labels: Readonly<Record<string, string>>; readonly affinity: Affinity } | undefined {
  const [group] = groupsOf(props);
  if (group === undefined) return undefined;
  const labels = { [groupLabel]: group };
  const term = { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: labels } };
  return { labels, affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } };
}

export const sameNodeSchema = satisfying(
  "true, false or the name of a group",
  (value) => typeof value === "boolean" || (typeof value === "string" && value !== ""),
);

/** The scheduler joins only a pod that matches all terms, so two groups could end up on different nodes. */
export function checkNodeGroups(draft: Draft, props: Mounting): void {
  const groups = groupsOf(props);
  for (const group of groups) check(draft, "volumes", group, sameNodeSchema);
  if (groups.length < 2) return;
  draft.report("invalid-value", "volumes", {
    message: `the pod mounts volumes of the sameNode groups ${groups.map((each) => `"${each}"`).join(" and ")}, which may be on different nodes`,
    fix: `Put these volumes in one group: set sameNode: "${String(groups[0])}" on each of them`,
  });
}

function groupsOf({ volumes = {} }: Mounting): readonly string[] {
  const groups = Object.values(volumes).flatMap((each) =>
    isOwnVolume(each) ? [] : (each.volume.nodeGroup ?? []),
  );
  return [...new Set(groups)];
}
