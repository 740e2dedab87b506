import assert from "node:assert/strict";
import { setType } from "../../cli/fleet/pulumi/stack-state.ts";
import { StackUpdates } from "../../cli/fleet/pulumi/stack-updates.ts";
import { reservedOutputs } from "../../stacks/provider/apps/pending-changes.ts";
import { watchedVariable } from "../../stacks/provider/backend/watched-clusters.ts";

const [machine, component] = ["aws:ec2/instance:Instance", "keelson:index:ExistingCluster"];
const [bulk, ordinary, after] = ['bulk ["us1"]', 'ordinary ["eu1","us1"]', "ordinary []"];

interface Script {
  readonly bulkThreshold?: number;
  /** Events of the preview, and of each bulk update. */
  readonly previewed?: readonly object[];
  readonly done?: readonly object[];
  readonly fails?: boolean;
  readonly reserves?: boolean;
  readonly hasOtherApp?: boolean;
  readonly isInterrupted?: boolean;
}

describe("Updates of a fleet's stack", () => {
  const rows: readonly (readonly [string, Script, readonly string[]])[] = [
    ["keeps checkpoints for a small wave", { bulkThreshold: 3 }, [ordinary]],
    ["drops them for a large one, and looks at who seems to have the release", {}, [bulk]],
    [
      "counts new clusters as changes",
      { bulkThreshold: 3, previewed: ["a", "b", "c"].map((name) => step("create", component, name)) },
      [bulk],
    ],
    ["applies new sets once the state has them", { reserves: true }, [bulk, bulk]],
    ["keeps checkpoints while a machine is to change", { previewed: [step("update", machine)] }, [ordinary]],
    ["keeps them for a set that is replaced", { previewed: [step("replace", setType)] }, [ordinary]],
    [
      "keeps them for a new set of another app",
      { previewed: [step("create", setType, "eu1/db")] },
      [ordinary],
    ],
    [
      "takes a reference to another stack for no change",
      { previewed: [step("read", "pulumi:pulumi:StackReference")] },
      [bulk],
    ],
    ["updates other resources afterwards", { done: [step("same", machine)] }, [bulk, after]],
    ["tries without targets if no set is to blame", { fails: true }, [bulk, ordinary]],
    [
      "does not try a failed set again",
      { fails: true, done: [step("update", setType, "eu1/shop", "resOpFailedEvent")] },
      [bulk],
    ],
  ];
  for (const [title, script, expected] of rows) {
    it(title, async () => {
      assert.deepEqual((await update(script)).runs, expected);
    });
  }

  it("targets sets and the components that change, and nothing else", async () => {
    const { targets } = await update({ previewed: [step("create", component), step("same", machine)] });

    assert.deepEqual(targets, [`--target=**$${setType}::**`, `--target=${urnOf(component, "**")}`]);
  });

  it("leaves other apps alone while new AppliedSets have no addresses", async () => {
    const { targets } = await update({ hasOtherApp: true });

    assert.deepEqual(targets, [`--target=**$${setType}::**/shop`, `--target=**$${setType}::**`]);
  });

  it("says which set has failed, and why", async () => {
    const diagnosticEvent = { urn: urnOf(setType, "eu1/shop"), severity: "error", message: "forbidden\n" };
    const done = [{ diagnosticEvent }, step("update", setType, "eu1/shop", "resOpFailedEvent")];

    assert.equal(
      (await update({ fails: true, done })).refused,
      'Cannot run "pulumi up": AppliedSet eu1/shop: forbidden',
    );
  });

  it("starts no further update after an interrupt", async () => {
    await assert.rejects(update({ fails: true, isInterrupted: true }), { code: "KEELSON_ABORTED" });
  });
});

function urnOf(type: string, name: string): string {
  return `urn:pulumi:prod::shop::${type}::${name}`;
}

function step(op: string, type: string, name = "eu1/shop", event = "resourcePreEvent"): object {
  return { [event]: { metadata: { op, type, urn: urnOf(type, name), new: { custom: type !== component } } } };
}

async function update(
  script: Script,
): Promise<{ runs: string[]; targets: string[]; refused: string | undefined }> {
  const { bulkThreshold = 2, previewed = [], done = [] } = script;
  const [runs, targets]: [string[], string[]] = [[], []];
  const interrupt = new AbortController();
  const exported = (): string => {
    const outputs = script.reserves === true && runs.length === 1 ? reservedOutputs("us1") : {};
    const resources = [
      { urn: urnOf(setType, "us1/shop"), type: setType, inputs: { release: "new" }, outputs },
      ...(script.hasOtherApp === true
        ? [{ urn: urnOf(setType, "us1/db"), type: setType, inputs: { release: "db" }, outputs: {} }]
        : []),
    ];
    return JSON.stringify({ deployment: { resources } });
  };
  const note = (args: readonly string[], variables: Readonly<Record<string, string>>): boolean => {
    if (args[0] !== "up") return false;
    runs.push(
      `${"PULUMI_SKIP_CHECKPOINTS" in variables ? "bulk" : "ordinary"} ${variables[watchedVariable] ?? ""}`,
    );
    targets.push(...args.filter((word) => word.startsWith("--target")));
    if (script.isInterrupted === true) interrupt.abort();
    return true;
  };
  const updates = new StackUpdates(
    (variables) => ({
      read: (args) => Promise.resolve(note(args, variables) ? "" : exported()),
      stream: (args, onLine) => {
        const isUp = note(args, variables);
        for (const event of isUp ? done : previewed) onLine(JSON.stringify(event));
        return Promise.resolve({ exitCode: isUp && script.fails === true ? 1 : 0, stderr: "" });
      },
    }),
    { bulkThreshold, signal: interrupt.signal },
  );
  await updates.readSets();
  await updates.preview();
  const refused = await updates.update({
    app: "shop",
    releases: { eu1: "new", us1: "new" },
    touched: ["eu1", "us1"],
  });
  return { runs, targets, refused };
}
