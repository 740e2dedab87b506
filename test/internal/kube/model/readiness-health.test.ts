import assert from "node:assert/strict";
import { healthAnnotations, healthProblems } from "../../../../internal/kube/model/readiness-health.ts";
import { statusOf } from "../../../../internal/kube/model/readiness.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { annotated, widget } from "../../../support/delivery/objects.ts";

const spark = ["sparkoperator.k8s.io/v1beta2", "SparkApplication"] as const;

describe("Health rules", () => {
  const rows: readonly (readonly [string, string, object | undefined, string])[] = [
    [...spark, { applicationState: { state: "FAILED" } }, "Failed"],
    [...spark, { applicationState: { state: "SUBMITTED" } }, "InProgress"],
    [...spark, { applicationState: { state: "COMPLETED" } }, "Current"],
    ["flink.apache.org/v1beta1", "FlinkDeployment", { lifecycleState: "FAILED" }, "Failed"],
    ["acid.zalan.do/v1", "postgresql", { PostgresClusterStatus: "CreateFailed" }, "Failed"],
    ["postgresql.cnpg.io/v1", "Cluster", undefined, "InProgress"],
    ["postgresql.cnpg.io/v1", "Cluster", { phase: "Cluster in healthy state" }, "Current"],
    ["postgresql.cnpg.io/v1", "Cluster", { phase: "Invalid cluster definition" }, "Failed"],
    ["kafka.strimzi.io/v1", "Kafka", { conditions: [{ type: "Ready", status: "True" }] }, "Current"],
  ];
  for (const [apiVersion, kind, status, expected] of rows) {
    it(`reports a ${kind} with status ${JSON.stringify(status)} as ${expected}`, () => {
      assert.equal(statusOf({ apiVersion, kind, metadata: { name: "a" }, status }).status, expected);
    });
  }

  it("waits for a healthy database until its WAL archiving works, and reports the cause", () => {
    const statusWith = (status: string, message: string) =>
      statusOf({
        apiVersion: "postgresql.cnpg.io/v1",
        kind: "Cluster",
        metadata: { name: "db" },
        status: {
          phase: "Cluster in healthy state",
          conditions: [{ type: "ContinuousArchiving", status, message }],
        },
      });

    assert.deepEqual(statusWith("False", "exit status 4"), {
      status: "InProgress",
      message: "condition ContinuousArchiving is False: exit status 4",
    });
    assert.equal(statusWith("True", "").status, "Current");
  });

  it("reports the cause of a Strimzi resource that is not ready", () => {
    const status = { conditions: [{ type: "NotReady", status: "True", message: "no such plugin" }] };
    const object = {
      apiVersion: "kafka.strimzi.io/v1",
      kind: "KafkaConnector",
      metadata: { name: "a" },
      status,
    };

    assert.deepEqual(statusOf(object), {
      status: "InProgress",
      message: "condition Ready is not set: no such plugin",
    });
  });

  it("disregards a status from before the last change for a while", () => {
    const managedFields = [
      { manager: "operator", operation: "Update", subresource: "status", time: "2026-01-01T10:00:00Z" },
      { manager: "keelson", operation: "Apply", time: "2026-01-01T11:00:00Z" },
    ] as const;
    const object: KubeObject = {
      apiVersion: spark[0],
      kind: spark[1],
      metadata: { name: "a", generation: 2, managedFields },
      status: { applicationState: { state: "FAILED" } },
    };

    assert.equal(statusOf(object, new Date("2026-01-01T11:00:05Z")).status, "InProgress");
    assert.equal(statusOf(object, new Date("2026-01-01T11:01:00Z")).status, "Failed");
  });

  it("applies a user's rule to the objects of its kind", () => {
    const rule = {
      group: "example.org",
      kind: "Widget",
      ready: "condition=Up",
      failed: "condition=Synced=False",
    };
    const object = annotated(widget("a"), healthAnnotations(widget("a"), [rule]));
    const status = { conditions: [{ type: "Synced", status: "False", message: "no quota" }] };

    assert.deepEqual(statusOf({ ...object, status }), {
      status: "Failed",
      message: "condition Synced is False: no quota",
    });
    assert.deepEqual(healthAnnotations(widget("a"), [{ ...rule, group: "other.org" }]), {});
  });

  it("reports a malformed test", () => {
    const [problem] = healthProblems(annotated(widget("a"), { "keelson.dev/ready-when": "phase == Done" }));

    assert.equal(problem?.message, "its annotation keelson.dev/ready-when is malformed");
  });
});
