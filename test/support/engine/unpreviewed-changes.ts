import { isDeepStrictEqual } from "node:util";
import { unfinishedKey, unreadKey } from "../../../stacks/provider/core/state.ts";
import { comparable, type HostStep, intentsOf, isSummary } from "./host-steps.ts";

/** A resource before or after a step, with its secrets blinded. */
interface State {
  readonly custom?: boolean;
  readonly inputs?: object | null;
  readonly outputs?: Readonly<Record<string, unknown>> | null;
}

/** The part of an engine event that describes a step. */
interface Step {
  readonly op: string;
  readonly urn: string;
  readonly type: string;
  /** The provider's URN and ID. */
  readonly provider?: string;
  /** The inputs that differ. */
  readonly diffs?: readonly string[] | null;
  readonly old?: State | null;
  readonly new?: State | null;
}

interface Steps {
  readonly previewed: readonly Step[];
  readonly made: readonly Step[];
  /** The previewed steps again, with the outputs that their providers expect. */
  readonly expected: readonly Step[];
}

/** How the engine writes a value that a preview does not know. */
const unknownValue = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

/** How it marks a secret, of which it does not tell whether the value is known. */
const secretMark = "4dabf18193072939515e22adb298388d";

/** These change nothing, or are parts of a `replace`, which has its own step. */
const uncompared = new Set([
  "same",
  "refresh",
  "read",
  "read-replacement",
  "discard",
  "discard-replaced",
  "remove-pending-replace",
  "create-replacement",
  "delete-replaced",
]);

/**
 * What an update has changed although its preview did not show it. A preview may show more than the update does.
 *
 * @param events - The engine's event log of both
 */
export function unpreviewedChanges(events: string, hostSteps: readonly HostStep[]): readonly string[] {
  const steps = readSteps(events);
  if (hasStateMoved(steps)) return [];
  return [...unpreviewedOperations(steps), ...unpreviewedHostSteps(steps, hostSteps)];
}

function readSteps(log: string): Steps {
  type Event = Partial<Record<string, { readonly metadata: Step; readonly planning?: boolean }>>;
  const events = log
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line) as Event);
  const stepsOf = (kind: string, isPreview: boolean): readonly Step[] =>
    events
      .flatMap((event) => event[kind] ?? [])
      .filter(({ planning = false }) => planning === isPreview)
      .map(({ metadata }) => metadata)
      // A component exists only in the state.
      .filter((step) => step.op !== "refresh" && (step.new ?? step.old)?.custom === true);
  return {
    previewed: stepsOf("resourcePreEvent", true),
    made: stepsOf("resourcePreEvent", false),
    expected: stepsOf("resOutputsEvent", true),
  };
}

/** Whether the update has read something new about a resource that needed no change during the preview, such as a failed pod. */
function hasStateMoved({ previewed, made }: Steps): boolean {
  return made.filter(isChange).some(({ urn, old }) => {
    const before = previewed.find((step) => step.urn === urn && step.op === "same");
    return before !== undefined && old != null && !isDeepStrictEqual(before.old?.outputs, old.outputs);
  });
}

function unpreviewedOperations({ previewed, made }: Steps): readonly string[] {
  return made.filter(isChange).flatMap((step) => {
    const shown = previewed.filter(({ urn }) => urn === step.urn).map(({ op }) => op);
    const isShown = shown.includes(step.op) || (step.op === "update" && shown.includes("replace"));
    const excuses = [followsFromUnknowns, recordsNewAccess, recordsNewKeys];
    if (isShown || excuses.some((applies) => applies(step, previewed))) return [];
    return [`${step.op} ${step.urn} (previewed: ${shown.join(", ") || "nothing"})`];
  });
}

/** A preview goes on with the stored kubeconfig, in order to check the apps. So it cannot show who records a new one. */
function recordsNewAccess({ op, diffs }: Step, previewed: readonly Step[]): boolean {
  const issuesOne = previewed.some((step) => step.type === "keelson:index:ControlPlane" && isChange(step));
  return issuesOne && op === "update" && isDeepStrictEqual(diffs, ["access"]);
}

/** A preview logs in with the SSH keys that work. So it cannot show that the preflight check records the rotated ones. */
function recordsNewKeys({ op, type, diffs }: Step, previewed: readonly Step[]): boolean {
  const mayRotate = previewed.some((step) => step.type === "keelson:index:FirstBoot" && step.op === "update");
  const isCheck = type === "keelson:index:ClusterHosts" && op === "update";
  return mayRotate && isCheck && isDeepStrictEqual(diffs, ["hosts"]);
}

/** Whether a step depends on outputs that the preview could not know. No deletion is excused by that. */
function followsFromUnknowns({ op, urn, provider = "" }: Step, previewed: readonly Step[]): boolean {
  const sources = previewed.filter(
    (step) => !["same", "read", "delete"].includes(step.op) && step.urn !== urn,
  );
  if (op === "delete") return false;
  // A provider whose settings are unknown is not asked for a diff.
  if (sources.some((step) => provider.startsWith(`${step.urn}::`))) return true;
  const declared = previewed.find((step) => step.urn === urn && step.op !== "delete");
  // A preview does not run the code that waits for an unknown output.
  if (declared === undefined) return sources.length > 0;
  const mayBeUnknown =
    hasUnknownInputs(declared) || (sources.length > 0 && inputsOf(declared).includes(secretMark));
  return op === "replace" && declared.op === "update" && mayBeUnknown;
}

/**
 * Compares the steps of the hosts' plans, if the preview had all the facts. It lacks some if a host or a cluster does
 * not exist yet, does not answer or needs a repair, because the later steps depend on what the earlier ones find.
 */
function unpreviewedHostSteps(
  { previewed, made, expected }: Steps,
  steps: readonly HostStep[],
): readonly string[] {
  const listed = intentsOf(steps, "preview");
  const lacksFacts =
    listed.some(isSummary) ||
    previewed.some((step) => hasUnknownInputs(step) || changesWhatHostsNeed(step)) ||
    [...previewed, ...made].some(({ old }) => needsRepair(old)) ||
    expected.some((step) => step.new?.outputs?.[unreadKey] !== undefined);
  if (lacksFacts) return [];
  const planned = steps.filter(({ phase }) => phase !== undefined);
  const shown = new Set(comparable(listed, { hasNewKeys: true }));
  return comparable(intentsOf(planned, "work"), { hasNewKeys: true }).filter((intent) => !shown.has(intent));
}

function isChange({ op, type }: Step): boolean {
  return !uncompared.has(op) && !type.startsWith("pulumi:providers:");
}

function hasUnknownInputs(step: Step): boolean {
  return inputsOf(step).includes(unknownValue);
}

function inputsOf(step: Step): string {
  return JSON.stringify(step.new?.inputs ?? {});
}

/** The preview has neither the final keys nor the changed machine. An unknown secret does not show in the events. */
function changesWhatHostsNeed(step: Step): boolean {
  const isKeyOrMachine = /^keelson:index:(ClusterIdentity|LocalMachine)$/.test(step.type);
  const isOtherProviders = !/^(keelson|kubernetes):/.test(step.type);
  return isChange(step) && (isKeyOrMachine || isOtherProviders);
}

function needsRepair(state: State | null | undefined): boolean {
  const { pending = [], [unfinishedKey]: unfinished, [unreadKey]: unread } = state?.outputs ?? {};
  return !isDeepStrictEqual(pending, []) || unfinished !== undefined || unread !== undefined;
}
