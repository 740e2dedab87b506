import assert from "node:assert/strict";
import { join } from "node:path";
import { resources } from "../../../stacks/provider/resources/index.ts";
import { coveredTypes, type Scene, scenes } from "../../support/contract/scenes.ts";
import { ContractStack, up, upAlone } from "../../support/contract/stack.ts";
import { describeLong } from "../../support/harness/long.ts";
import { brokenImage } from "../../support/kube/served-cluster.ts";

const runProgram = { PULUMI_RUN_PROGRAM: "true" };
const destroy = ["destroy", "--yes"];

describeLong("the provider's contract with the Pulumi engine", () => {
  it("covers every resource type", () => {
    assert.deepEqual(coveredTypes, new Set(resources.map(({ type }) => type)));
  });

  for (const scene of scenes)
    describe(`${scene.name}:`, () => {
      const stacks = sharedStack(scene);
      creation(scene, stacks);
      repair(stacks);
      replacement(scene, stacks);
      if (scene.name === "managed") managedReplacement(stacks);
      renaming(scene, stacks);
      removal(scene, stacks);
    });
});

interface Stacks {
  /** Starts with a stack that has no resources. */
  readonly empty: () => Promise<ContractStack>;
  readonly deployed: () => Promise<ContractStack>;
  readonly discard: () => Promise<void>;
}

/** A test hands its working stack to the next one. After a failure or with --grep, a test deploys its own. */
function sharedStack(scene: Scene): Stacks {
  let current: ContractStack | undefined;
  const discard = async (): Promise<void> => {
    await current?.world.stop();
    current = undefined;
  };
  const empty = async (): Promise<ContractStack> => {
    await discard();
    return (current = await ContractStack.create(scene));
  };
  const deployed = async (): Promise<ContractStack> => {
    if (current !== undefined) return current;
    const stack = await empty();
    await stack.converge();
    return stack;
  };
  afterEach(async function () {
    if (this.currentTest?.isPassed() !== true) await discard();
  });
  after(discard);
  return { empty, deployed, discard };
}

function creation({ killsOfUp }: Scene, { empty, deployed }: Stacks): void {
  it("creates nothing in a preview, and resumes a first update that was killed", async () => {
    const stack = await empty();
    await stack.changingNothing(() => stack.must(["preview"]));

    // Pulumi loses track of a cloud resource whose creation runs at the moment of the kill.
    for (const change of killsOfUp) await stack.kill([...upAlone, "--parallel", "1"], change);

    await stack.converge();
  });

  it("finds nothing to do from a new home folder", async () => {
    const stack = await deployed();

    await stack.changingNothing(() => stack.must([...up, "--expect-no-changes"]));
  });
}

function repair({ deployed }: Stacks): void {
  it("leaves drift alone in a preview, and repairs it with --refresh", async () => {
    const stack = await deployed();
    await stack.drift(true);

    await stack.changingNothing(() => stack.must(["preview", "--refresh"]));

    await stack.converge(["--refresh"]);
  });

  it("repairs drift with --run-program", async () => {
    const stack = await deployed();
    await stack.drift();

    await stack.converge(["--run-program"]);
  });

  it("fails with --continue-on-error if a repair fails, and repairs in the next run", async () => {
    const stack = await deployed();
    await stack.drift();

    stack.world.isFailing = true;
    const failed = await stack.keepingData(() =>
      stack.run([...upAlone, "--continue-on-error"], { edit: { image: brokenImage } }),
    );
    stack.world.isFailing = false;

    assert.notEqual(failed.code, 0, failed.output);
    await stack.converge();
  });

  it("repairs drift with --target", async () => {
    const stack = await deployed();
    await stack.drift();

    await stack.converge(resources.flatMap(({ type }) => ["--target", `**${type}::**`]));
  });
}

function replacement({ replaceable, irreplaceable }: Scene, { deployed }: Stacks): void {
  for (const selector of irreplaceable)
    it(`refuses --replace of ${selector}, in a preview and in an update`, async () => {
      const stack = await deployed();
      const flags = await stack.select("--replace", [selector]);

      await stack.changingNothing(async () => {
        await stack.refuses([...upAlone, ...flags, "--continue-on-error"], { env: runProgram });
        await stack.refuses(["preview", ...flags]);
      });
    });

  for (const selector of replaceable)
    it(`keeps everything working through --replace of ${selector}`, async () => {
      const stack = await deployed();

      await stack.converge(await stack.select("--replace", [selector]));

      await stack.assertKubeconfigWorks();
    });

  if (replaceable.length === 0) return;
  it("resumes a --replace that was killed before it deleted the old resources", async () => {
    const stack = await deployed();
    const flags = await stack.select("--replace", replaceable);
    await stack.changingNothing(() => stack.must(["preview", ...flags]));

    await stack.keepingData(() => stack.kill([...upAlone, ...flags], "before deletions"));

    assert.ok((await stack.project.resources(stack.name)).some((each) => each.delete === true));
    await stack.converge();
    await stack.assertKubeconfigWorks();
  });
}

function managedReplacement({ empty, deployed, discard }: Stacks): void {
  const cluster = "**aws:eks/cluster:Cluster::edge";

  it("refuses to replace the cloud's cluster, before it creates a second one", async () => {
    const stack = await deployed();

    await stack.changingNothing(async () => {
      await stack.refuses(["preview", "--replace", cluster]);
      await stack.refuses([...upAlone, "--replace", cluster, "--continue-on-error"], { env: runProgram });
      await stack.refuses([...upAlone, "--target-replace", cluster]);
    });

    await stack.changingNothing(() => stack.must([...up, "--expect-no-changes", "--target", cluster]));
  });

  it("refuses a changed input that replaces the cloud's cluster until the earlier state is restored, and destroys it with --target", async () => {
    const stack = await deployed();
    const earlier = ["--file", join(stack.project.folder, "state.json")];
    await stack.must(["stack", "export", ...earlier]);

    await stack.refuses([...upAlone, "--replace", "**aws:iam/role:Role::edge-plane"]);

    await stack.refuses(["preview"]);
    await stack.must(["stack", "import", ...earlier]);
    await stack.changingNothing(() => stack.must([...up, "--expect-no-changes"]));
    // Pulumi loads keelson's provider only for a direct target.
    const targets = ["--target", cluster, ...(await stack.select("--target", ["AdminAccess"]))];
    await stack.must([...destroy, ...targets, "--target-dependents"]);
    await discard();
  });

  it("replaces a cloud's cluster whose pools were never created", async () => {
    const stack = await empty();
    await stack.must([...up, "--exclude", "**:NodeGroup::**", "--exclude-dependents"]);
    const before = stack.world.listCloud();

    await stack.must([...up, "--replace", cluster]);

    assert.ok(before.some((id) => !stack.world.listCloud().includes(id)));
    stack.assertWorks();
  });
}

function renaming({ name }: Scene, { deployed }: Stacks): void {
  const edit = { name: "shop" };

  // The scene "apps" renames only Workloads, whose objects are handed over.
  if (name !== "apps")
    it("refuses a new name, also with PULUMI_RUN_PROGRAM=true and --continue-on-error", async () => {
      const stack = await deployed();

      await stack.changingNothing(() => stack.refuses(["preview"], { edit }));
      await stack.refuses([...upAlone, "--continue-on-error"], { edit, env: runProgram });
    });

  if (name === "apps")
    it("accepts a new name, with or without an alias", async () => {
      const stack = await deployed();

      await stack.converge([], { edit });
      await stack.converge([], { env: runProgram });
      await stack.converge([], { edit: { ...edit, formerName: "edge" } });
      await stack.converge([], { edit: { formerName: edit.name }, env: runProgram });
    });

  if (name === "managed")
    it("does not mistake a second cluster for a new name", async () => {
      const stack = await deployed();

      await stack.changingNothing(() => stack.must(["preview"], { edit: { secondName: edit.name } }));
    });

  it("still manages everything after `stack rename`", async () => {
    const stack = await deployed();

    await stack.must(["stack", "rename", "live"]);
    stack.name = "live";

    await stack.drift();
    await stack.converge();
  });

  // Pulumi cannot move a resource that is the parent of a provider, as a cluster with an "objects" Workload is.
  if (name === "metal") return;
  it("still manages everything after `state move`", async () => {
    const stack = await deployed();
    const all = await stack.project.resources(stack.name);
    const urns = all.flatMap(({ urn, type }) => (/^pulumi:|:ExistingCluster$/.test(type) ? [] : urn));
    await stack.project.must("moved", ["stack", "init"]);

    await stack.project.must(undefined, [
      "state",
      "move",
      "--yes",
      "--source",
      stack.name,
      "--dest",
      "moved",
      ...urns,
    ]);
    await stack.changingNothing(() => stack.must(destroy));
    stack.name = "moved";

    await stack.drift();
    await stack.converge();
  });
}

function removal({ name, killOfDestroy }: Scene, { empty, deployed, discard }: Stacks): void {
  const removed = { edit: { isRemoved: true } };
  /** Removing a cluster is consent to the loss of its data. Removing an app is not. */
  const consent = async (stack: ContractStack): Promise<void> => {
    if (name === "apps") await stack.converge([], { edit: { deletesData: true } });
  };

  if (name === "apps")
    it("keeps the data of apps that are removed without consent", async () => {
      const stack = await deployed();

      await stack.keepingData(() =>
        stack.run([...upAlone, "--continue-on-error"], { ...removed, env: runProgram }),
      );

      await stack.converge();
    });

  it("deletes what is removed from the program, but not in a preview or outside --target", async () => {
    const stack = await deployed();
    await consent(stack);
    await stack.changingNothing(() => stack.must(["preview"], removed));
    await stack.changingNothing(() => stack.must([...up, "--target", "**::another"], removed));

    await stack.must(up, removed);

    stack.assertRemoved();
    await discard();
  });

  if (name === "metal")
    it("resets no host of a renamed cluster that no Workload guards", async () => {
      const stack = await empty();
      await stack.must(up, { edit: { hasApps: false } });

      await stack.changingNothing(async () => {
        const edit = { hasApps: false, name: "shop" };
        const { output } = await stack.run([...upAlone, "--continue-on-error"], { edit, env: runProgram });
        assert.match(output, /KEELSON_(HOST_OWNED|REMOVAL_REFUSED)/);
      });
      await discard();
    });

  it("resumes a destroy that was killed", async () => {
    const stack = await deployed();
    await consent(stack);

    await stack.kill(destroy, killOfDestroy);
    // Hetzner's provider fails to delete a server that is already gone (resourceServerDelete).
    await stack.must(name === "cloud" ? [...destroy, "--refresh"] : destroy);

    stack.assertRemoved();
    await discard();
  });
}
