import type { PodSpec } from "../../../internal/kube/model/types/pods.ts";
import { listed } from "../../../internal/validation/listed.ts";
import { manual, passIf, type Verdict } from "../control.ts";
import type { Evidence } from "../evidence/gather.ts";
import type { Named } from "../evidence/objects.ts";
import { need } from "../evidence/reading.ts";

/** The benchmark leaves room for the cluster's own components, which need access to their hosts. */
export const systemNamespace = "kube-system";

/** For what may have a good reason: passes if there is nothing to review, and otherwise lists it. */
export function review(what: string, names: readonly string[]): Verdict {
  const unique = [...new Set(names)].toSorted();
  return unique.length === 0 ? passIf(true, `no ${what}`) : manual(`${what}: ${listed(unique)}`);
}

/** The names of the matching pods outside kube-system. */
export function podsThat({ objects }: Evidence, matches: (pod: PodSpec) => boolean): readonly string[] {
  return need(objects.pods)
    .filter(({ metadata, spec }) => metadata.namespace !== systemNamespace && matches(spec))
    .map(nameOf);
}

export function nameOf({ metadata: { namespace, name } }: Named): string {
  return namespace === undefined ? name : `${namespace}/${name}`;
}
