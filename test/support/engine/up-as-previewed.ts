import assert from "node:assert/strict";
import { readFile, rm } from "node:fs/promises";
import { randomUUID } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { type CommandResult, succeed } from "../harness/command.ts";
import type { Start } from "../clusters/killable-run.ts";
import type { MetalStack } from "../clusters/metal-stack.ts";

/**
 * Runs `pulumi preview`, then `pulumi up`, and asserts that the update made exactly the previewed changes. Waits are not
 * compared: they change nothing, and a preview cannot predict whether one will be needed.
 * Returns the changes as sorted `host: what` lines.
 */
export async function upAsPreviewed(stack: MetalStack, settings: Settings): Promise<readonly string[]> {
  const previewed = await recordRun("preview", (env) => stack.pulumi(["preview"], settings, env));
  succeed(previewed);
  const made = await recordRun("work", (env) =>
    stack.pulumi(["up", "--yes", "--skip-preview"], settings, env),
  );
  succeed(made);
  assertAsPreviewed(previewed, made);
  return made.intents.filter(isChange);
}

/**
 * Asserts that an update made the previewed changes. It may make others only if the preview summarizes steps that it
 * cannot plan yet: the later passes of a rotation or of encryption, and what follows a restore.
 */
export function assertAsPreviewed(previewed: RecordedRun, made: RecordedRun): void {
  const changesOf = ({ intents }: RecordedRun): readonly string[] =>
    comparable(previewed.intents.some(createsKeys) ? intents.map(withoutKeyNames) : intents);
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

/** An EncryptionConfiguration's file is named after its keys. */
function withoutKeyNames(intent: string): string {
  return intent.replaceAll(/(?<=\/encryption-[\w-]*)[0-9a-f]{8}/g, "KEY");
}

function isSummary(intent: string): boolean {
  return /^[^:]+: (then |reconcile after the cluster has been restored)/.test(intent);
}

/**
 * A drain names the pods that its Node has at that moment, and an earlier drain of the same run may add some. The size of
 * a file is shown only where it is already known.
 */
function comparable(intents: readonly string[]): readonly string[] {
  return intents
    .filter(isChange)
    .map((intent) => intent.replace(/(: drain the Node): .*/, "$1").replace(/ \(\d+ MiB\)$/, ""));
}

/** Whether an intent changes a host or the cluster's own objects. An app's preview is a diff, and has no intents. */
function isChange(intent: string): boolean {
  return !/: (wait until|update the objects of app) /.test(intent);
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
  const file = join(tmpdir(), `keelson-intents-${randomUUID()}`);
  try {
    const result = await run({ KEELSON_TEST_INTENTS: file });
    const lines = (await readFile(file, "utf8").catch(() => "")).split("\n").filter(Boolean);
    const all = lines.map((line) => JSON.parse(line) as { mode: string; host: string; what: string });
    const intents = all.filter((each) => each.mode === mode).map(({ host, what }) => `${host}: ${what}`);
    return { ...result, intents: intents.sort() };
  } finally {
    await rm(file, { force: true });
  }
}
