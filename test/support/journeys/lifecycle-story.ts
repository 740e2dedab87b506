import assert from "node:assert/strict";
import { messageOf } from "../../../internal/errors.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import type { Start } from "../clusters/killable-run.ts";
import { assertAsPreviewed, recordRun, recordUpdate, type Update } from "../engine/up-as-previewed.ts";
import { HardenedStack, type Hosts } from "../hardening/hardened-stack.ts";
import { succeed } from "../harness/command.ts";
import { skipWithoutLocalMachines } from "../harness/skip.ts";
import {
  assertAppAnswers,
  assertData,
  assertNodes,
  assertNothingPending,
  assertPodsStart,
} from "./checks.ts";

export type { Update };

/** An edit of the program. What it leaves out stays as it is. */
type Edit = Partial<Settings & Hosts>;

/** What a cluster holds at one moment. */
export interface Contents {
  readonly secrets: readonly string[];
  readonly release: string | undefined;
}

export interface Snapshot extends Contents {
  /** Its name, or its path on this computer. */
  readonly name: string;
}

/** A cluster with an app on local machines, which is checked after each step. Create it inside a `describe`. */
export class LifecycleStory {
  #cluster: HardenedStack | undefined;
  #steps = 0;
  #secrets: readonly string[] = [];
  /** Those of the current step. */
  #updates: Update[] = [];

  constructor(fleet: string, { isSchedulable = false } = {}) {
    before(function () {
      skipWithoutLocalMachines(this);
    });
    before(async () => {
      this.#cluster = await HardenedStack.open(fleet);
      this.#cluster.isSchedulable = isSchedulable;
    });
    after(() => this.#cluster?.close());
  }

  get cluster(): HardenedStack {
    return this.#cluster ?? assert.fail("The story has not started");
  }

  /**
   * Declares a test that takes a step, runs all checks, and writes more data. It reports every check that has failed,
   * and none of them keeps the next step from running.
   *
   * @param leavesWork - Whether the step leaves work for the next update by design.
   */
  step(title: string, take: () => Promise<unknown>, { leavesWork = false } = {}): void {
    it(title, async () => {
      const { cluster } = this;
      const name = `step-${String((this.#steps += 1))}`;
      this.#updates = [];

      await take();

      await assertAll({
        "The preview matched": () => {
          this.#updates.forEach(assertPreviewMatched);
        },
        "New pods start": () => assertPodsStart(cluster, name),
        "The nodes are as declared": () => assertNodes(cluster),
        "The app answers": () => assertAppAnswers(cluster),
        "The data is there": () => assertData(cluster, this.#secrets),
        ...(!leavesWork && { "Nothing is pending": () => assertNothingPending(cluster) }),
        "The cluster stores more data": () => this.#write(name),
      });
    });
  }

  /** Creates the cluster on the hosts cp1 and w1. */
  async create(options: Partial<Settings>): Promise<void> {
    await this.update({ planes: ["cp1"], workers: ["w1"], ...options });
    await this.cluster.createSecret();
  }

  /** Edits the program, and boots its new hosts. */
  async edit(edit: Edit): Promise<void> {
    const { cluster } = this;
    const { planes, workers, ...options } = { ...cluster.hosts, ...cluster.options, ...edit };
    cluster.options = options;
    await cluster.declare({ planes, workers });
  }

  /** Runs a plain `pulumi up`. */
  async update(edit: Edit = {}): Promise<Update> {
    await this.edit(edit);
    const update = await recordUpdate(this.cluster.stack, this.cluster.settings());
    this.#updates.push(update);
    return update;
  }

  contents(): Contents {
    return { secrets: this.#secrets, release: this.cluster.settings().release };
  }

  async snapshot(): Promise<Snapshot> {
    return { ...this.contents(), name: await this.cluster.snapshot() };
  }

  /** Deletes a Secret that the snapshot has, and previews and runs `keelson restore`. */
  async restore({ name, secrets, release }: Snapshot, edit: Edit = {}): Promise<Update> {
    const { cluster } = this;
    await cluster.kubectl("delete secret db");
    await this.edit(edit);
    const restore =
      (flag: string): Start =>
      (env) =>
        cluster.stack.keelson(["restore", "ha", name, flag], cluster.settings(), undefined, env);
    const update = await this.#run(restore("--preview"), restore("--yes"));
    this.#secrets = secrets;
    assert.match(update.made.output, /back at the releases in the snapshot[^]*pulumi up --refresh/);
    // A restore brings back the snapshot's release, and the next update applies the program's.
    if (release !== cluster.settings().release) await this.update();
    return update;
  }

  async #run(preview: Start, apply: Start): Promise<Update> {
    const update = { previewed: await recordRun("preview", preview), made: await recordRun("work", apply) };
    succeed(update.made);
    this.#updates.push(update);
    return update;
  }

  async #write(name: string): Promise<void> {
    await this.cluster.kubectl(`create secret generic ${name} --from-literal=step=${name}`);
    await this.cluster.kubectl(`label secret ${name} story=yes`);
    this.#secrets = [...this.#secrets, name];
  }
}

function assertPreviewMatched({ previewed, made }: Update): void {
  succeed(previewed);
  assertAsPreviewed(previewed, made);
}

async function assertAll(checks: Readonly<Record<string, () => Promise<void> | void>>): Promise<void> {
  const failures: string[] = [];
  for (const [title, check] of Object.entries(checks)) {
    try {
      await check();
    } catch (error) {
      failures.push(`The check "${title}" failed: ${messageOf(error)}`);
    }
  }
  assert.ok(failures.length === 0, failures.join("\n\n"));
}
