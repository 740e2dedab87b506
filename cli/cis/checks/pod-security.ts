import type { PodSpec } from "../../../internal/kube/model/types/pods.ts";
import { listed } from "../../../internal/validation/listed.ts";
import { type Check, manual, passIf, type Verdict } from "../control.ts";
import type { Evidence } from "../evidence/gather.ts";
import type { Named } from "../evidence/objects.ts";
import { at, itemsAt, parseConfiguration, type Process } from "../evidence/process.ts";
import { need } from "../evidence/reading.ts";
import { hasPlugin } from "./api-server.ts";
import { nameOf, podsThat, review, systemNamespace } from "./review.ts";
import { onCluster } from "./scopes.ts";

const levels = ["privileged", "baseline", "restricted"];
const enforceLabel = "pod-security.kubernetes.io/enforce";

/** The Pod Security configuration of one API server. */
interface Admission {
  readonly isOn: boolean;
  readonly defaultLevel: string;
  readonly exemptNamespaces: readonly unknown[];
  /** Users and runtime classes, whose pods are admitted in every namespace. */
  readonly otherExemptions: readonly string[];
}

/** What is assumed of an API server that keelson cannot read. Only the namespaces' labels count then. */
const upstreamDefault: Admission = {
  isOn: true,
  defaultLevel: "privileged",
  exemptNamespaces: [],
  otherExemptions: [],
};

/** Fails if a namespace admits every pod although nobody has decided that. */
export function admissionControl(evidence: Evidence): Verdict {
  const admissions = admissionsOf(evidence);
  const open = namespacesBelow("baseline", evidence, admissions);
  const isChosen = ({ metadata: { name, labels = {} } }: Named): boolean =>
    admissions.every(
      ({ isOn, exemptNamespaces }) => isOn && (enforceLabel in labels || exemptNamespaces.includes(name)),
    );
  const unguarded = open.filter((namespace) => !isChosen(namespace)).map(nameOf);
  if (unguarded.length === 0) return passIf(true, "every namespace has a Pod Security level or an exemption");
  const observed = `namespaces without a Pod Security level: ${listed(unguarded)}`;
  if (admissions.includes(upstreamDefault)) return manual(`${observed}. The API server may have a default`);
  const { validatingWebhooks, admissionPolicyBindings } = evidence.objects;
  const others = [...need(validatingWebhooks), ...need(admissionPolicyBindings)].map(nameOf);
  return others.length === 0
    ? passIf(false, observed)
    : manual(`${observed}. These may apply instead: ${listed(others)}`);
}

/** Passes if no such pod runs outside kube-system, and Pod Security enforces at least the level that rejects it. */
export function keptOut(level: "baseline" | "restricted", matches: (pod: PodSpec) => boolean): Check {
  return onCluster((evidence) => {
    const admissions = admissionsOf(evidence);
    const exempt = admissions.flatMap(({ otherExemptions }) => otherExemptions);
    const parts = [
      review("such pods", podsThat(evidence, matches)),
      review(`namespaces below the level ${level}`, namespacesBelow(level, evidence, admissions).map(nameOf)),
      ...(exempt.length > 0 ? [review("exempt users and runtime classes", exempt)] : []),
    ];
    const observed = parts.map((part) => part.observed).join("; ");
    return parts.every(({ status }) => status === "passed") ? passIf(true, observed) : manual(observed);
  });
}

/** Any API server may admit a pod, so the weakest one counts. */
function namespacesBelow(
  level: string,
  { objects }: Evidence,
  admissions: readonly Admission[],
): readonly Named[] {
  return need(objects.namespaces).filter(
    ({ metadata: { name, labels = {} } }) =>
      name !== systemNamespace &&
      admissions.some(
        ({ isOn, defaultLevel, exemptNamespaces }) =>
          !isOn ||
          exemptNamespaces.includes(name) ||
          levels.indexOf(labels[enforceLabel] ?? defaultLevel) < levels.indexOf(level),
      ),
  );
}

function admissionsOf({ nodes, pods }: Evidence): readonly Admission[] {
  if (pods) return [admissionOf(need(pods).process("kube-apiserver"))];
  const found = nodes
    .filter(({ role }) => role === "controlPlane")
    .map(({ host }) =>
      host === undefined ? upstreamDefault : admissionOf(need(host).process("kube-apiserver")),
    );
  return found.length > 0 ? found : [upstreamDefault];
}

function admissionOf(server: Process): Admission {
  const plugins = itemsAt(server.document("admission-control-config-file"), "plugins");
  const entry = plugins.find((each) => at(each, "name") === "PodSecurity");
  const path = at(entry, "path");
  const configuration =
    at(entry, "configuration") ??
    (typeof path === "string" ? parseConfiguration(server.file("pod-security"), path) : undefined);
  const level = at(configuration, "defaults", "enforce");
  const exempt = (key: string): readonly unknown[] => itemsAt(configuration, "exemptions", key);
  return {
    isOn: hasPlugin(server, "PodSecurity"),
    defaultLevel: typeof level === "string" ? level : "privileged",
    exemptNamespaces: exempt("namespaces"),
    otherExemptions: [...exempt("usernames"), ...exempt("runtimeClasses")].map(String),
  };
}
