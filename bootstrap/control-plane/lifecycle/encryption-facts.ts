import type { HostFacts } from "../../../clusters/facts.ts";
import type { EncryptionFacts } from "../../security/encryption/plan.ts";
import { encryptionFlag } from "../static-pods/component-files.ts";
import { type ControlPlaneContext, hostStateOf } from "./context.ts";

/** What the API servers' manifests show of the encryption of Secrets. Pure. */
export function encryptionFacts(context: ControlPlaneContext): EncryptionFacts {
  const all = allFacts(context);
  const serving = all.filter(({ kubernetes }) => kubernetes.staticPods?.["kube-apiserver"]);
  const members = serving.filter((facts) => hostStateOf(context, facts) === "complete");
  return {
    files: (members.length > 0 ? members : serving).map(({ kubernetes }) =>
      kubernetes.staticPods?.["kube-apiserver"]?.args[encryptionFlag]?.at(-1),
    ),
    isSteady: isSteady(context),
    hasData: all.some(({ kubernetes }) => kubernetes.etcdData),
    snapshotKey: context.snapshot?.key,
  };
}

function allFacts({ hosts, leaving }: ControlPlaneContext): readonly HostFacts[] {
  return [
    ...hosts.map(({ view, beforeRepair = view }) => beforeRepair?.facts),
    ...leaving.map(({ facts }) => facts),
  ].flatMap((facts) => facts ?? []);
}

/** Whether the declared hosts are the whole control plane, and each is known to run its manifest. */
function isSteady(context: ControlPlaneContext): boolean {
  const { hosts, leaving, isApiAvailable } = context;
  const isRunning = (facts: HostFacts | undefined): boolean =>
    hostStateOf(context, facts) === "complete" &&
    facts?.kubernetes.apiReady === true &&
    facts.kubernetes.staticPods?.["kube-apiserver"]?.isUnproven === false;
  return isApiAvailable && leaving.length === 0 && hosts.every(({ view }) => isRunning(view?.facts));
}
