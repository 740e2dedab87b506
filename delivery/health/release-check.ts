import type { KubeObject } from "../../internal/kube/model/object.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import { openSession, type TargetCluster } from "../api/session.ts";
import { type PodReport, PodWatch } from "./pod-watch.ts";
import type { SetHealth } from "./set-health.ts";
import { type HealthOptions, readHealthIn } from "./watch-health.ts";

/** Most releases are ready before their pods are worth a request. */
const inspectionIntervalMs = 4000;

export interface ReleaseCheckOptions extends HealthOptions {
  /** With "fail", the release has failed if new pods keep crashing although all that they use is ready. @default "wait" */
  readonly crashingPods?: "fail" | "wait";
}

/**
 * Returns a check of a release that is repeated until it is healthy. Its reasons start with what the pods say, and the log
 * of each crash is emitted as a warning. It throws the errors of `readHealth`.
 */
export function releaseCheck(
  cluster: TargetCluster,
  options: ReleaseCheckOptions,
): () => Promise<Pick<SetHealth, "state" | "reasons">> {
  const { inventory, crashingPods } = options;
  const session = openSession(cluster, [], options);
  const pods = new PodWatch(session, { inventory, failsOnCrashes: crashingPods === "fail" });
  const crds = new Map<string, KubeObject>();
  let due = performance.now() + inspectionIntervalMs;
  let causes: PodReport["causes"] = new Map();
  return async () => {
    const { health, live } = await readHealthIn(session, options, { crds });
    if (health.state === "healthy") return health;
    session.addSecrets(live);
    const keys = new Set(
      health.objects.flatMap(({ object, status }) => (status === "Current" ? [] : [object])),
    );
    const unready = live.filter((each) => keys.has(keyOf(each)));
    let keepsCrashing = false;
    if (performance.now() >= due) {
      ({ causes, keepsCrashing } = await pods.inspect(unready));
      due = performance.now() + inspectionIntervalMs;
    }
    const hasFailed = keepsCrashing || health.state === "failed";
    if (hasFailed) ({ causes } = await pods.conclude(unready));
    const lines = [...causes].flatMap(([key, line]) => (keys.has(key) ? [line] : []));
    const reasons = [...lines, ...(keepsCrashing ? ["the new pods keep crashing"] : []), ...health.reasons];
    return { state: hasFailed ? "failed" : "progressing", reasons };
  };
}
