import { type ApiObject, Chart } from "cdk8s";
import type { IConstruct } from "constructs";
import { findAt, type FindingText } from "../../core/exceptions.ts";
import type { Finding, FindingCode } from "../../core/finding.ts";
import type { Rendered } from "../../core/rendered.ts";
import { at, type Part, partAt, podPartOf, textOf } from "../../values/manifest-fields.ts";
import { isLateToken } from "../../values/late.ts";

/**
 * Reports names, namespaces, labels and annotations that the API server would reject. A value that a chart sets on all
 * its objects is reported once, on the chart.
 */
export function findInMetadata(rendered: readonly Rendered[]): readonly Finding[] {
  const found = new Map<string, Finding>();
  for (const each of rendered) {
    for (const finding of [...findNames(each), ...findLabels(each)]) {
      found.set(`${finding.constructPath} ${finding.fieldPath} ${finding.message}`, finding);
    }
  }
  return [...found.values()];
}

const label = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/;
const subdomain = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/;

/** The name format by kind or API group. All other kinds use DNS subdomain names. */
const rules: Readonly<Record<string, NameRule>> = {
  Namespace: "label",
  Service: "label",
  StatefulSet: "label",
  "rbac.authorization.k8s.io": "segment",
  // These kinds allow IP addresses or arbitrary strings as names.
  "certificates.k8s.io": "segment",
  IPAddress: "segment",
};

type NameRule = "label" | "subdomain" | "segment";

const accepts: Readonly<Record<NameRule, (name: string) => boolean>> = {
  label: (name) => name.length <= 63 && label.test(name),
  subdomain: (name) => name.length <= 253 && subdomain.test(name),
  segment: (name) => name !== "." && name !== ".." && !/[/%]/.test(name),
};

const hints: Readonly<Record<NameRule, string>> = {
  label: "Use at most 63 lower-case letters, digits and hyphens, and start and end with a letter or digit",
  subdomain: "Use lower-case letters, digits, hyphens and dots, and start and end with a letter or digit",
  segment: 'Remove "/" and "%" from the name, and do not use "." or ".."',
};

function findNames({ object, json }: Rendered): readonly Finding[] {
  const { name, namespace } = partAt(json, "metadata");
  const rule = rules[object.kind] ?? rules[object.apiGroup] ?? "subdomain";
  const findings: Finding[] = [];
  if (typeof name === "string" && !accepts[rule](name)) {
    const message = `"${name}" is not a valid ${object.kind} name`;
    findings.push(findAt(object, "invalid-name", "metadata.name", { message, fix: hints[rule] }));
  }
  if (typeof namespace === "string" && !accepts.label(namespace)) {
    const chart = Chart.of(object);
    const [place, field]: Place =
      chart.namespace === namespace ? [chart, "namespace"] : [object, "metadata.namespace"];
    const message = `"${namespace}" is not a valid namespace name`;
    findings.push(findAt(place, "invalid-name", field, { message, fix: hints.label }));
  }
  return findings;
}

type Place = readonly [construct: IConstruct, fieldPath: string];

function findLabels({ object, json }: Rendered): readonly Finding[] {
  const pods = podPartOf(json);
  const template = pods === undefined ? undefined : pods.path.replace(/(^|\.)spec$/, "$1metadata");
  const places = [...new Set(["metadata", template ?? "metadata"])];
  return [
    ...checkLabels(object, "metadata.labels", partAt(json, "metadata", "labels")),
    ...(template === undefined || template === "metadata"
      ? []
      : checkLabels(object, `${template}.labels`, pods?.labels ?? {})),
    ...places.flatMap((place) =>
      Object.keys(at(json, ...place.split("."), "annotations") ?? {})
        .filter((key) => !isQualified(key.toLowerCase()))
        .map((key) => findAt(object, "invalid-name", `${place}.annotations.${key}`, describeInvalidKey(key))),
    ),
  ];
}

function checkLabels(object: ApiObject, path: string, labels: Part): readonly Finding[] {
  const common = Chart.of(object).labels;
  return Object.entries(labels).flatMap(([key, value]) => {
    const [place, field]: Place =
      common[key] === value ? [Chart.of(object), `labels.${key}`] : [object, `${path}.${key}`];
    const find = (code: FindingCode, flaw: FindingText): readonly Finding[] => [
      findAt(place, code, field, flaw),
    ];
    if (!isQualified(key)) return find("invalid-name", describeInvalidKey(key));
    if (typeof value !== "string" || isLateToken(value) || isLabelValue(value)) return [];
    const message = `${JSON.stringify(value)} is not a valid label value`;
    const fix = 'Use at most 63 letters, digits, "-", "_" and ".", and start and end with a letter or digit';
    return find("invalid-value", { message, fix });
  });
}

function describeInvalidKey(key: string): FindingText {
  return {
    message: `${JSON.stringify(key)} is not a valid label or annotation key`,
    fix: 'Use at most 63 letters, digits, "-", "_" and ".", with an optional DNS prefix such as "example.com/"',
  };
}

function isQualified(key: string): boolean {
  const [name = "", prefix, ...more] = textOf(key).split("/").toReversed();
  const isPrefixed = prefix === undefined || accepts.subdomain(prefix);
  return more.length === 0 && isPrefixed && name !== "" && isLabelValue(name);
}

function isLabelValue(value: string): boolean {
  return value.length <= 63 && /^([A-Za-z0-9]([\w.-]*[A-Za-z0-9])?)?$/.test(value);
}
