import { KeelsonError } from "../../internal/errors.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { waitFor } from "../../internal/waiting/wait.ts";
import { findLive } from "../inventory/live-state.ts";
import { type Session, signalOf } from "../api/session.ts";

/** Reads an object again; undefined if it was deleted, even if a new object has the same name. */
export async function findSameObject(session: Session, object: KubeObject): Promise<KubeObject | undefined> {
  const live = await findLive(session, object);
  return live?.metadata.uid === object.metadata.uid ? live : undefined;
}

/** Waits for a terminating object to disappear. Returns false if it still exists at the deadline. */
export async function waitForDeletion(
  session: Session,
  object: KubeObject,
  deadlineMs: number,
): Promise<boolean> {
  let why = "it is still terminating";
  try {
    await waitFor({
      what: `${nameOf(object)} on cluster "${session.cluster}" to be deleted`,
      deadlineMs,
      ...signalOf(session),
      probe: async () => {
        const live = await findSameObject(session, object);
        if (live === undefined) return true;
        const { finalizers = [] } = live.metadata;
        if (finalizers.length > 0) why = `it is waiting for the finalizers ${finalizers.join(", ")}`;
        return undefined;
      },
      diagnose: () => Promise.resolve(why),
      onWaiting: (reason) => {
        session.emit({ type: "waiting", why: `${nameOf(object)}: ${reason}` });
      },
    });
    return true;
  } catch (error) {
    if (KeelsonError.is(error) && error.code === "KEELSON_TIMEOUT") return false;
    throw error;
  }
}
