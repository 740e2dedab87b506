import type { Problem } from "../../errors.ts";
import type { KubeObject } from "./object.ts";
import { anyText, object as objectSchema, text as pattern } from "../../validation/schema.ts";
import { integer, text, valueAt } from "./fields.ts";
import { conditionOf } from "./readiness-conditions.ts";
import { refineFlinkStatus } from "./readiness-flink.ts";
import { groupOf, keyOf, kindOf } from "./object-id.ts";
import type { ObjectStatus } from "./readiness-rules.ts";

/**
 * Tells when the objects of a kind are ready and when they have failed. A test is either a field with its accepted
 * values, `status.phase=Running|Completed`, or a condition, `condition=Ready` or `condition=Synced=False`.
 */
export interface HealthRule {
  /** The API group, such as `example.org`. Empty for the core group. */
  readonly group: string;
  readonly kind: string;
  /** The test that a ready object passes. */
  readonly ready: string;
  /** The test that a failed object passes. @default - it never counts as failed */
  readonly failed?: string;
}

const readyAnnotation = "keelson.dev/ready-when";
const failedAnnotation = "keelson.dev/failed-when";
const testSyntax =
  /^(?:condition=[\w./-]+(?:=(?:True|False|Unknown))?|[\w-]+(?:\.[\w-]+)+=[^|=]+(?:\|[^|=]+)*)$/u;
const testExample = 'a test such as "status.phase=Running|Completed" or "condition=Ready"';
const testSchema = pattern(testSyntax, testExample);

/** Validates a `HealthRule`. */
export const healthRuleSchema = objectSchema(
  { group: anyText, kind: pattern(/^\w+$/u, "a kind"), ready: testSchema },
  { failed: testSchema },
);

/** How long a status that is older than the last change is disregarded, if it has no observedGeneration. */
const reactionMs = 30_000;

interface Tests extends Pick<HealthRule, "ready" | "failed"> {
  /** The field or the condition that says what is wrong, as in `status.error` or `condition=NotReady`. */
  readonly detail?: string;
  /** Corrects the verdict of the tests, where one field does not tell enough. */
  readonly refine?: (object: KubeObject, verdict: ObjectStatus) => ObjectStatus;
}

const flink: Tests = {
  ready: "status.lifecycleState=STABLE|SUSPENDED",
  failed: "status.lifecycleState=FAILED|ROLLED_BACK",
  detail: "status.error",
  refine: refineFlinkStatus,
};

/** Strimzi reports an error by replacing the condition Ready with NotReady. It also does so for errors that pass. */
const strimzi: Tests = { ready: "condition=Ready", detail: "condition=NotReady" };
const strimziKinds = [
  "Kafka",
  "KafkaBridge",
  "KafkaConnect",
  "KafkaConnector",
  "KafkaMirrorMaker2",
  "KafkaTopic",
  "KafkaUser",
];

/** Operators whose resources do not follow the conventions of kstatus, or have no status at first. */
const wellKnown = new Map<string, Tests>([
  [
    "sparkoperator.k8s.io/SparkApplication",
    {
      ready: "status.applicationState.state=RUNNING|COMPLETED|SUSPENDED",
      failed: "status.applicationState.state=FAILED",
      detail: "status.applicationState.errorMessage",
    },
  ],
  ["flink.apache.org/FlinkDeployment", flink],
  ["flink.apache.org/FlinkSessionJob", flink],
  [
    "acid.zalan.do/postgresql",
    {
      ready: "status.PostgresClusterStatus=Running",
      failed: "status.PostgresClusterStatus=CreateFailed|UpdateFailed|SyncFailed|Invalid",
    },
  ],
  [
    "postgresql.cnpg.io/Cluster",
    {
      ready: "status.phase=Cluster in healthy state",
      failed:
        "status.phase=Cluster is unrecoverable and needs manual intervention|Invalid cluster definition",
      detail: "status.phaseReason",
      refine: refineArchiving,
    },
  ],
  ["postgresql.cnpg.io/Database", { ready: "status.applied=true", detail: "status.message" }],
  ...strimziKinds.map((kind) => [`kafka.strimzi.io/${kind}`, strimzi] as const),
]);

/** The annotations that carry the rule for an object's kind into the cluster, where every health check finds it. */
export function healthAnnotations(
  { apiVersion, kind }: Pick<KubeObject, "apiVersion" | "kind">,
  rules: readonly HealthRule[],
): Readonly<Record<string, string>> {
  const rule = rules.find((each) => each.kind === kind && each.group === groupOf(apiVersion));
  if (rule === undefined) return {};
  return {
    [readyAnnotation]: rule.ready,
    ...(rule.failed !== undefined && { [failedAnnotation]: rule.failed }),
  };
}

/** Reports malformed health annotations. */
export function healthProblems(object: KubeObject): readonly Problem[] {
  const { annotations = {} } = object.metadata;
  const names = [readyAnnotation, ...(failedAnnotation in annotations ? [failedAnnotation] : [])];
  if (!names.some((name) => name in annotations)) return [];
  return names
    .filter((name) => !testSyntax.test(annotations[name] ?? ""))
    .map((name) => ({
      code: "KEELSON_INVALID_INPUT",
      where: keyOf(object),
      message: `its annotation ${name} is ${name in annotations ? "malformed" : "missing"}`,
      fix: `Set it to ${testExample}`,
    }));
}

/** The status of an object by its own rule or a well-known one; undefined if there is neither. */
export function statusByRule(object: KubeObject, now: Date): ObjectStatus | undefined {
  const { [readyAnnotation]: ready, [failedAnnotation]: failed } = object.metadata.annotations ?? {};
  const tests: Tests | undefined =
    ready === undefined ? wellKnown.get(kindOf(object)) : { ready, ...(failed !== undefined && { failed }) };
  if (tests === undefined) return undefined;
  if (isStatusOutdated(object, now))
    return { status: "InProgress", message: "its operator has not reacted to the latest change yet" };
  const verdict = verdictOf(object, tests);
  return tests.refine?.(object, verdict) ?? verdict;
}

/** The phase stays healthy while WAL archiving fails. That is not final, because it also fails during a switchover. */
function refineArchiving(cluster: KubeObject, verdict: ObjectStatus): ObjectStatus {
  const { passes, found } = evaluate(cluster, "condition=ContinuousArchiving=False");
  return passes && verdict.status === "Current" ? { status: "InProgress", message: found } : verdict;
}

function verdictOf(object: KubeObject, tests: Tests): ObjectStatus {
  const detail = detailOf(object, tests.detail);
  const explain = (found: string): string => (detail === "" ? found : `${found}: ${detail}`);
  const failure = tests.failed === undefined ? undefined : evaluate(object, tests.failed);
  if (failure?.passes === true) return { status: "Failed", message: explain(failure.found) };
  const { passes, found } = evaluate(object, tests.ready);
  return { status: passes ? "Current" : "InProgress", message: explain(found) };
}

/** When an object was last applied, in milliseconds since 1970 by the API server's clock; 0 if it is not known. */
export function appliedAt(object: KubeObject): number {
  return lastWrite(object, "");
}

function isStatusOutdated(object: KubeObject, now: Date): boolean {
  if (integer(object, "status.observedGeneration") !== undefined || object.metadata.generation === 1)
    return false;
  const [changed, reported] = [appliedAt(object), lastWrite(object, "status")];
  return reported > 0 && changed > reported && Math.abs(now.getTime() - changed) < reactionMs;
}

function lastWrite({ metadata: { managedFields = [] } }: KubeObject, subresource: string): number {
  const writes = managedFields.filter(
    (entry) =>
      (entry.subresource ?? "") === subresource && (subresource !== "" || entry.operation === "Apply"),
  );
  return Math.max(0, ...writes.map((entry) => Date.parse(text(entry, "time")) || 0));
}

function detailOf(object: KubeObject, detail: string | undefined): string {
  if (detail === undefined) return "";
  const [path = "", type] = detail.split("=");
  return type === undefined ? text(object, path) : text(conditionOf(object, type), "message");
}

function evaluate(object: KubeObject, test: string): { readonly passes: boolean; readonly found: string } {
  const [path = "", wanted = "", status = "True"] = test.split("=");
  if (path === "condition") {
    const condition = conditionOf(object, wanted);
    const [actual, message] = [text(condition, "status"), text(condition, "message")];
    const found = `condition ${wanted} is ${actual || "not set"}${message && `: ${message}`}`;
    return { passes: actual === status, found };
  }
  const value = valueAt(object, path);
  const actual = ["string", "number", "boolean"].includes(typeof value) ? String(value) : "";
  return { passes: wanted.split("|").includes(actual), found: `${path} is ${actual || "not set"}` };
}
