import { Helm, Include } from "cdk8s";
import type { IConstruct } from "constructs";
import { findAt } from "../../core/exceptions.ts";
import type { Finding } from "../../core/finding.ts";
import type { Rendered } from "../../core/rendered.ts";
import { isThirdParty } from "../../core/third-party.ts";
import { canResolveLate } from "../../values/late.ts";
import { partAt, textAt, textOf } from "../../values/manifest-fields.ts";

/** Reports what goes wrong silently with cdk8s' own `Include` and `Helm`, and Helm hooks in plain manifests. */
export function findInIncludes(scope: IConstruct, rendered: readonly Rendered[]): readonly Finding[] {
  const includes = scope.node.findAll().filter((construct) => construct instanceof Include);
  const objects = rendered.filter(({ object }) => isThirdParty(object));
  return [...includes.map(checkInclude), ...objects.flatMap(checkOutputs), ...objects.flatMap(checkHook)];
}

/** An Include keeps neither its path nor its text, so what it misread cannot be found afterwards. */
function checkInclude(include: Include): Finding {
  const isHelm = include instanceof Helm;
  if (include.node.children.length === 0) {
    return findAt(include, "manifest-empty", "", {
      message: `the ${isHelm ? "chart renders" : "included file contains"} no objects, so any that it had before would be deleted`,
      fix: `${isHelm ? "Check the chart's values" : "Restore the file's content"}. To delete the objects, remove the construct instead`,
    });
  }
  const misreads = "changes values such as 2024-03-05 and 22:30, and drops keys without a value";
  return findAt(include, "include-unreliable", "", {
    message: isHelm
      ? `cdk8s' Helm omits crds/, ignores the chart's namespace and the cluster's version, generates new random values on every run, leaves Secrets in a temporary folder, ${misreads}`
      : `cdk8s' Include ignores YAML syntax errors, ${misreads}`,
    fix: `Use ${isHelm ? "HelmChart" : "Manifests"} from keelson/constructs`,
  });
}

/** Pulumi turns an Output into this text when it is serialized, for example into a chart's values. */
const serializedOutput = "on an [Output<T>] is not supported";

function checkOutputs({ object, json }: Rendered): readonly Finding[] {
  if (!(object.node.scope instanceof Helm)) return [];
  const encoded = object.kind === "Secret" ? Object.values(partAt(json, "data")) : [];
  const texts = [
    JSON.stringify(json),
    ...encoded.map((each) => Buffer.from(textOf(each), "base64").toString()),
  ];
  if (!texts.some((text) => text.includes(serializedOutput))) return [];
  return [
    findAt(object, "late-unwrapped", "", {
      message: "a Pulumi Output in the values of cdk8s' Helm became an error text instead of its value",
      fix: "Use HelmChart from keelson/constructs, and wrap the Output in late() or lateSecret()",
    }),
  ];
}

function checkHook({ object, json }: Rendered): readonly Finding[] {
  const phases = textAt(json, "metadata", "annotations", "helm.sh/hook");
  if (phases === "" || /(pre|post)-(install|upgrade)/i.test(phases)) return [];
  // HelmChart marks the hooks that its Workload runs.
  if (textAt(json, "metadata", "annotations", "keelson.dev/chart") !== "") return [];
  const outcome = canResolveLate(object)
    ? "which a Workload never runs"
    : "but it is written to the manifests, and kubectl apply would run it at once";
  return [
    findAt(object, "hook-skipped", "metadata.annotations", {
      message: `${object.kind} "${object.name}" is a Helm hook for ${phases}, ${outcome}`,
      fix: "Use HelmChart from keelson/constructs, or disable the hook in the chart's values",
    }),
  ];
}
