import assert from "node:assert/strict";
import { ApiObject, type ApiObjectProps } from "cdk8s";
import type { WorkloadArgs } from "../../stacks/components/workloads/workload.ts";
import { type MockedEngine, mockEngine } from "../support/engine/mocked-engine.ts";
import { addWeb, deployMocked, mockedCluster } from "../support/engine/mocked-workload.ts";
import { podsByLevel } from "../support/constructs/pod-security-samples.ts";

const enforce = "pod-security.kubernetes.io/enforce";
const agent = { apiVersion: "v1", kind: "Pod", metadata: { name: "agent" }, spec: podsByLevel.privileged[0] };

describe("A Workload's namespace", () => {
  let engine: MockedEngine;

  beforeEach(async () => {
    engine = await mockEngine();
  });

  afterEach(() => {
    engine.close();
  });

  const deploy = (object: ApiObjectProps, options: Omit<NonNullable<WorkloadArgs["namespace"]>, "name">) =>
    deployMocked("shop", {
      clusters: [mockedCluster("edge")],
      namespace: { name: "shop", ...options },
      app: (chart, cluster) => {
        addWeb(chart, cluster);
        new ApiObject(chart, "theirs", object);
      },
    });

  it("warns about pods that it will reject, and names the setting", async () => {
    await deploy(agent, {});

    assert.match(
      engine.warnings.join("\n"),
      /reject the pods of Pod "agent": it shares a host namespace.*\n +Set the Workload's namespace\.podSecurity to "privileged"/,
    );
    assert.doesNotMatch(engine.warnings.join("\n"), /Deployment "web"/);
  });

  for (const options of [{ podSecurity: "privileged" }, { create: false }] as const) {
    it(`does not warn with ${JSON.stringify(options)}`, async () => {
      await deploy(agent, options);

      assert.deepEqual(engine.warnings, []);
    });
  }

  for (const [title, own, options, level] of [
    ["the default level", {}, {}, "restricted"],
    ["the app's level", { [enforce]: "privileged" }, {}, "privileged"],
    [
      "the level that is set explicitly",
      { [enforce]: "privileged" },
      { podSecurity: "baseline" },
      "baseline",
    ],
  ] as const) {
    it(`is merged with the app's own Namespace, and has ${title}`, async () => {
      await deploy(
        { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop", labels: { team: "a", ...own } } },
        options,
      );

      const namespaces = engine.manifests().filter(({ kind }) => kind === "Namespace");
      assert.deepEqual(
        namespaces.map(({ metadata }) => metadata.name),
        ["shop"],
      );
      assert.partialDeepStrictEqual(namespaces[0]?.metadata, {
        labels: { team: "a", [enforce]: level },
      });
    });
  }
});
