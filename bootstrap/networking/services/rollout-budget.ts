import { KubeApi } from "../../../internal/kube/api.ts";
import { applyObjects, type ApplyOptions } from "../../../internal/kube/apply.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { Node } from "../../../internal/kube/model/kinds.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { isLost } from "../../../internal/kube/model/readiness-nodes.ts";
import type { IsLeftOut } from "./readiness.ts";

/** A node keeps its routes and rules while its pod restarts, and a rollout takes ten rounds at any cluster size. */
const percent = 10;

/** The update strategy of Canal and kube-proxy. */
export const nodeByNode = rollingUpdate(`${String(percent)}%`);

/**
 * Lets DaemonSets roll out although nodes are unreachable. The pods of such nodes count against `maxUnavailable`, and
 * would stop the rollout of a run that has yet to repair or remove those nodes. If the run ends before `restore`, the
 * next one finds that the strategy differs, and applies the usual one.
 */
export class RolloutBudget {
  readonly #client: KubeClient;
  readonly #options: ApplyOptions & { readonly signal: AbortSignal };
  /** The `maxUnavailable` that was applied in place of each object's own. */
  readonly #raised = new Map<KubeObject, number>();

  constructor(client: KubeClient, options: ApplyOptions & { readonly signal: AbortSignal }) {
    this.#client = client;
    this.#options = options;
  }

  /** Raises the budget of the DaemonSets among these objects by the number of nodes that are left out now. */
  async makeRoom(objects: readonly KubeObject[], isLeftOut: IsLeftOut = isLost): Promise<void> {
    const daemonSets = objects.filter(({ kind }) => kind === "DaemonSet");
    if (daemonSets.length === 0) return;
    const nodes = await new KubeApi(this.#client, this.#options.signal).list(Node);
    const lost = nodes.filter(isLeftOut).length;
    if (lost === 0) return;
    const budget = lost + Math.ceil((nodes.length * percent) / 100);
    for (const object of daemonSets.filter((each) => this.#raised.get(each) !== budget)) {
      const { spec } = object as { readonly spec?: object };
      const raised = { ...object, spec: { ...spec, updateStrategy: rollingUpdate(budget) } };
      await applyObjects(this.#client, [raised], this.#options);
      this.#raised.set(object, budget);
    }
  }

  /** Gives the DaemonSets their own strategy back. */
  restore(): Promise<void> {
    return applyObjects(this.#client, [...this.#raised.keys()], this.#options);
  }
}

function rollingUpdate(maxUnavailable: number | string): object {
  return { type: "RollingUpdate", rollingUpdate: { maxUnavailable } };
}
