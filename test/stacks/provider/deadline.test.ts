import assert from "node:assert/strict";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { Deadline } from "../../../stacks/provider/core/deadline.ts";
import { untilAborted } from "./support/fake-backend.ts";
import { failureOf, Harness } from "./support/harness.ts";
import { worker } from "./support/inputs.ts";

describe("the deadline of a call", () => {
  let deadline: Deadline;
  // The deadline's own timer does not keep the process alive.
  let alive: NodeJS.Timeout;

  beforeEach(() => (alive = setInterval(() => undefined, 1000)));
  afterEach(() => {
    clearInterval(alive);
    deadline.close();
  });

  it("names the step that used the time", async () => {
    deadline = new Deadline(0.2, { at: 0 });
    deadline.begin({ host: "cp1", what: "install packages" });

    await once(deadline.signal, "abort");

    assert.match(
      deadline.describe(),
      /^the operation timed out after 0.2 s\. The slowest steps were: cp1: install packages /,
    );
  });

  it("stands still while artifacts are prepared, and runs out afterwards", async () => {
    deadline = new Deadline(0.2, { at: 0 });

    await deadline.exempt(() => pause(1200));

    assert.equal(deadline.signal.aborted, false);
    await once(deadline.signal, "abort");
    assert.match(deadline.describe(), /Preparing artifacts took another \d+ s, which did not count/);
  });

  it("runs out during a preparation that makes no progress", async () => {
    deadline = new Deadline(0.2, { at: 0 }, 50);

    await deadline.exempt(() => once(deadline.signal, "abort"));

    assert.match(deadline.describe(), /steps were: preparing artifacts without progress/);
  });
});

describe("the deadline of a resource", () => {
  let harness: Harness;

  beforeEach(async () => {
    harness = await Harness.start();
  });

  afterEach(() => {
    harness.stop();
  });

  it("aborts work at its timeout, and says so", async () => {
    harness.world.bootstrap.applyWorker = ({ signal, onIntent }) => {
      onIntent({ host: "w1", what: "join" }, "join");
      return untilAborted(signal);
    };
    const failure = await failureOf(harness.create("WorkerNode", worker(), { timeout: 0.01 }));
    assert.match(
      failure.message,
      /the operation timed out after 0.01 s\. The slowest steps were: .*\[KEELSON_TIMEOUT\]/,
    );
  });
});
