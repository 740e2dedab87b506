// Pulumi writes the whole state before and after each change, so n changes cost O(n²). A bulk update writes it only once.
// It uses `--target` to touch only resources that survive a killed run: AppliedSets, whose inventory is in their cluster,
// and components. Ordinary updates change everything else.
import { deleteHooksType } from "../../../stacks/guard/stored-apps.ts";
import { type BulkMode, bulkVariable } from "../../../stacks/provider/apps/pending-changes.ts";
import { parseUrn } from "../../../stacks/pulumi-internals/urn.ts";
import type { EngineStep } from "./engine-steps.ts";
import { setType } from "./stack-state.ts";

/** At about this many changes, the checkpoints of a file backend take as long as another run of the program. */
export const defaultBulkThreshold = 128;
/** AppliedSets mostly wait for their clusters, but Pulumi's default parallelism depends on the number of CPUs. */
const bulkParallelism = "32";

/** The environment variables of a bulk update. */
export function inBulk(mode: BulkMode): Readonly<Record<string, string>> {
  return {
    [bulkVariable]: mode,
    PULUMI_SKIP_CHECKPOINTS: "true",
    PULUMI_PARALLEL: process.env["PULUMI_PARALLEL"] || bulkParallelism,
  };
}

/**
 * A new AppliedSet is applied one run later, which is too late if it replaces another or if the app may depend on it.
 */
export function suitsBulk({ kind, op, urn }: EngineStep, app: string): boolean {
  if (kind !== "set") return kind === "component";
  return op === "update" || (urn.endsWith(`/${app}`) && (op === "create" || op === "delete"));
}

/** Targets the AppliedSets whose names match, their delete hooks, and all components of the types that change. */
export function targetsFor(pending: readonly EngineStep[] | undefined, sets: string): readonly string[] {
  const components = (pending ?? []).filter(({ kind }) => kind === "component");
  const types = new Set(
    components.map(({ urn }) => parseUrn(urn)).map(({ scope, type }) => `${scope}${type}`),
  );
  return [
    `--target=**$${setType}::${sets}`,
    `--target=**$${deleteHooksType}::${sets}/**`,
    ...[...types].map((type) => `--target=${type}::**`),
  ];
}
