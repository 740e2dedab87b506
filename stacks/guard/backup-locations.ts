// `restore: "whenEmpty"` cannot tell a mistyped location from a new one. So a Workload's outputs record where each such
// volume was first backed up, and a volume whose location differs does not start empty. Other pods are left as they are.
import * as pulumi from "@pulumi/pulumi";
import { podPartsOf, requireBackupScript, restoreScript } from "../../constructs/restore-guard.ts";
import { restoreContainersIn, variableOf } from "../../delivery/restore-containers.ts";
import { at, listAt, numberAt, type Part, textAt } from "../../internal/kube/model/manifest-fields.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { stateBeforeRun } from "../sdk/stack-facts.ts";
import type { AppDeclaration } from "./program-run.ts";
import { engineLog } from "../pulumi-internals/engine-log.ts";

/** An entry of a Workload's output `backupLocations`. */
export interface BackupLocation {
  readonly cluster: string;
  /** `<namespace>/<name>`, without the ordinal of a StatefulSet's pod. */
  readonly claim: string;
  /** Where workloads mount it, which identifies a Volume that was renamed. */
  readonly mounts: readonly string[];
  readonly location: string;
  /** For a StatefulSet's own volume: how many pods used this location. */
  readonly pods?: number;
}

type App = Pick<AppDeclaration, "objects" | "late" | "cluster" | "parent" | "workload" | "formerNames">;

interface Guarded {
  readonly objects: readonly KubeObject[];
  readonly locations: readonly BackupLocation[];
}

/** Returns an app's objects with that protection, and the locations to record if it has such volumes. */
export function guardRestores(app: App): {
  readonly filled: pulumi.Output<readonly KubeObject[]>;
  readonly locations?: pulumi.Output<readonly BackupLocation[]>;
} {
  const { objects, late } = app;
  const filled = late.outputOfAll(objects);
  if (objects.flatMap(restoresIn).length === 0) return { filled };
  const guarded = filled.apply((known) => compareLocations(structuredClone(known), app));
  return {
    filled: guarded.apply((each) => each.objects),
    // A pod's variable has a secret only by reference.
    locations: pulumi.unsecret(guarded.apply((each) => each.locations)),
  };
}

async function compareLocations(
  objects: readonly KubeObject[],
  { cluster: { name: cluster }, parent, workload, formerNames = [] }: App,
): Promise<Guarded> {
  const workloads = (await stateBeforeRun()).filter(({ type }) => type === "keelson:index:Workload");
  const recordsOf = (stored: typeof workloads): readonly BackupLocation[] =>
    stored
      .flatMap(({ outputs }) => (outputs["backupLocations"] ?? []) as readonly BackupLocation[])
      .filter((each) => each.cluster === cluster);
  const recorded = recordsOf(workloads);
  const own = recordsOf(workloads.filter(({ name }) => [workload, ...formerNames].includes(name)));
  const locations: BackupLocation[] = [];
  for (const [claim, restores] of Map.groupBy(objects.flatMap(restoresIn), (each) => each.claim)) {
    const [first] = restores as [Restore];
    const { source } = first;
    const mounts = restores.map(({ mount }) => mount);
    const former =
      recorded.find((each) => each.claim === claim) ??
      recorded.find((each) => each.mounts.some((mount) => mounts.includes(mount))) ??
      predecessorOf(first, own, objects);
    if (former === undefined) {
      const message = `If volume "${claim}" on cluster "${cluster}" is new, it starts empty unless ${source.location} has a backup`;
      await engineLog.info(message, parent);
    }
    const hasMoved = former !== undefined && former.location !== source.location;
    if (hasMoved) for (const { container } of restores) requireBackup(container, former);
    locations.push({ ...(hasMoved ? former : source), cluster, claim, mounts });
  }
  return { objects, locations };
}

/** A renamed StatefulSet shares no name with its record. But the app has just lost one that had a volume of the same name. */
function predecessorOf(
  { volume, source }: Restore,
  recorded: readonly BackupLocation[],
  objects: readonly KubeObject[],
): BackupLocation | undefined {
  if (source.pods === undefined) return undefined;
  const isGone = (mount: string): boolean =>
    mount.endsWith(` ${volume}`) && !objects.some((object) => mount === `${keyOf(object)} ${volume}`);
  const gone = recorded.filter(({ pods, mounts }) => pods !== undefined && mounts.some(isGone));
  return gone.find(({ location }) => location === source.location) ?? gone[0];
}

function requireBackup(container: Part, { location, pods }: BackupLocation): void {
  Object.assign(container, {
    command: ["sh", "-c", requireBackupScript() + restoreScript(), "sh"],
    env: [
      ...listAt(container, "env"),
      { name: "FORMER_LOCATION", value: location },
      ...(pods === undefined ? [] : [{ name: "FORMER_PODS", value: String(pods) }]),
    ],
  });
}

/** An init container that fills an empty volume. */
interface Restore {
  readonly container: Part;
  readonly volume: string;
  readonly claim: string;
  readonly mount: string;
  readonly source: Pick<BackupLocation, "location" | "pods">;
}

function restoresIn(object: KubeObject): readonly Restore[] {
  return podPartsOf(object).flatMap(({ spec }) =>
    restoreContainersIn(spec)
      .filter((each) => variableOf(each, "WHEN_EMPTY") === "true")
      .map((container) => restoreOf(object, spec, container)),
  );
}

function restoreOf(object: KubeObject, pod: Part, container: Part): Restore {
  const { name, namespace = "" } = object.metadata;
  const volume = variableOf(container, "VOLUME");
  const mounted = listAt(pod, "volumes").find((each) => at(each, "name") === volume);
  const location = ["ENDPOINT", "BUCKET_URL", "FOLDER"]
    .map((part) => variableOf(container, part).replaceAll(/^s3:\/\/|\/$/gu, ""))
    .join("/");
  return {
    container,
    volume,
    claim: `${namespace}/${mounted ? textAt(mounted, "persistentVolumeClaim", "claimName") : `${volume}-${name}`}`,
    mount: `${keyOf(object)} ${volume}`,
    source: { location, ...(!mounted && { pods: numberAt(object, "spec", "replicas") ?? 1 }) },
  };
}
