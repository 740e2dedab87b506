import type { Session } from "../../delivery/api/session.ts";
import { KeelsonError, ProblemsError } from "../../internal/errors.ts";
import { text } from "../../internal/kube/model/fields.ts";
import { withClusterSession } from "../../stacks/guard/access.ts";
import type { DeclaredSet } from "../../stacks/guard/migration.ts";
import type { StoredApp } from "../../stacks/guard/stored-apps.ts";
import { fieldManagerOutput } from "../../stacks/pulumi-internals/kubernetes-state.ts";
import { unpackAccess } from "../../stacks/state/app-location.ts";
import { objectsInState } from "../../stacks/state/set-inputs.ts";

/** Connects to a set's cluster with the program's credentials. The session masks the values of the set's Secrets. */
export function onCluster<Result>(
  set: DeclaredSet,
  signal: AbortSignal,
  work: (session: Session) => Promise<Result>,
): Promise<Result> {
  const { access = "", cluster } = set;
  const masked = (session: Session): Promise<Result> => {
    session.addSecrets(objectsInState(set) ?? []);
    return work(session);
  };
  return withClusterSession(unpackAccess(access), masked, { signal }).catch((error: unknown) => {
    if (!KeelsonError.is(error) || error.code !== "KEELSON_API_UNAVAILABLE") throw error;
    const { code, message, fix } = error;
    throw new ProblemsError("migrate the stack", [{ code, where: `cluster "${cluster}"`, message, fix }]);
  });
}

/** The field manager under which Pulumi has applied an object. Empty if the app does not have the object. */
export function pulumiManagerOf({ objects }: StoredApp, key: string): string {
  return text(objects.find((each) => each.key === key)?.live, fieldManagerOutput);
}
