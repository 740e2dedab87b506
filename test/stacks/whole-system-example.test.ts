import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { registerHooks } from "node:module";
import * as pulumi from "@pulumi/pulumi";
import { at, listAt } from "../../constructs/values/manifest-fields.ts";
import type { KubeObject } from "../../delivery/index.ts";
import { type MockedEngine, mockEngine } from "../support/engine/mocked-engine.ts";

const file = new URL("../../examples/whole-system/index.ts", import.meta.url);
const replacements: Readonly<Record<string, string>> = {
  "keelson/stacks": new URL("../support/engine/planned-cluster.ts", import.meta.url).href,
  "keelson/constructs": new URL("../../constructs/index.ts", import.meta.url).href,
};

describe("The example of a whole system", () => {
  let engine: MockedEngine;
  let objects: readonly KubeObject[];

  before(async () => {
    engine = await mockEngine();
    const hooks = registerHooks({
      resolve: (name, context, next) => next(replacements[name] ?? name, context),
    });
    try {
      await import(file.href);
      await pulumi.runtime.disconnect();
      objects = engine.manifests("edge/shop");
    } finally {
      hooks.deregister();
      engine.close();
    }
  });

  const objectOf = (kind: string, name: string): unknown =>
    objects.find((each) => each.kind === kind && each.metadata.name === name) ??
    assert.fail(`there is no ${kind} ${name}`);

  it("has at most 60 lines and no warnings", async () => {
    assert.ok((await readFile(file, "utf8")).trimEnd().split("\n").length <= 60);
    assert.deepEqual(engine.warnings, []);
  });

  it("admits only the API and the stream job as the database's clients", () => {
    const rules = listAt(objectOf("NetworkPolicy", "db"), "spec", "ingress");

    const clients = rules
      .flatMap((rule) => listAt(rule, "from"))
      .flatMap((peer) => at(peer, "podSelector", "matchLabels", "app.kubernetes.io/name") ?? []);
    assert.deepEqual(
      clients.filter((name) => name !== "db"),
      ["api", "clicks"],
    );
  });

  for (const [kind, name, expected] of [
    [
      "Deployment",
      "web",
      [/"API_URL","value":"http:\/\/api\.shop"/, /"OTEL_TRACES_SAMPLER_ARG","value":"0\.1"/],
    ],
    ["Deployment", "api", [/"DB_PASSWORD","valueFrom"/, /http:\/\/traces\.keelson-traces:4318/]],
    ["FlinkDeployment", "clicks", [/"DB_PASSWORD","valueFrom"/, /s3:\/\/acme-state\/clicks/]],
    ["Cluster", "db", [/"instances":3/]],
  ] as const) {
    it(`connects the ${kind} ${name}`, () => {
      for (const pattern of expected) assert.match(JSON.stringify(objectOf(kind, name)), pattern);
    });
  }

  it("has alerts for the route's error budget", () => {
    assert.match(JSON.stringify(objects), /ErrorBudgetBurnFast/);
  });
});
