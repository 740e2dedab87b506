import { parse } from "yaml";
import type { ControlPlaneView } from "../host/view.ts";

const [flag, burst] = ["kube-api-burst", "250"];
const args = { [flag]: burst };

/**
 * Lets a controller manager that begins to lead fetch the accounts and tokens of its forty controllers at once. With the usual burst of
 * 30 it waits five seconds for its own limit, and no pod is made meanwhile; the lasting rate stays. A new one has the flag, and a
 * living one is not started anew for it. Pure.
 */
export function controllerBurst({ facts }: ControlPlaneView): Readonly<Record<string, string>> {
  const pod = facts.kubernetes.staticPods?.["kube-controller-manager"];
  return pod === undefined || pod.args[flag]?.join() === burst ? args : {};
}

/** The same for those that join, who do as kubeadm's configuration in the cluster says. Pure. */
export function recordedBurst(configuration: string): Readonly<Record<string, string>> {
  const { extraArgs } = (parse(configuration) as Configuration).controllerManager ?? {};
  const isRecorded =
    Array.isArray(extraArgs) && extraArgs.some(({ name, value }) => name === flag && value === burst);
  return isRecorded ? args : {};
}

interface Configuration {
  readonly controllerManager?: { readonly extraArgs?: { readonly name: string; readonly value: string }[] };
}
