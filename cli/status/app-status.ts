// Joins what the state records of each app with what its clusters show.
import { isUnreachable } from "../../internal/kube/unreachable.ts";
import { masked } from "../../delivery/diff.ts";
import { currentRelease, type LoggedRelease } from "../../delivery/history/release-log.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { text } from "../../internal/kube/model/fields.ts";
import { pickDefined } from "../../internal/validation/pick-defined.ts";
import { problemsIn } from "../../internal/validation/problems-in.ts";
import { waitsForWaves } from "../../stacks/provider/apps/set-properties.ts";
import { concealedValues, unpackManifests } from "../../stacks/state/manifests.ts";
import { imagesIn } from "../../stacks/state/set-history.ts";
import { releasesInState, type SetState } from "../fleet/pulumi/stack-state.ts";
import { type LiveApp, readLiveApp } from "./live-app.ts";
import { logOfSet, objectsOf, type PlacedApp } from "./placed-apps.ts";
import { readClusters, type ReadOptions } from "./read-clusters.ts";

/** One app on one cluster. `keelson status --json` prints it, so its properties keep their names. */
export interface AppStatus {
  readonly app: string;
  readonly cluster: string;
  readonly engine: "set" | "objects";
  /** The number of the release that runs. @default - none has reached the cluster, or the engine has no releases */
  readonly release?: number;
  /** How its last update ended. "pending" means that no release has reached the cluster. */
  readonly result: LoggedRelease["result"];
  /** When that release was applied or restored, in ISO 8601. */
  readonly since?: string;
  readonly commit?: string;
  readonly images: readonly string[];
  /** "unknown" means that the cluster has refused to show the app, or that no release has reached it. */
  readonly health: "healthy" | "unhealthy" | "unreachable" | "unknown";
  /** Why it has failed, is not healthy, or could not be read. For people to read. */
  readonly problems: readonly string[];
  readonly urls: readonly string[];
  /** The images that the cluster has in place of the release's. @default - none */
  readonly otherImages?: readonly string[];
  /** A newer release that has not reached the cluster, because that was unreachable. @default - none */
  readonly pendingRelease?: number;
  /** A release that was rolled back, and that updates do not deliver again. @default - none */
  readonly rejectedRelease?: number;
  readonly waitsForWaves: boolean;
}

/** Reads all clusters at once. One that cannot be read has the health "unreachable" or "unknown". */
export async function readStatus(
  places: readonly PlacedApp[],
  options: ReadOptions,
): Promise<readonly AppStatus[]> {
  const recorded = new Map(places.map((each) => [each, each.set ? ofSet(each.set) : ofObjects(each)]));
  const deployed = places.filter((each) => recorded.get(each)?.result !== "pending");
  const found = await readClusters(deployed, options, readLiveApp);
  return [...recorded].map(([place, known]) => ({
    app: place.app,
    cluster: place.cluster,
    ...known,
    ...ofCluster(known, found.get(place)),
  }));
}

/** The images of a release. The log lacks those of one that predates it, but the state may have its objects. */
export function imagesOfRelease(
  set: SetState,
  { content, images, release }: LoggedRelease,
): readonly string[] {
  const packed = content === "" ? releasesInState(set)[release] : undefined;
  return packed === undefined ? images : imagesIn(unpackManifests(packed), concealedValues(packed));
}

type Recorded = Omit<AppStatus, "app" | "cluster" | "health" | "urls">;

function ofSet(set: SetState): Recorded {
  const log = logOfSet(set);
  const current = currentRelease(log);
  const last = log.releases.at(-1);
  const rejected = log.releases.findLast(({ undone }) => undone === "rejected");
  const isPending = last?.result === "pending" && last.undone === undefined;
  const reason = set.outputs.unfinished?.reason;
  return {
    engine: "set",
    ...(current && { release: current.number }),
    result: current?.result ?? "pending",
    ...pickDefined(log, ["since"]),
    ...(current && pickDefined(current, ["commit"])),
    images: current === undefined ? [] : imagesOfRelease(set, current),
    problems: reason === undefined ? [] : [failure(reason, set.inputs.cluster)],
    ...(isPending && { pendingRelease: last.number }),
    ...(rejected && { rejectedRelease: rejected.number }),
    waitsForWaves: waitsForWaves(set.inputs),
  };
}

function ofObjects(place: PlacedApp): Recorded {
  const since = place.resources
    .map((resource) => text(resource, "modified"))
    .sort()
    .at(-1);
  // Pulumi's provider does not mask what it quotes, so its errors are not shown.
  const hasFailed = place.resources.some(({ initErrors = [] }) => initErrors.length > 0);
  return {
    engine: "objects",
    result: hasFailed ? "failed" : "deployed",
    ...(since && { since: new Date(since).toISOString() }),
    images: imagesIn(objectsOf(place), place.secrets),
    problems: [],
    waitsForWaves: false,
  };
}

/** Further lines may hold a pod's log, which a report must not pass on. Without the cluster's name, equal failures share a line. */
function failure(reason: string, cluster: string): string {
  const lines = reason
    .replace(` on cluster "${cluster}"`, "")
    .split("\n")
    .filter((line) => !/^\s*\|/u.test(line));
  return `its last update failed: ${lines.slice(0, 2).join(" ").replaceAll(/\s+/gu, " ")}`;
}

function ofCluster(
  { result, images, problems }: Recorded,
  live: LiveApp | KeelsonError | undefined,
): Pick<AppStatus, "health" | "problems" | "urls" | "otherImages"> & Partial<Pick<AppStatus, "images">> {
  if (live === undefined) return { health: "unknown", problems, urls: [] };
  if (KeelsonError.is(live)) {
    const [first = live] = problemsIn(live);
    const health = isUnreachable(live) ? "unreachable" : "unknown";
    return { health, problems: [...problems, `${first.message}. ${first.fix ?? first.code}`], urls: [] };
  }
  const isComparable = result === "deployed" && images.length > 0 && !images.includes(masked);
  const otherImages = isComparable ? live.images.filter((image) => !images.includes(image)) : [];
  return {
    ...(images.length === 0 && { images: live.images }),
    health: live.problems.length === 0 ? "healthy" : "unhealthy",
    problems: [...live.problems, ...problems],
    urls: live.urls,
    ...(otherImages.length > 0 && { otherImages }),
  };
}
