import type { Session } from "../../delivery/api/session.ts";
import { appNameOf, listApps } from "../../delivery/health/cluster-apps.ts";
import { evaluateObjects, evaluateSetHealth, type ObjectHealth } from "../../delivery/health/set-health.ts";
import { isExemptFromWait } from "../../delivery/health/wait-until-ready.ts";
import { partOfLabel, readParent } from "../../delivery/inventory/apply-set.ts";
import { findAllLive, readSet } from "../../delivery/inventory/live-state.ts";
import { ifForbidden } from "../../internal/kube/errors.ts";
import { text, valueAt } from "../../internal/kube/model/fields.ts";
import { DaemonSet, Deployment, Node } from "../../internal/kube/model/kinds.ts";
import { selectorText } from "../../internal/kube/model/label-selector.ts";
import { groupOf, isCustomResource, keyOf } from "../../internal/kube/model/object-id.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { referencedNames } from "../../internal/kube/model/pod-config.ts";
import { conditionOf } from "../../internal/kube/model/readiness-conditions.ts";
import { lastWarning, type UnreadyPod, unreadyPods } from "../../internal/kube/unready-pods.ts";
import { listed } from "../../internal/validation/listed.ts";
import { shorten } from "../../internal/validation/shorten.ts";
import { findingOf, type Unhealthy } from "./app-advice.ts";
import { driftOf } from "./app-drift.ts";
import type { Checks } from "./checks.ts";
import type { Finding, Subject } from "./finding.ts";
import { type Member, membersOf, missingObjects } from "./members.ts";
import type { RecordedApp } from "./recorded.ts";

/**
 * Checks each app on its own, because the credentials may be limited to some namespaces. Resolves with their objects.
 *
 * @param withOthers whether to check the apps of other stacks too
 */
export async function checkApps(
  checks: Checks,
  session: Session,
  apps: readonly RecordedApp[],
  withOthers: boolean,
): Promise<readonly Member[]> {
  const members: Member[] = [];
  const check = (app: RecordedApp): Promise<readonly Finding[]> => checkApp(session, app, members);
  await Promise.all([
    ...apps.map((app) => checks.run(`${app.kind} ${app.name}`, app.kind, () => check(app))),
    withOthers &&
      checks.run("the apps of other stacks", "app", async () => {
        const found = await Promise.all((await otherApps(session, apps, checks.signal)).map(check));
        // An update of this stack cannot restore their objects.
        return found.flat().filter(({ code, run }) => code !== "KEELSON_DRIFT" || run?.[0] !== "up");
      }),
  ]);
  return members;
}

/** The sets that other stacks have deployed to the cluster. */
async function otherApps(
  { target }: Session,
  own: readonly RecordedApp[],
  signal: AbortSignal,
): Promise<readonly RecordedApp[]> {
  return (await listApps(target, signal)).flatMap((parent) => {
    const { name, namespace = "" } = parent.metadata;
    const isOwn = own.some(({ inventory }) => inventory?.name === name && inventory.namespace === namespace);
    const inventory = { name, namespace };
    if (isOwn || readParent(inventory, parent).kinds.size === 0) return [];
    return [{ name: appNameOf(parent), kind: "app", inventory, objects: [] }];
  });
}

/** Checks what kube-system runs besides apps and add-ons, such as DNS and the pod network. */
export async function checkSystemServices(session: Session): Promise<readonly Finding[]> {
  const scope = { namespace: "kube-system", labels: `!${partOfLabel}` };
  const [daemons, deployments, nodes] = await Promise.all([
    session.api.list(DaemonSet, scope),
    session.api.list(Deployment, scope),
    session.api.list(Node).catch(ifForbidden(undefined)),
  ]);
  // A hosted or managed cluster may have no workers. `checkNodes` reports a host that lacks its Node.
  if (nodes?.length === 0) return [];
  const live = [...daemons, ...deployments];
  // On a single node, CoreDNS's second pod is never scheduled.
  const serving: readonly KubeObject[] = deployments.filter(
    ({ status }) => (status?.availableReplicas ?? 0) > 0,
  );
  return (await findUnhealthy(session, live, evaluateObjects(live).objects))
    .filter(({ object, pod }) => !serving.includes(object) || pod?.container !== undefined)
    .map((each) => ({
      ...findingOf(session, "kube-system", each),
      code: "KEELSON_NODE_NOT_READY",
      // The pods of the network come before the probes that fail without them.
      before: "network",
      explainedBy: [...needsOf(each), "services"],
      fix: "Fix the cause that the command shows",
    }));
}

async function checkApp(session: Session, app: RecordedApp, members: Member[]): Promise<readonly Finding[]> {
  const where = `${app.kind} ${app.name}`;
  const { live, health, isComplete } = await readApp(session, app);
  session.addSecrets(live);
  const own = membersOf(app, live, isComplete && app.isSettled === true);
  members.push(...own);
  const unhealthy = (await findUnhealthy(session, live, health)).map((each) => withWarning(session, each));
  const found: readonly Finding[] = [
    ...(await Promise.all(unhealthy)).map((each) => ({
      ...findingOf(session, where, each),
      ...(app.kind === "app" && rankInApp(each)),
      explainedBy: [...needsOf(each), `objects ${where}` as const, ...inputsOf(each)],
    })),
    ...own.flatMap((member) => driftOf(member, app.revertsEdits)),
  ];
  if (isComplete) return found;
  const missing = app.isSettled === true ? missingObjects(app, live).map(nameOf) : [];
  const message =
    missing.length === 0
      ? "some objects are missing or belong to another release"
      : `${listed(missing, 5)} ${missing.length === 1 ? "is" : "are"} in the program, but missing from the cluster`;
  const fix =
    missing.length === 0
      ? "If a release has failed, fix or revert it first. Then update the stack, unless an update is running"
      : "Run `pulumi up --refresh`, which creates what is missing, unless an update is running";
  // After a release that has failed or is pending, the difference is expected, and explains nothing.
  const role = app.isSettled === true ? ({ kind: "drift", explains: [`objects ${where}`] } as const) : {};
  const run = ["up", "--", "--refresh"] as const;
  return [...found, { code: "KEELSON_DRIFT", kind: "pending", where, message, fix, run, ...role }];
}

/** Adds why a controller cannot create a pod, a volume or an address. */
async function withWarning({ api }: Session, unhealthy: Unhealthy): Promise<Unhealthy> {
  const { object, why, pod } = unhealthy;
  const { uid, namespace } = object.metadata;
  const refusal = text(conditionOf(object, "ReplicaFailure"), "message");
  const isAsked = refusal === "" && pod === undefined && uid !== undefined;
  const warning = isAsked
    ? await lastWarning(api, { "involvedObject.uid": uid }, namespace).catch(ifForbidden(undefined))
    : refusal;
  if (!warning) return unhealthy;
  const isRefused = groupOf(object.apiVersion) === "apps";
  return { ...unhealthy, why: `${why} (${shorten(warning, 500)})`, isRefused };
}

/** An object can fail by an edit of itself or of its configuration and, once it runs, for want of what it calls. */
function inputsOf({ object, pod }: Unhealthy): readonly Subject[] {
  const configuration = (["ConfigMap", "Secret"] as const).flatMap((kind) =>
    referencedNames(valueAt(object, "spec.template.spec"), kind).map((name) =>
      keyOf({ apiVersion: "v1", kind, metadata: { ...object.metadata, name } }),
    ),
  );
  const isStarted = pod === undefined ? groupOf(object.apiVersion) !== "apps" : pod.container !== undefined;
  return [
    ...[keyOf(object), ...configuration].map((key) => `edit ${key}` as const),
    ...(isStarted ? [`needs ${keyOf(object)}` as const] : []),
  ];
}

/** A container that has exited has a cause of its own, unless its kubelet no longer reports. */
function needsOf({ pod }: Unhealthy): readonly Subject[] {
  if (pod === undefined) return [];
  const { node, claims = [], hasExited } = pod;
  const place =
    node === undefined ? (["nodes"] as const) : [`${hasExited ? "lost" : "node"} ${node}` as const];
  return [...claims.map((claim) => `claim ${claim}` as const), ...place];
}

async function readApp(
  session: Session,
  app: RecordedApp,
): Promise<{ live: readonly KubeObject[]; health: readonly ObjectHealth[]; isComplete: boolean }> {
  const { inventory, objects } = app;
  if (inventory === undefined) {
    const live = await findAllLive(session, objects);
    const isComplete = missingObjects(app, live).length === 0;
    return { live, health: evaluateObjects(live).objects, isComplete };
  }
  const { record, members } = await readSet(session, inventory);
  const live = [...members.values()];
  const { objects: health, release } = evaluateSetHealth(live, record.release, undefined, record.jobs);
  return { live, health, isComplete: release === record.release };
}

/** The objects that are not ready, each with the pod that shows the cause. */
export function findUnhealthy(
  session: Session,
  live: readonly KubeObject[],
  health: readonly ObjectHealth[],
): Promise<readonly Unhealthy[]> {
  const reasons = new Map(
    health.filter(({ status }) => status !== "Current").map((each) => [each.object, each.message]),
  );
  return Promise.all(
    live
      .filter((object) => reasons.has(keyOf(object)) && !isExemptFromWait(object))
      .map(async (object) => ({
        object,
        why: reasons.get(keyOf(object)) ?? "",
        pod: await unreadyPodOf(session, object),
      })),
  );
}

async function unreadyPodOf(
  { client, signal }: Session,
  object: KubeObject,
): Promise<UnreadyPod | undefined> {
  const { namespace } = object.metadata;
  const labelSelector = selectorText(valueAt(object, "spec.selector"));
  if (namespace === undefined || labelSelector === "") return undefined;
  const scope = { namespace, labelSelector, isOneWorkload: true, signal };
  // Without the pods, the object's own status still shows the problem.
  const pods = await unreadyPods(client, scope).catch(ifForbidden([]));
  return pods.find(({ isCrashLooping }) => isCrashLooping) ?? pods[0];
}

/** Stateless pods fail when their database does, and turn unready when a service that they call crashes. */
function rankInApp({ object, pod }: Unhealthy): Pick<Finding, "kind" | "before"> {
  if (["StatefulSet", "PersistentVolumeClaim"].includes(object.kind) || isCustomResource(object))
    return { kind: "dependency" };
  return pod?.hasExited ? { before: "app" } : {};
}
