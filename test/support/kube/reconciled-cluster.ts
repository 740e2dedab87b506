import { setImmediate } from "node:timers/promises";
import type { TargetCluster } from "../../../delivery/index.ts";
import { text } from "../../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { rolledOut } from "../delivery/objects.ts";
import { type Answer, type ApiServer, type RecordedRequest, startApiServer } from "./api-server.ts";
import { type Groups, MemoryCluster } from "./memory-cluster.ts";

const namespaced = (kind: string) => ({ kind, namespaced: true });
const clusterWide = (kind: string) => ({ kind, namespaced: false });
const kinds: Groups = {
  "/api/v1": { limitranges: namespaced("LimitRange"), resourcequotas: namespaced("ResourceQuota") },
  "/apis/scheduling.k8s.io/v1": { priorityclasses: clusterWide("PriorityClass") },
  "/apis/storage.k8s.io/v1": { storageclasses: clusterWide("StorageClass") },
  "/apis/apiregistration.k8s.io/v1": { apiservices: clusterWide("APIService") },
  "/apis/admissionregistration.k8s.io/v1": {
    validatingwebhookconfigurations: clusterWide("ValidatingWebhookConfiguration"),
  },
  "/apis/rbac.authorization.k8s.io/v1": {
    roles: namespaced("Role"),
    rolebindings: namespaced("RoleBinding"),
    clusterroles: clusterWide("ClusterRole"),
    clusterrolebindings: clusterWide("ClusterRoleBinding"),
  },
};

/** A memory cluster with a Deployment controller and a provisioner, which records what happens. It names objects as `Kind/name`. */
export class ReconciledCluster extends MemoryCluster {
  /** `created Kind/name`, `ready Deployment/name` and `deleted Kind/name`, in order. */
  readonly events: string[] = [];
  /** An object whose writes let all other pending work go first, so that nothing follows it by chance. */
  slow = "";
  /** An object without which no Deployment becomes ready. */
  neededByPods: string | undefined;
  #server: ApiServer | undefined;

  static override async start(): Promise<ReconciledCluster> {
    const cluster = new ReconciledCluster(kinds);
    cluster.#server = await startApiServer((request) => cluster.answer(request));
    return cluster;
  }

  override get kubeconfig(): string {
    return this.#server?.kubeconfig ?? "";
  }

  override get client(): TargetCluster["client"] {
    const { request, find } = super.client;
    return {
      find,
      request: async (wanted) => {
        const object = wanted.method === "DELETE" ? this.objects.get(wanted.path) : wanted.body;
        const turns = idOf(object as KubeObject | undefined) === this.slow ? 200 : 0;
        for (let turn = 0; turn < turns; turn += 1) await setImmediate();
        return await request(wanted);
      },
    };
  }

  override async stop(): Promise<void> {
    await this.#server?.stop();
  }

  override answer(request: RecordedRequest): Answer {
    const before = this.objects.get(request.path);
    // A Deployment becomes ready only when a client asks for it, so that a client that does not wait never sees that.
    for (const [path, object] of request.method === "GET" ? this.objects : [])
      if (
        object.kind === "Deployment" &&
        path.startsWith(request.path) &&
        request.path.includes("/deployments")
      )
        this.#reconcile(path, object);
    this.#bindClaims();
    const answer = super.answer(request);
    const after = this.objects.get(request.path);
    if ((before === undefined) !== (after === undefined))
      this.events.push(`${after ? "created" : "deleted"} ${idOf(after ?? before)}`);
    return answer;
  }

  #bindClaims(): void {
    for (const [path, object] of this.objects) {
      const hasClass = this.events.includes(`created StorageClass/${text(object, "spec.storageClassName")}`);
      if (object.kind === "PersistentVolumeClaim" && hasClass)
        this.objects.set(path, { ...object, status: { phase: "Bound" } });
    }
  }

  #reconcile(path: string, deployment: KubeObject): void {
    const isBlocked =
      this.neededByPods !== undefined && !this.events.includes(`created ${this.neededByPods}`);
    if (isBlocked || deployment["status"] !== undefined) return;
    this.objects.set(path, { ...deployment, status: rolledOut(1) });
    this.events.push(`ready ${idOf(deployment)}`);
  }
}

function idOf(object: Partial<KubeObject> | undefined): string {
  return `${object?.kind ?? ""}/${object?.metadata?.name ?? ""}`;
}
