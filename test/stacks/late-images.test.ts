import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import {
  Config,
  FlinkJob,
  jsonPatch,
  Postgres,
  SparkJob,
  strategicPatch,
  WebService,
  Worker,
} from "../../constructs/index.ts";
import { at, listAt } from "../../constructs/values/manifest-fields.ts";
import type { WorkloadArgs } from "../../stacks/components/workloads/workload.ts";
import { late, lateSecret } from "../../stacks/sdk/late.ts";
import { type MockedEngine, mockEngine } from "../support/engine/mocked-engine.ts";
import { deployMocked, mockedCluster, web } from "../support/engine/mocked-workload.ts";
import { runCommand } from "../support/harness/command.ts";

const ref = `ghcr.io/acme/web:17@sha256:${"a".repeat(64)}` as const;

describe("Late images and patches", () => {
  let engine: MockedEngine;

  beforeEach(async () => {
    engine = await mockEngine();
  });
  afterEach(() => {
    engine.close();
  });

  async function deploy(app: WorkloadArgs["app"]): Promise<void> {
    const operator = { namespace: "operators" };
    const profile = { kubernetes: "1.35", postgres: operator, spark: operator, flink: operator } as const;
    await deployMocked("shop", { clusters: [{ ...mockedCluster("edge"), profile }], app });
  }

  it("reach every container, without a version label", async () => {
    const image = late(pulumi.output(ref));

    await deploy((chart) => {
      const sides = { init: { a: { image } }, sidecars: { b: { image } }, containers: { c: { image } } };
      new WebService(chart, "web", {
        ...web,
        ...sides,
        image,
        tmp: { sticky: true },
        migrate: { args: ["migrate"] },
      });
    });

    const pod = at(engine.manifest("Deployment"), "spec", "template");
    const containers = ["initContainers", "containers"].flatMap((list) => listAt(pod, "spec", list));
    assert.deepEqual(
      containers.map((each) => each["image"]),
      Array<string>(5).fill(ref),
    );
    assert.equal(at(pod, "metadata", "labels", "app.kubernetes.io/version"), undefined);
    assert.equal(listAt(engine.manifest("Job"), "spec", "template", "spec", "containers")[0]?.["image"], ref);
  });

  it("reach the custom resources of operators", async () => {
    const image = late(pulumi.output(ref));

    await deploy((chart) => {
      new Postgres(chart, "db", { version: 17, size: "1Gi", image });
      new SparkJob(chart, "report", { image, main: "/app/report.py" });
      new FlinkJob(chart, "clicks", { image, version: "1.20", jar: "/app/clicks.jar" });
    });

    assert.equal(at(engine.manifest("Cluster"), "spec", "imageName"), ref);
    for (const kind of ["SparkApplication", "FlinkDeployment"])
      assert.equal(at(engine.manifest(kind), "spec", "image"), ref);
  });

  it("are filled into all three kinds of patch, metadata included", async () => {
    const value = late(pulumi.output("known"));

    await deploy((chart) => {
      new Worker(chart, "mailer", {
        image: ref,
        podAnnotations: { note: value },
        patch: {
          container: jsonPatch({ op: "add", path: "/args", value: [value] }),
          pod: strategicPatch({ containers: [{ name: "app", workingDir: value }] }),
          deployment: { spec: { minReadySeconds: late(pulumi.output(7)) } },
          serviceAccount: { metadata: { annotations: { role: value }, labels: { role: value } } },
        },
      });
    });

    const spec = at(engine.manifest("Deployment"), "spec");
    const [container] = listAt(spec, "template", "spec", "containers");
    assert.deepEqual(
      [container?.["args"], container?.["workingDir"], at(spec, "minReadySeconds")],
      [["known"], "known", 7],
    );
    assert.equal(at(spec, "template", "metadata", "annotations", "note"), "known");
    for (const map of ["annotations", "labels"])
      assert.equal(at(engine.manifest("ServiceAccount"), "metadata", map, "role"), "known");
  });

  it("replace the pods when a late value in a Config's patch changes", async () => {
    const annotationsWith = async (value: string): Promise<unknown> => {
      engine = await mockEngine();
      await deploy((chart) => {
        const patch = { configMap: { data: { B: late(pulumi.output(value)) } } };
        new Worker(chart, "mailer", {
          image: ref,
          envFrom: [new Config(chart, "env", { data: { A: "1" }, patch })],
        });
      });
      assert.equal(engine.manifest("ConfigMap")["immutable"], undefined);
      return at(engine.manifest("Deployment"), "spec", "template", "metadata", "annotations");
    };

    assert.notDeepEqual(await annotationsWith("1"), await annotationsWith("2"));
  });

  it("cannot be secret", async () => {
    const secret = lateSecret(pulumi.output(ref));

    for (const props of [{ image: secret }, { image: ref, patch: { container: { args: [secret] } } }])
      await assert.rejects(
        deploy((chart) => new Worker(chart, "mailer", props)),
        /late-secret-exposed/,
      );
  });

  // A rejected Output ends the program, so each case needs a process of its own.
  const cases = [
    ['new Worker(chart, "a", { image: late("web:latest") })', /its late image is not valid.*image-unpinned/s],
    [
      'new Worker(chart, "a", { image: "web:1", init: { b: { image: late("Web 1") } } })',
      /init\.b\.image.*"Web 1"/s,
    ],
    [
      'new Postgres(chart, "a", { version: 17, size: "1Gi", image: late("pg:16") })',
      /does not start with 17/,
    ],
    [
      'new Worker(chart, "a", { image: late("web"), allow: [{ code: "image-unpinned", reason: "local" }] })',
      undefined,
    ],
  ] as const;
  for (const [construct, error] of cases) {
    it(`are ${error ? "refused" : "accepted"} once they are known: ${construct}`, async () => {
      const from = (path: string): string => JSON.stringify(import.meta.resolve(path));
      const program = `import { Postgres, Worker } from ${from("../../constructs/index.ts")};
        import { late } from ${from("../../stacks/sdk/late.ts")};
        import { mockEngine } from ${from("../support/engine/mocked-engine.ts")};
        import { deployMocked, mockedCluster } from ${from("../support/engine/mocked-workload.ts")};
        await mockEngine();
        const profile = { kubernetes: "1.35", postgres: { namespace: "cnpg" } };
        await deployMocked("shop", { clusters: [{ ...mockedCluster("edge"), profile }], app: (chart) => ${construct} });`;

      const { exitCode, output } = await runCommand(process.execPath, [
        "--input-type=module",
        "--eval",
        program,
      ]);

      assert.equal(exitCode === 0, error === undefined, output);
      if (error) assert.match(output, error);
    });
  }
});
