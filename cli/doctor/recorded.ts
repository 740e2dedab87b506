import type { IgnoredField, Inventory } from "../../delivery/index.ts";
import { itemsAt, text } from "../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { waitsForWaves } from "../../stacks/provider/apps/set-properties.ts";
import type { ClusterHostsInputs } from "../../stacks/provider/cluster-rules/cluster-hosts-inputs.ts";
import type { PackedObjects } from "../../stacks/state/manifests.ts";
import { type ExportedResource, parseExport } from "../../stacks/pulumi-internals/stack-export.ts";
import { parseUrn } from "../../stacks/pulumi-internals/urn.ts";
import { setType } from "../fleet/pulumi/stack-state.ts";
import type { Finding } from "./finding.ts";

/** An app or an add-on on one cluster. */
export interface RecordedApp {
  readonly name: string;
  readonly kind: "app" | "add-on";
  /** Undefined with the "objects" engine. */
  readonly inventory: Inventory | undefined;
  /** The objects of the "objects" engine. */
  readonly objects: readonly KubeObject[];
  /** Whether its last update has succeeded and left nothing pending. @default false */
  readonly isSettled?: boolean;
  /** The objects of its set. @default - they are not in the state */
  readonly packed?: PackedObjects | undefined;
  /** The fields that others manage. @default - none */
  readonly ignore?: readonly IgnoredField[];
  /** Whether an update reverts every change that was made with kubectl. @default false */
  readonly revertsEdits?: boolean;
}

/** The apps and add-ons in a stack export, by cluster. */
export function recordedApps(exported: string): ReadonlyMap<string, readonly RecordedApp[]> {
  return byCluster(exported, (resources) =>
    [...Map.groupBy(resources.filter(isOfApp), appNameOf)].map(([name, own]) => ({
      name,
      kind: own.some(isOfAddOn) ? "add-on" : "app",
      inventory: own.find(({ type }) => type === setType)?.inputs?.["inventory"] as Inventory | undefined,
      objects: own
        .map(({ inputs }) => inputs as KubeObject)
        .filter((each) => text(each, "metadata.name") !== ""),
      isSettled: own.flatMap(workOf).length === 0,
      ...settingsOf(own.find(({ type }) => type === setType)?.inputs),
    })),
  );
}

function settingsOf(inputs: unknown): Pick<RecordedApp, "packed" | "ignore" | "revertsEdits"> {
  return {
    packed: text(inputs, "manifests") === "" ? undefined : (inputs as PackedObjects),
    ignore: itemsAt(inputs, "ignore") as readonly IgnoredField[],
    revertsEdits: text(inputs, "addedFields") === "remove" && ["", "correct"].includes(text(inputs, "drift")),
  };
}

/** The work that earlier updates have postponed or not finished, by cluster. */
export function recordedWork(exported: string): ReadonlyMap<string, readonly Finding[]> {
  return byCluster(exported, (resources) => [...resources.flatMap(workOf), ...removalsIn(resources)]);
}

const unfinished = {
  code: "KEELSON_DRIFT",
  kind: "pending",
  fix: "Fix the problems that are listed before this one, then update the stack",
  run: ["up"],
} as const;

/** Pulumi records no failed or skipped deletion. But ClusterHosts is updated first, and then differs from the worker. */
function removalsIn(resources: readonly ExportedResource[]): readonly Finding[] {
  const preflight = resources.find(({ type }) => type === "keelson:index:ClusterHosts");
  if (preflight === undefined) return [];
  const declared = preflight.inputs as unknown as ClusterHostsInputs;
  return resources
    .filter(({ type }) => type === "keelson:index:WorkerNode")
    .flatMap((worker) => {
      const message = pendingDeletion(worker, declared);
      return message === undefined ? [] : [{ ...unfinished, where: text(worker.inputs, "name"), message }];
    });
}

function pendingDeletion(
  { inputs }: ExportedResource,
  { hosts, joining = [], generations }: ClusterHostsInputs,
): string | undefined {
  const name = text(inputs, "name");
  if (joining.includes(name)) return undefined;
  if (!Object.hasOwn(hosts, name))
    return "the program no longer declares this worker, but no update has finished removing it";
  // Older states have no generations.
  const isReplaced =
    text(hosts[name], "nodeName") !== text(inputs, "host.nodeName") ||
    (generations !== undefined && generations[name] !== inputs?.["generation"]);
  return isReplaced
    ? "the program gives this worker another generation or nodeName, but no update has finished replacing it"
    : undefined;
}

function workOf(resource: ExportedResource): readonly Finding[] {
  const { urn, type, inputs, outputs, initErrors = [] } = resource;
  const app = isOfApp(resource)
    ? `${isOfAddOn(resource) ? "add-on" : "app"} ${appNameOf(resource)}`
    : undefined;
  const common = { ...unfinished, run: [waitsForWaves(inputs ?? {}) ? "fleet up" : "up"] } as const;
  const where = app ?? parseUrn(urn).name;
  // A finding is printed with its own code.
  const failure = (text(outputs, "unfinished.reason") || initErrors[0])?.replace(/ \[KEELSON_\w+\]$/u, "");
  if (failure !== undefined) return [{ ...common, where, message: `its last update failed: ${failure}` }];
  const unread = text(outputs, "unread");
  if (unread !== "") return [{ ...common, where, message: `the last update has skipped it: ${unread}` }];
  // Doctor runs their plans, whose result is newer than that of the last refresh.
  if (/:(?:ControlPlane|ClusterServices|WorkerNode)$/u.test(type)) return [];
  return itemsAt(outputs, "pending").map((change) => ({
    ...common,
    where: app ?? text(change, "host"),
    message: `differs from the program; the next update would ${text(change, "what")}`,
  }));
}

function byCluster<Item>(
  exported: string,
  read: (resources: readonly ExportedResource[]) => readonly Item[],
): ReadonlyMap<string, readonly Item[]> {
  const resources = parseExport(exported, "reveal").resources.filter(
    (resource) => resource.delete !== true && clusterOf(resource) !== "",
  );
  return new Map([...Map.groupBy(resources, clusterOf)].map(([cluster, own]) => [cluster, read(own)]));
}

function clusterOf(resource: ExportedResource): string {
  const { urn, type, inputs } = resource;
  if (isOfApp(resource)) return parseUrn(urn).name.split("/")[0] ?? "";
  return type.startsWith("keelson:") ? text(inputs, "cluster.name") : "";
}

/** Both engines give their resources names that start with `<cluster>/<app>`. */
export function isOfApp({ type, urn }: ExportedResource): boolean {
  const isOfEngine = type === setType || urn.includes("keelson:index:Workload$kubernetes:");
  return isOfEngine && parseUrn(urn).name.includes("/");
}

/** Whether a resource of an app belongs to a platform add-on. */
export function isOfAddOn({ urn }: ExportedResource): boolean {
  return /keelson:index:(?:\w+Cluster|Platform)\$keelson:index:Workload\$/.test(urn);
}

function appNameOf({ urn }: ExportedResource): string {
  return parseUrn(urn).name.split("/")[1] ?? "";
}
