import { waitFor } from "../../../internal/waiting/wait.ts";
import { queryLocalApiServer } from "../../inspection/facts/script.ts";
import type { ChangeContext, ControlPlaneView, Phase } from "../../core/host/view.ts";
import type { Operation } from "../../core/host/operation.ts";
import { diagnoseKubelet } from "../../core/host/diagnose-kubelet.ts";

/**
 * A control plane host is ready when its API server passes /readyz, which includes etcd. Node readiness is not
 * required.
 */
export const apiReady: Phase<ControlPlaneView & Pick<Operation, "isRetry">> = {
  title: "API ready",
  plan: ({ facts, host, isRetry }) => {
    // kubeadm init already waits for the API server, so a preview must not list another wait.
    if (facts.kubernetes.apiReady || facts.kubernetes.initialized === undefined) return [];
    return [
      {
        kind: "wait",
        intent: "wait until the API server is ready",
        relapse: "its API server became ready, and then failed /readyz again",
        work: async (context) => {
          await waitFor({
            what: `the API server of "${host.name}" to be ready`,
            deadlineMs: isRetry === true ? 30_000 : 240_000,
            signal: context.signal,
            probe: () => isReady(context),
            diagnose: (signal) => diagnose({ ...context, signal }),
            onWaiting: context.log,
          });
        },
      },
    ];
  },
};

async function isReady({ runner, signal }: ChangeContext): Promise<true | undefined> {
  const { stdout } = await runner.run(queryLocalApiServer(5), { signal });
  return stdout.trim() === "ok" ? true : undefined;
}

/** Lists the failing /readyz checks and the kubelet's state. */
async function diagnose(context: ChangeContext): Promise<string> {
  const { runner, signal } = context;
  const [{ stdout }, kubelet] = await Promise.all([
    runner.run(`{ ${queryLocalApiServer(3)}; } 2>&1 || true`, { signal }),
    diagnoseKubelet(context),
  ]);
  const checks = [...stdout.matchAll(/\[-\](\S+) failed/g)].map(([, name]) => name);
  const answer = checks.length > 0 ? `fails for ${checks.join(", ")}` : "gets no response";
  return [`pod kube-apiserver on ${runner.host}: GET /readyz ${answer}`, kubelet].filter(Boolean).join("; ");
}
