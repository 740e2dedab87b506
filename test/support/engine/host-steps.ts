import { readFile } from "node:fs/promises";

/** A step that the tests' provider has recorded. See `recordIntent`. */
export interface HostStep {
  readonly mode: "preview" | "work" | "read";
  readonly host: string;
  readonly what: string;
  /** Set if an update took the step as part of a plan. */
  readonly phase?: string;
}

/** The steps in a file of KEELSON_TEST_INTENTS. The provider creates it with the first step. */
export async function readHostSteps(file: string): Promise<readonly HostStep[]> {
  const text = await readFile(file, "utf8").catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "";
    throw error;
  });
  // A provider that was killed may have left half a line.
  return text
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line) as HostStep);
}

/** The steps of one mode, as sorted `host: what` lines. */
export function intentsOf(steps: readonly HostStep[], mode: HostStep["mode"]): readonly string[] {
  return steps
    .filter((each) => each.mode === mode)
    .map(({ host, what }) => `${host}: ${what}`)
    .sort();
}

/** Whether a preview's line stands for steps that it cannot plan yet. */
export function isSummary(intent: string): boolean {
  return /^[^:]+: (then |reconcile after the cluster has been restored)/.test(intent);
}

/** Whether an intent changes a host or the cluster's own objects. An app's preview is a diff, and has no intents. */
export function isChange(intent: string): boolean {
  return !/: (wait until|update the objects of app) /.test(intent);
}

/**
 * The changes among these intents, without the details that a preview cannot know:
 *
 * - A drain names the pods that its Node has at that moment, and an earlier drain of the same run may add some.
 * - The size of a file is shown only where it is already known.
 * - An EncryptionConfiguration's file is named after its keys, and the preview of new keys uses throwaway ones.
 */
export function comparable(
  intents: readonly string[],
  { hasNewKeys }: { readonly hasNewKeys: boolean },
): readonly string[] {
  return intents
    .filter(isChange)
    .map((intent) => intent.replace(/(: drain the Node): .*/, "$1").replace(/ \(\d+ MiB\)$/, ""))
    .map((intent) =>
      hasNewKeys ? intent.replaceAll(/(?<=\/encryption-[\w-]*)[0-9a-f]{8}/g, "KEY") : intent,
    );
}
