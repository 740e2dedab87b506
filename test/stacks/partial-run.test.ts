import assert from "node:assert/strict";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import type { RenderedApp } from "../../stacks/components/workloads/engine.ts";
import { requireSources } from "../../stacks/components/workloads/set-engine/value-sources.ts";
import { Workload } from "../../stacks/components/workloads/workload.ts";
import { requestFile, runVariable } from "../../stacks/state/fleet-run.ts";
import { type MockedEngine, mockEngine } from "../support/engine/mocked-engine.ts";
import { addWeb, deployMocked, mockedCluster } from "../support/engine/mocked-workload.ts";
import { useFileTrees } from "../support/harness/file-tree.ts";

const urnOf = (types: string, name: string): string => `urn:pulumi:stack::project::${types}::${name}`;
const [workloadType, teamType, imageType] = ["keelson:index:Workload", "test:index:Team", "test:index:Image"];

class Team extends pulumi.ComponentResource {
  constructor() {
    super(teamType, "team");
  }
}

class Image extends pulumi.CustomResource {
  /** Pulumi answers with the stored URN if a resource is no target. */
  constructor(name: string, stored: string) {
    super(imageType, name, {}, { aliases: [{ name: "image" }] });
    Object.assign(this, { urn: pulumi.output(stored) });
  }
}

describe("A program under keelson up --only", () => {
  const tree = useFileTrees();
  const image = urnOf(imageType, "image");
  let engine: MockedEngine;

  function limitTo(apps: readonly string[], workloads: readonly string[] = []): void {
    const sources = {
      targets: [image],
      dependents: [],
      workloads,
      file: join(tree({}), "sources"),
      declaredFile: "",
    };
    const request = { turns: {}, only: { apps, others: [], deployed: [], sources } };
    process.env[runVariable] = tree({ [requestFile]: JSON.stringify(request) });
  }

  beforeEach(async () => {
    engine = await mockEngine();
  });

  afterEach(() => {
    engine.close();
    Reflect.deleteProperty(process.env, runVariable);
  });

  const moves: Record<string, [string, () => pulumi.ComponentResourceOptions, RegExp]> = {
    "into a component": [urnOf(workloadType, "shop"), () => ({ parent: new Team() }), /another parent/u],
    "out of a component": [urnOf(`${teamType}$${workloadType}`, "shop"), () => ({}), /another parent/u],
    "to another name": [
      urnOf(workloadType, "store"),
      () => ({ aliases: [{ name: "store" }] }),
      /as "store"/u,
    ],
  };
  for (const [where, [stored, options, message]] of Object.entries(moves))
    it(`does not register a Workload that has moved ${where}`, async () => {
      limitTo(["shop", "store"], [stored]);

      assert.throws(
        () => new Workload("shop", { clusters: [mockedCluster("edge")], app: addWeb }, options()),
        message,
      );

      await pulumi.runtime.disconnect();
      assert.ok(engine.registered.every(({ type }) => type !== workloadType));
    });

  it("updates a Workload that has stayed below its parent", async () => {
    limitTo(["shop"], [urnOf(`${teamType}$${workloadType}`, "shop")]);

    await deployMocked("shop", { clusters: [mockedCluster("edge")], app: addWeb }, { parent: new Team() });

    assert.equal(engine.find("edge/shop").type, "keelson:index:AppliedSet");
  });

  it("refuses the stale values of a source that has been renamed", async () => {
    limitTo(["shop"]);
    const app = { workload: "shop", cluster: mockedCluster("edge") } as RenderedApp;

    await requireSources(app, new Image("image", image).id);

    await assert.rejects(requireSources(app, new Image("web", image).id), /takes values from "web"/u);
  });
});
