import assert from "node:assert/strict";
import { appendFile, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { compareWithPreview } from "./compare-with-preview.ts";
import type { HostStep } from "./host-steps.ts";
import { skipPreview } from "./skip-preview.ts";

const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";
const secretMark = "4dabf18193072939515e22adb298388d";
const [previewText, updateText] = ["Previewing update (dev):\nplanned\n", "Updating (dev):\ndone\n"];
const up = ["up", "--yes"];

interface Step {
  readonly op: string;
  readonly name?: string;
  readonly type?: string;
  readonly custom?: boolean;
  readonly provider?: string;
  readonly inputs?: object;
  /** The outputs before the step. */
  readonly found?: object;
}

interface Run {
  readonly previewed?: readonly Step[];
  readonly made?: readonly Step[];
  readonly hostSteps?: readonly HostStep[];
  readonly exitCode?: number;
}

/** The engine's `StepEventMetadata`. */
function eventsOf(steps: readonly Step[], planning: boolean): string {
  const events = steps.map(({ op, name = "a", type = "keelson:index:WorkerNode", provider, ...state }) => {
    const { custom = true, inputs = {}, found = {} } = state;
    const old = op === "create" ? null : { custom, inputs: {}, outputs: found };
    const metadata = { op, urn: name, type, provider, old, new: op === "delete" ? null : { custom, inputs } };
    return { resourcePreEvent: { metadata, ...(planning && { planning }) } };
  });
  return [{ preludeEvent: {} }, ...events].map((event) => `${JSON.stringify(event)}\n`).join("");
}

/** As the engine does, this opens and truncates the event log once for the preview, and once for the update. */
function run({ previewed = [], made = [], hostSteps = [], exitCode = 0 }: Run, args: readonly string[] = up) {
  return compareWithPreview(args, {}, async (words, { env = {} }) => {
    await writeFile(words.at(-1)!, eventsOf(previewed, true));
    await writeFile(words.at(-1)!, eventsOf(made, false));
    for (const step of hostSteps) await appendFile(env["KEELSON_TEST_INTENTS"]!, `${JSON.stringify(step)}\n`);
    return { exitCode, output: `building\n${previewText}${updateText}`, stdout: previewText + updateText };
  });
}

const both = (previewed: string, made: string): Run => ({
  previewed: [{ op: previewed }],
  made: [{ op: made }],
});
const listed = (what: string): HostStep => ({ mode: "preview", host: "w1", what });
const taken = (what: string): HostStep => ({ mode: "work", host: "w1", what, phase: "kubelet" });
const restart = {
  ...both("update", "update"),
  hostSteps: [listed("write the configuration"), taken("restart")],
};
const besides = (step: Step, { previewed = [], ...rest }: Run): Run => ({
  ...rest,
  previewed: [step, ...previewed],
});

describe("An update that is compared with its preview", () => {
  const refused: Readonly<Record<string, readonly [Run, RegExp]>> = {
    "updates an unchanged resource": [both("same", "update"), /^update a \(previewed: same\)$/m],
    "updates it while another one is created": [
      besides({ op: "create", name: "b" }, both("same", "update")),
      /^update a/m,
    ],
    "deletes a resource that was to be updated": [
      both("update", "delete"),
      /^delete a \(previewed: update\)$/m,
    ],
    "replaces a resource whose inputs were known": [both("update", "replace"), /^replace a/m],
    "creates a resource although every output was known": [
      { made: [{ op: "create" }] },
      /^create a \(previewed: nothing\)$/m,
    ],
    "takes a step on a host that was not listed": [restart, /^w1: restart$/m],
  };
  for (const [what, [update, message]] of Object.entries(refused))
    it(`fails if it ${what}`, () => assert.rejects(run(update), { message }));

  const provider = { op: "update", name: "p", type: "pulumi:providers:kubernetes" };
  const accepted: Readonly<Record<string, Run>> = {
    "does what was previewed": both("delete", "delete"),
    "does less": both("replace", "update"),
    "has failed": { ...both("same", "update"), exitCode: 1 },
    "only reads": both("same", "refresh"),
    "changes a component": { made: [{ op: "create", custom: false }] },
    "creates a resource that waited for an unknown output": besides(
      { op: "create", name: "b" },
      { made: [{ op: "create" }] },
    ),
    "replaces a resource whose inputs were unknown": {
      previewed: [{ op: "update", inputs: { address: unknown } }],
      made: [{ op: "replace" }],
    },
    "replaces a resource whose secret may have been unknown": {
      previewed: [
        { op: "create", name: "b" },
        { op: "update", inputs: { key: { [secretMark]: "" } } },
      ],
      made: [{ op: "replace" }],
    },
    "updates a resource whose provider has changed": {
      previewed: [provider, { op: "same" }],
      made: [{ op: "update", provider: "p::id" }],
    },
    "finds drift that appeared after the preview": {
      previewed: [{ op: "same" }],
      made: [{ op: "update", found: { pending: ["start"] } }],
    },
    "takes a listed step, whose size it now knows": {
      ...restart,
      hostSteps: [listed("upload"), taken("upload (3 MiB)")],
    },
    "waits for a host": { ...restart, hostSteps: [taken("wait until the Node is Ready")] },
    "takes steps that the preview summarized": {
      ...restart,
      hostSteps: [listed("then restart everything"), taken("restart")],
    },
    "takes steps on a machine that did not exist": besides(
      { op: "create", name: "b", type: "keelson:index:LocalMachine" },
      restart,
    ),
    "takes steps that follow from a repair": besides(
      { op: "update", name: "b", found: { pending: ["start"] } },
      restart,
    ),
    "takes steps after an outage": besides(
      { op: "update", name: "b", found: { unread: "no answer" } },
      restart,
    ),
  };
  for (const [what, update] of Object.entries(accepted))
    it(`passes if it ${what}`, () => assert.doesNotReject(run(update)));

  it("fails if the engine logged no events", async () => {
    const silent = compareWithPreview(up, {}, () => Promise.resolve({ exitCode: 0, output: "" }));

    await assert.rejects(silent, /logged no events/);
  });

  it("returns the preview's output apart from the rest", async () => {
    assert.deepEqual(await run({}), {
      exitCode: 0,
      preview: previewText,
      output: `building\n${updateText}`,
      stdout: updateText,
    });
  });

  it("returns all output of a preview that ends the command", async () => {
    const { output } = await compareWithPreview(up, {}, () =>
      Promise.resolve({ exitCode: 1, output: previewText }),
    );

    assert.equal(output, previewText);
  });

  it("writes the events of both to the caller's event log", async () => {
    const folder = await mkdtemp(join(tmpdir(), "keelson-events-"));
    try {
      await run({}, [...up, "--event-log", join(folder, "log")]);

      assert.equal(await readFile(join(folder, "log"), "utf8"), eventsOf([], true) + eventsOf([], false));
    } finally {
      await rm(folder, { recursive: true });
    }
  });

  it("is not disturbed during its preview", async () => {
    const when = { isDue: (output: string) => output.includes("join"), act: () => undefined };
    const outputs = [
      `${previewText}join`,
      `${previewText}join\n${updateText}`,
      `${previewText}${updateText}join`,
    ];

    const { due } = await compareWithPreview(up, { when }, (_, options) =>
      Promise.resolve({ exitCode: 1, output: "", due: outputs.map((output) => options.when?.isDue(output)) }),
    );

    assert.deepEqual(due, [false, false, true]);
  });

  it("is started as it is if it has no preview", async () => {
    for (const args of [["preview"], [...up, skipPreview({ because: "the test is about that flag" })]]) {
      const { words } = await compareWithPreview(args, {}, (given) =>
        Promise.resolve({ exitCode: 0, output: "", words: given }),
      );

      assert.deepEqual(words, args);
    }
  });
});
