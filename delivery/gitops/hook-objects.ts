// Flux has no hooks. Argo CD runs Helm's in every sync, and its pre hooks even before the app's Namespace exists
// (gitops-engine/pkg/sync/hook/helm/type.go). So for both, a hook becomes an ordinary object with dependencies.
import { createHash } from "node:crypto";
import { type Problem, ProblemsError } from "../../internal/errors.ts";
import { valueAt, withValue } from "../../internal/kube/model/fields.ts";
import { isJob } from "../../internal/kube/model/job.ts";
import { kindOf } from "../../internal/kube/model/object-id.ts";
import { type KubeObject, nameOf, withAnnotations } from "../../internal/kube/model/object.ts";
import { isFoundation } from "../../internal/kube/model/order-rules.ts";
import { dependsOnAnnotation, referenceOf } from "../../internal/kube/model/order.ts";
import { stableJson } from "../../internal/validation/stable-json.ts";
import { helmReleaseOf, hookPhasesOf, hooksOf, isHook, isReleaseHook } from "../hooks.ts";

const releaseDigestAnnotation = "keelson.dev/release-digest";

/**
 * Replaces install and upgrade hooks by objects that come before or after the rest of their chart, and drops all other
 * hooks. An upgrade hook changes whenever its chart's objects do, which makes it run again.
 *
 * @throws ProblemsError if a hook is a Pod, or needs to know whether its chart is being installed or upgraded
 */
export function withoutHooks(objects: readonly KubeObject[], action: string): readonly KubeObject[] {
  const wanted = objects.filter((object) => !isHook(object) || isReleaseHook(object));
  const problems = wanted.filter(isHook).flatMap(problemsOfHook);
  if (problems.length > 0) throw new ProblemsError(action, problems);
  const changed = new Map<KubeObject, KubeObject>();
  for (const release of Map.groupBy(wanted, helmReleaseOf).values()) {
    if (!release.some(isHook)) continue;
    const main = release.filter((object) => !isHook(object) && !isFoundation(object));
    const [pre, post] = [hooksOf(release, "pre-install"), hooksOf(release, "post-install")];
    const groups = [...pre.map((hook) => [hook]), main, ...post.map((hook) => [hook])];
    for (const [index, group] of groups.entries()) {
      const earlier = groups.slice(0, index).flat();
      for (const object of group)
        changed.set(object, after(isHook(object) ? asOrdinary(object, main) : object, earlier));
    }
  }
  return wanted.map((object) => changed.get(object) ?? object);
}

function problemsOfHook(hook: KubeObject): readonly Problem[] {
  if (kindOf(hook) === "Pod") {
    const message =
      "this Helm hook is a Pod, which Flux takes for ready while it runs, and after it has failed";
    return [
      {
        code: "KEELSON_NOT_SUPPORTED",
        where: nameOf(hook),
        message,
        fix: "Turn it off in the chart's values, and declare a Job instead",
      },
    ];
  }
  const phases = hookPhasesOf(hook);
  const sides = ["pre", "post"].filter((side) => phases.some((phase) => isOnSide(phase, side)));
  if (sides.length === 1 && phases.includes(`${sides[0] ?? ""}-install`)) return [];
  return [
    {
      code: "KEELSON_NOT_SUPPORTED",
      where: nameOf(hook),
      message: `this Helm hook runs in ${phases.join(", ")}, but Flux and Argo CD cannot tell an upgrade from an install`,
      fix: 'Turn it off in the chart\'s values, or set its annotation helm.sh/hook to "pre-install,pre-upgrade" or "post-install,post-upgrade"',
    },
  ];
}

function isOnSide(phase: string, side: string): boolean {
  return phase === `${side}-install` || phase === `${side}-upgrade`;
}

function asOrdinary(hook: KubeObject, main: readonly KubeObject[]): KubeObject {
  const own = Object.entries(hook.metadata.annotations ?? {});
  const annotations = Object.fromEntries(own.filter(([name]) => !name.startsWith("helm.sh/hook")));
  const object = { ...hook, metadata: { ...hook.metadata, annotations } };
  const isUpgradeHook = hookPhasesOf(hook).some((phase) => phase.endsWith("-upgrade"));
  if (!isJob(hook) || !isUpgradeHook) return object;
  // A digest of Secrets would let its readers guess their values.
  const content = stableJson(main.filter((each) => kindOf(each) !== "Secret"));
  const digest = createHash("sha256").update(content).digest("hex").slice(0, 16);
  const metadata = (valueAt(object, "spec.template.metadata") ?? {}) as Partial<KubeObject["metadata"]>;
  const marked = { ...metadata, annotations: { ...metadata.annotations, [releaseDigestAnnotation]: digest } };
  return withValue(object, "spec.template.metadata", marked) as KubeObject;
}

function after(object: KubeObject, earlier: readonly KubeObject[]): KubeObject {
  const declared = object.metadata.annotations?.[dependsOnAnnotation] ?? [];
  return withAnnotations(object, {
    [dependsOnAnnotation]: [declared, earlier.map(referenceOf)].flat().join(","),
  });
}
