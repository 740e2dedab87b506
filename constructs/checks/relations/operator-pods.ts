import type { Finding } from "../../core/finding.ts";
import type { Rendered } from "../../core/rendered.ts";
import { isThirdParty } from "../../core/third-party.ts";

/**
 * Drops the findings about selectors that match nothing, for charts and manifests that bring CRDs. Their Services,
 * NetworkPolicies and budgets select the pods that their operator will create.
 */
export function withoutOperatorPods(
  findings: readonly Finding[],
  rendered: readonly Rendered[],
): readonly Finding[] {
  const theirs = rendered.map(({ object }) => object).filter((object) => isThirdParty(object));
  if (!theirs.some(({ kind }) => kind === "CustomResourceDefinition")) return findings;
  const paths = new Set(theirs.map(({ node }) => node.path));
  return findings.filter((finding) => !selectsNothing(finding) || !paths.has(finding.constructPath));
}

function selectsNothing({ code, fieldPath }: Finding): boolean {
  return code === "selects-nothing" || (code === "target-missing" && fieldPath === "spec.selector");
}
