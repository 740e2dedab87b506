import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { randomUUID } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { type CommandResult, succeed } from "../harness/command.ts";
import type { Start } from "../clusters/killable-run.ts";
import type { MetalStack } from "../clusters/metal-stack.ts";
import { comparable, type HostStep, intentsOf, isChange, isSummary, readHostSteps } from "./host-steps.ts";

/**
 * Runs a plain `pulumi up`, and asserts more than every update does: it made exactly the previewed changes. Waits are not
 * compared: they change nothing, and a preview cannot predict whether one will be needed.
 * Returns the changes as sorted `host: what` lines.
 */
export async function upAsPreviewed(stack: MetalStack, settings: Settings): Promise<readonly string[]> {
  const { previewed, made } = await recordUpdate(stack, settings);
  assertAsPreviewed(previewed, made);
  return made.intents.filter(isChange);
}

/** An update and its preview. */
export interface Update {
  readonly previewed: RecordedRun;
  readonly made: RecordedRun;
}

/** Runs a plain `pulumi up`, which must succeed, and records the intents of its preview and its update. */
export async function recordUpdate(stack: MetalStack, settings: Settings): Promise<Update> {
  const { result, steps } = await record((env) => stack.pulumi(["up", "--yes"], settings, env));
  succeed(result);
  return {
    previewed: { ...result, output: result.preview, intents: intentsOf(steps, "preview") },
    made: { ...result, intents: intentsOf(steps, "work") },
  };
}

/**
 * Asserts that an update made the previewed changes. It may make others only if the preview summarizes steps that it
 * cannot plan yet: the later passes of a rotation or of encryption, and what follows a restore.
 */
export function assertAsPreviewed(previewed: RecordedRun, made: RecordedRun): void {
  const changesOf = ({ intents }: RecordedRun): readonly string[] =>
    comparable(intents, { hasNewKeys: previewed.intents.some(createsKeys) });
  const planned = changesOf(previewed).filter((intent) => !isSummary(intent));
  const done = changesOf(made);
  const differences = [
    ...without(planned, done).map((intent) => `only previewed: ${intent}`),
    ...(previewed.intents.some(isSummary) ? [] : without(done, planned)).map(
      (intent) => `not previewed: ${intent}`,
    ),
    ...previewed.intents
      .filter((intent) => !previewed.output.includes(intent.slice(intent.indexOf(": ") + 2)))
      .map((intent) => `missing from the preview's output: ${intent}`),
  ];
  assert.ok(differences.length === 0, [...differences, "The update's changes:", ...done].join("\n"));
}

/** Each of `others` removes only one line, so a change that is made twice remains. */
function without(intents: readonly string[], others: readonly string[]): readonly string[] {
  const left = [...intents];
  for (const other of others) if (left.includes(other)) left.splice(left.indexOf(other), 1);
  return left;
}

/** The preview of a new cluster or of a rotation uses throwaway keys. */
function createsKeys(intent: string): boolean {
  return /: (create new CAs|initialize the control plane .* with kubeadm$)/.test(intent);
}

/** The changes that a preview lists. */
export async function previewOf(stack: MetalStack, settings: Settings): Promise<readonly string[]> {
  const previewed = await recordRun("preview", (env) => stack.pulumi(["preview"], settings, env));
  succeed(previewed);
  return previewed.intents;
}

/** The pending changes that the last refresh recorded in the stack's state. */
export async function pendingIn(stack: MetalStack, settings: Settings): Promise<readonly string[]> {
  const { stdout } = succeed(await stack.pulumi(["stack", "export"], settings));
  const { deployment } = JSON.parse(stdout) as {
    readonly deployment: {
      readonly resources: readonly {
        readonly outputs?: { readonly pending?: readonly { readonly host: string; readonly what: string }[] };
      }[];
    };
  };
  const all = deployment.resources.flatMap(({ outputs }) => outputs?.pending ?? []);
  return all.map(({ host, what }) => `${host}: ${what}`);
}

export interface RecordedRun extends CommandResult {
  /** What the provider announced, as sorted `host: what` lines. */
  readonly intents: readonly string[];
}

/** Runs a preview or an update, and records its intents. Does not throw on failure. */
export async function recordRun(mode: "preview" | "work", run: Start): Promise<RecordedRun> {
  const { result, steps } = await record(run);
  return { ...result, intents: intentsOf(steps, mode) };
}

async function record<Result>(
  run: (env: Readonly<Record<string, string>>) => Promise<Result>,
): Promise<{ readonly result: Result; readonly steps: readonly HostStep[] }> {
  const file = join(tmpdir(), `keelson-intents-${randomUUID()}`);
  try {
    return { result: await run({ KEELSON_TEST_INTENTS: file }), steps: await readHostSteps(file) };
  } finally {
    await rm(file, { force: true });
  }
}
