import { shellFile } from "../../internal/shell/shell-file.ts";
import { emptySnapshot, seedPath, seedVariables } from "../kubeadm/etcd-seed.ts";
import { gracefulShutdown } from "../host/graceful-shutdown.ts";
import { initConfig } from "../kubeadm/kubeadm-config.ts";
import { paths } from "../host/paths.ts";
import { runUnit } from "../host/unit.ts";
import type { ControlPlaneView, Phase } from "../host/view.ts";
import { checkProxyBeforeKubeadm } from "../proxy-mode/cluster-mode.ts";
import { restoreEncryptionConfig } from "../static-pods/component-files.ts";
import { kubeadmVariables, markerVariables } from "./kubeadm-files.ts";

const init = shellFile(import.meta.url, "./initialize.sh");

/**
 * Runs `kubeadm init`. After an interruption, kubeadm reuses valid certificates, etcd data and manifests. The host is
 * marked as initialized only when kubeadm has finished.
 */
export const initialize: Phase<ControlPlaneView> = {
  title: "initialize",
  plan: (view) => {
    if (view.facts.kubernetes.initialized === view.clusterId) return [];
    const { manifests, etcdData } = view.facts.kubernetes;
    const verb = manifests.length > 0 || etcdData ? "complete" : "initialize";
    const source = view.snapshot ? ` from snapshot "${view.snapshot.name}"` : "";
    return [
      {
        intent: `${verb} the control plane of Kubernetes ${view.bundle.kubernetes} with kubeadm${source}`,
        work: async (context) => {
          await checkProxyBeforeKubeadm(view, context);
          if (view.snapshot) await restoreEncryptionConfig(view, context);
          const first = [
            ...(view.snapshot ? [] : [{ path: seedPath, content: emptySnapshot(), mode: 0o600 }]),
            { path: paths.initConfig, content: initConfig(view), mode: 0o600 },
          ];
          await runUnit(context, { name: "kubeadm-init", first, script: script(view), deadlineSeconds: 360 });
        },
      },
    ];
  },
};

function script(view: ControlPlaneView): string {
  return init.script({
    ...kubeadmVariables,
    ...seedVariables(view),
    ...markerVariables(view),
    GRACEFUL_SHUTDOWN: Object.entries(gracefulShutdown).map((field) => field.join(": ")),
    FROM_SNAPSHOT: view.snapshot !== undefined,
  });
}
