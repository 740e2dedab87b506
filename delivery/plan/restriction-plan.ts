import { keyOf, kindOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { isPeer, isTrafficPolicy, restrictsRelease } from "../../internal/kube/model/restrictions.ts";
import { isSameData } from "../../internal/validation/stable-json.ts";
import type { Session } from "../api/session.ts";
import { helmReleaseIdOf } from "../hooks.ts";
import type { Plan } from "./plan.ts";
import type { Step } from "./step.ts";
import type { UninstallPlan } from "./uninstall-plan.ts";

/** The kinds that can enforce each other's rules, such as a NetworkPolicy and a CiliumNetworkPolicy. */
const relatedKinds = [
  /NetworkPolicy$/u,
  /^Validating(?:Webhook|Admission)/u,
  /^Mutating(?:Webhook|Admission)/u,
];

/** A dropped object that may be why the app is unhealthy. It is deleted before the release waits. */
export interface Restriction {
  readonly object: KubeObject;
  /** The keys of the objects that may take its place. They are applied first, so that a rename leaves no gap. */
  readonly successors: readonly string[];
}

/** Finds the restrictions that a release drops. A Helm release with delete hooks stays whole until those have run. */
export async function planRestrictions(
  session: Session,
  { steps, leftovers }: Plan,
  { due }: UninstallPlan,
): Promise<readonly Restriction[]> {
  const dropped = leftovers.flatMap(({ object, stays }) => (stays ? [] : [object]));
  const declared = steps.map(({ wanted }) => wanted.object);
  const own = new Set([...dropped, ...declared].map(keyOf));
  const policies = await listPeers(session, dropped.filter(isTrafficPolicy));
  const remaining = [...declared, ...policies.filter((each) => !own.has(keyOf(each)))];
  const hooked = new Set(due.map(({ secret }) => helmReleaseIdOf(secret)));
  return dropped
    .filter(
      (object) => !hooked.has(helmReleaseIdOf(object)) && restrictsRelease(object, { remaining, dropped }),
    )
    .map((object) => ({
      object,
      successors: steps
        .filter((step) => mayReplace(object, step.wanted.object) && changesRules(step))
        .map(({ wanted }) => wanted.key),
    }));
}

async function listPeers(session: Session, objects: readonly KubeObject[]): Promise<readonly KubeObject[]> {
  const peers: KubeObject[] = [];
  for (const object of objects) {
    if (peers.some((each) => isPeer(each, object))) continue;
    const kind = await session.paths.resourceOf(object, session.signal);
    peers.push(...(await session.api.list(kind, { namespace: object.metadata.namespace })));
  }
  return peers;
}

function mayReplace(dropped: KubeObject, other: KubeObject): boolean {
  if (kindOf(dropped) === kindOf(other)) return isPeer(dropped, other);
  return relatedKinds.some((kinds) => kinds.test(dropped.kind) && kinds.test(other.kind));
}

function changesRules({ wanted, live, isUpToDate }: Step): boolean {
  return !isUpToDate && (live?.["spec"] === undefined || !isSameData(live["spec"], wanted.object["spec"]));
}
