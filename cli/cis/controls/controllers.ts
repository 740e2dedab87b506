import { flagIs, flagsSet, isLoopback, isTrue, shown } from "../checks/flags.ts";
import { onComponent } from "../checks/scopes.ts";
import { type Control, manual, passIf, type Verdict } from "../control.ts";
import type { Evidence } from "../evidence/gather.ts";
import type { Process } from "../evidence/process.ts";
import { hardenFlag, removeFlag, restoreFlag } from "./fixes.ts";

const profilingOff = flagIs("profiling", false, { byDefault: true });
const inPod =
  "In a hosted control plane, the kubelet probes the pod's own address. A NetworkPolicy admits no other pod to it";

/** Sections 1.3 and 1.4: the controller manager and the scheduler. */
export const controllers: readonly Control[] = [
  {
    id: "1.3.1",
    title: "Terminated pods are deleted above a chosen number",
    check: onComponent("kube-controller-manager", podCollection),
    fix: hardenFlag("controllerManager", "terminated-pod-gc-threshold"),
  },
  {
    id: "1.3.2",
    title: "The controller manager serves no profiling data",
    scored: true,
    check: onComponent("kube-controller-manager", profilingOff),
    fix: hardenFlag("controllerManager", "profiling"),
  },
  {
    id: "1.3.3",
    title: "Each controller uses its own service account",
    scored: true,
    check: onComponent(
      "kube-controller-manager",
      flagIs("use-service-account-credentials", true, { byDefault: false }),
    ),
    fix: restoreFlag,
  },
  {
    id: "1.3.4",
    title: "The controller manager has a key for service account tokens",
    scored: true,
    check: onComponent("kube-controller-manager", flagsSet("service-account-private-key-file")),
    fix: restoreFlag,
  },
  {
    id: "1.3.5",
    title: "Pods receive the CA that verifies the API server",
    scored: true,
    check: onComponent("kube-controller-manager", flagsSet("root-ca-file")),
    fix: restoreFlag,
  },
  {
    id: "1.3.6",
    title: "The controller manager allows kubelets to rotate serving certificates",
    scored: true,
    check: onComponent("kube-controller-manager", servingRotation),
    fix: removeFlag("controllerManager", "feature-gates"),
  },
  {
    id: "1.3.7",
    title: "The controller manager listens only on loopback",
    scored: true,
    check: onComponent("kube-controller-manager", bindsToLoopback),
    fix: removeFlag("controllerManager", "bind-address"),
    exception: inPod,
  },
  {
    id: "1.4.1",
    title: "The scheduler serves no profiling data",
    scored: true,
    check: onComponent("kube-scheduler", schedulerProfiling),
    fix: `${hardenFlag("scheduler", "profiling")}. With a configuration file, set enableProfiling to false in it`,
  },
  {
    id: "1.4.2",
    title: "The scheduler listens only on loopback",
    scored: true,
    check: onComponent("kube-scheduler", bindsToLoopback),
    fix: removeFlag("scheduler", "bind-address"),
    exception: inPod,
  },
];

function podCollection(manager: Process): Verdict {
  const threshold = manager.flag("terminated-pod-gc-threshold");
  const observed = shown(manager, "terminated-pod-gc-threshold", 12_500);
  return threshold === undefined ? manual(observed) : passIf(Number(threshold) > 0, observed);
}

function servingRotation(manager: Process): Verdict {
  const gates = new Map(
    manager.list("feature-gates").map((gate) => {
      const [name = "", value = ""] = gate.replace(/^kube:/, "").split("=");
      return [name.trim(), isTrue(value.trim())];
    }),
  );
  // The gate is in beta, and on by default.
  const isOn = gates.get("RotateKubeletServerCertificate") ?? gates.get("AllBeta") ?? true;
  return passIf(isOn, `feature gate RotateKubeletServerCertificate is ${isOn ? "on" : "off"}`);
}

function bindsToLoopback(process: Process, { pods }: Evidence): Verdict {
  const observed = shown(process, "bind-address", "0.0.0.0");
  return pods
    ? { status: "exception", observed }
    : passIf(isLoopback(process.flag("bind-address") ?? ""), observed);
}

/** The scheduler ignores the flag if it has a configuration file. */
function schedulerProfiling(scheduler: Process): Verdict {
  const file = scheduler.document("config");
  if (file === undefined) return profilingOff(scheduler);
  const isOff = file["enableProfiling"] === false;
  return passIf(isOff, `enableProfiling is ${String(!isOff)} with ${shown(scheduler, "config")}`);
}
