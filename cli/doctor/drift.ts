// Differences from the program. They come from the plans that an update follows, so whatever keelson sets is checked.
import {
  applyControlPlane,
  applyWorker,
  type ClusterAccess,
  type Intent,
  type Operation,
  pendingClusterServices,
  type ReachableHost,
} from "../../bootstrap/index.ts";
import { declaredLabels } from "../../bootstrap/networking/services/declared-labels.ts";
import { isNeededByKubelet } from "../../bootstrap/phases/plan/kubelet-needs.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { accessTo } from "../stack/access.ts";
import type { StackCluster } from "../stack/clusters.ts";
import type { Checks } from "./checks.ts";
import type { Finding } from "./finding.ts";
import { isLoginFailure } from "./logins.ts";

/** What the plans of one cluster need. */
export interface Planning {
  readonly checks: Checks;
  readonly operation: Operation;
  readonly known: StackCluster;
  /** Undefined if the API server does not respond. The hosts are then compared without their Nodes. */
  readonly access: ClusterAccess | undefined;
}

/** Reports what an update would change on a worker, even if its Node is Ready. */
export function checkWorkerDrift(planning: Planning, host: ReachableHost): Promise<unknown> {
  const { known, access } = planning;
  const request = {
    cluster: known.cluster,
    clusterId: known.identity.clusterId,
    caCertificate: known.identity.ca.certificate,
    access: access ?? accessTo(known, ""),
    host,
    isInspected: true,
  };
  return planning.checks.run(`the plan of ${host.name}`, "pending", () =>
    preview(planning, `hosts/${host.name}/plan.json`, (operation) => applyWorker(operation, request)),
  );
}

/**
 * Reports what an update would change in the control plane, on each of its hosts that can be reached.
 *
 * @param isHealthy if not, an error of the plan may be the cause of that
 */
export function checkControlPlaneDrift(planning: Planning, isHealthy: boolean): Promise<unknown> {
  const { known, access } = planning;
  const { cluster, identity, hosts, hosting } = known;
  const { hosted } = cluster;
  const request = { cluster, identity, hosts, exists: true };
  const apply = async (operation: Operation): Promise<unknown> => {
    const admin = access && { kubeconfig: access.kubeconfig, expires: "" };
    if (hosted === undefined || hosting === undefined)
      return applyControlPlane(operation, { ...request, admin });
    const { pendingHostedControlPlane } = await import("../../bootstrap/control-plane/hosted/index.ts");
    const own = { ...request, ...hosting, cluster: { ...cluster, hosted } };
    for (const intent of (await pendingHostedControlPlane(operation, own)) ?? []) operation.onIntent(intent);
    return undefined;
  };
  return planning.checks.run("the plan of the control plane", isHealthy ? "pending" : "control-plane", () =>
    preview({ ...planning, access: isHealthy ? access : undefined }, "control-plane-plan.json", apply),
  );
}

/** Reports the objects of the pod network, kube-proxy and CoreDNS that are missing or changed. */
export function checkServicesDrift(
  { checks, operation, known }: Planning,
  access: ClusterAccess,
): Promise<unknown> {
  const { cluster, hosts, workers } = known;
  const labels = declaredLabels(cluster.controlPlane, [...hosts, ...workers]);
  return checks.run("the system services", "pending", async () => {
    const intents = await pendingClusterServices(operation, {
      cluster,
      clusterId: known.identity.clusterId,
      access,
      labels,
    });
    if (intents) checks.keep("system-services-plan.json", intents);
    return differences(intents ?? [], known).map((finding) => ({ ...finding, explains: ["services"] }));
  });
}

interface Planned extends Intent {
  /** The title of its phase. @default - it belongs to none */
  readonly phase?: string | undefined;
}

/** A plan that ends with an error has still found the differences before it. */
async function preview(
  { checks, operation, known, access }: Planning,
  file: string,
  apply: (operation: Operation) => Promise<unknown>,
): Promise<readonly Finding[]> {
  const intents: Planned[] = [];
  try {
    await apply({
      ...operation,
      onIntent: (intent, phase) => {
        if (access !== undefined || intent.kind !== "node") intents.push({ ...intent, phase });
      },
      onDeferred: ({ host }) => {
        checks.skip(`the plan of ${host}`, "the host is unreachable, or too unhealthy to be changed");
      },
    });
  } catch (error) {
    const lacksApi = !access && KeelsonError.is(error) && error.code === "KEELSON_API_UNAVAILABLE";
    // Both are findings already.
    if (!lacksApi && !isLoginFailure(error)) throw error;
    checks.skip("the rest of the control plane's plan", "it needs the API server and every host");
  } finally {
    checks.keep(file, intents);
    checks.findings.push(...differences(intents, known));
  }
  return [];
}

/** One finding for each host. An update does not repair what it only waits for, so the other checks report that. */
function differences(intents: readonly Planned[], { workers }: StackCluster): readonly Finding[] {
  const changes = intents.filter(({ kind }) => kind !== "wait");
  return [...Map.groupBy(changes, ({ host }) => host)].map(([where, own]) => {
    const steps = [...new Set(own.map(({ what }) => what))];
    return {
      code: "KEELSON_DRIFT",
      kind: "drift",
      where,
      message: own.some(({ kind }) => kind === "join")
        ? "the host is not part of the cluster: it was reset or reinstalled, has lost its data, or has not joined yet"
        : `differs from the program; the next update would ${steps.join("; ")}`,
      sparesNode: own.every(({ phase }) => phase !== undefined && !isNeededByKubelet(phase)),
      // Starting a service again does not help while it fails by itself.
      ...(own.every(({ kind }) => kind === "start") && { explainedBy: [`unit ${where}`] }),
      ...(workers.some(({ name }) => name === where) ? withRefresh : plain),
    };
  });
}

const plain = { fix: "Run `pulumi up`", run: ["up"] } as const;

const withRefresh = {
  fix: "Run `pulumi up --refresh`. Without that option, an update does not log in to a worker whose Node is Ready",
  run: ["up", "--", "--refresh"],
} as const;
