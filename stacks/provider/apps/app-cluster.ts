import { openSession, type Session } from "../../../delivery/api/session.ts";
import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import {
  readingOnce,
  type Responses,
  type SharedReads,
  sharingReads,
} from "../../../internal/kube/read-once.ts";
import { assertApiMachineRunning } from "../../state/absent-machines.ts";
import {
  type AppLocation,
  type FoundApp,
  isRecordedCluster,
  unpackAccess,
} from "../../state/app-location.ts";
import { withRemovalAdvice } from "../core/consent.ts";
import { deleteUnlessGone } from "./gone-cluster.ts";
import type { Call } from "../core/resource.ts";

/** What each read call has seen, by the credentials. Ownership, health and drift all follow from the same responses. */
const responsesOfCall = new WeakMap<Call, Map<string, Responses>>();

/** The cluster's identity, and discovery. They are the same for all of its apps. */
const clusterPaths = /^\/(api\/v1(\/namespaces\/kube-system)?|apis(\/[^/]+){1,2})$/u;

/**
 * Connects to a cluster for the duration of `work`. In a read call, `work` sees each object only as it first was. A call that
 * changes the cluster shares no answers, because its guards need fresh ones.
 */
export async function onCluster<Result>(
  call: Call,
  packed: string,
  work: (session: Session) => Promise<Result>,
): Promise<Result> {
  const {
    backend: { delivery },
    operation: { signal },
    mode,
  } = call;
  // A failed read says nothing about the update, which may follow a change of the firewall.
  const key = `${mode === "work" ? mode : "read"} ${packed}`;
  const earlierError = delivery.unreachableClusters.get(key);
  if (earlierError !== undefined) throw earlierError;
  const access = unpackAccess(packed);
  await assertApiMachineRunning(access);
  const client = await delivery.connect(access);
  try {
    const sharing =
      mode === "work" ? client : sharingReads(client, clusterPaths, sharedReadsOf(call, packed));
    const reader = mode === "read" ? readingOnce(sharing, responsesOf(call, packed)) : sharing;
    return await work(openSession({ name: access.name, client: reader }, [], { signal }));
  } catch (error) {
    if (isUnreachable(error)) delivery.unreachableClusters.set(key, error);
    throw error;
  } finally {
    if (mode === "work") delivery.clusterReads.delete(packed);
    client.close();
  }
}

function sharedReadsOf({ backend: { delivery } }: Call, packed: string): SharedReads {
  const reads = delivery.clusterReads.get(packed) ?? new Map<string, Promise<unknown>>();
  delivery.clusterReads.set(packed, reads);
  return reads;
}

function responsesOf(call: Call, packed: string): Responses {
  const byAccess = responsesOfCall.get(call) ?? new Map<string, Responses>();
  const responses = byAccess.get(packed) ?? new Map<string, unknown>();
  responsesOfCall.set(call, byAccess.set(packed, responses));
  return responses;
}

/** An app in the state. */
export interface RecordedApp {
  readonly clusterId: string | undefined;
  /** The credentials that the last run was given. That run may not have reached the cluster. */
  readonly access: string;
  readonly location: Partial<AppLocation>;
  readonly find: (session: Session) => Promise<FoundApp>;
}

/** A cluster that an app's credentials lead to. */
export interface LocatedApp extends FoundApp {
  readonly access: string;
  /** True if another cluster has taken the place of the recorded one. */
  readonly isReplaced: boolean;
}

/**
 * Finds the cluster to which an app was applied. Newer credentials are used only if they provably lead to that cluster.
 *
 * @throws the error of the recorded credentials, if no others do
 */
export async function locateApp(call: Call, app: RecordedApp): Promise<LocatedApp> {
  const { clusterId = "", location, find } = app;
  const { access: recorded = app.access } = location;
  for (const access of new Set([call.currentAccess(clusterId), app.access])) {
    if (access === undefined || access === recorded) continue;
    const found = await onCluster(call, access, find).catch((error: unknown) => {
      if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED") throw error;
      call.operation.log(unpackAccess(access).name, `using the recorded credentials: ${error.message}`);
    });
    if (found && isRecordedCluster(location, found) === true) return { ...found, access, isReplaced: false };
  }
  const found = await onCluster(call, recorded, find);
  return { ...found, access: recorded, isReplaced: isRecordedCluster(location, found) === false };
}

/** Removes an app. If its cluster is gone and the user has said so, the app is only dropped from the state. */
export function removeUnlessGone(call: Call, cluster: string, work: () => Promise<void>): Promise<void> {
  const deletion = {
    cluster,
    what: "the app",
    byHand: "If the cluster comes back, the app still runs there",
  };
  return deleteUnlessGone(call, deletion, () =>
    work().catch((error: unknown) => {
      throw withRemovalAdvice(error);
    }),
  );
}
