import { openClient, openOperation } from "../../bootstrap/index.ts";
import { accessTo } from "./access.ts";
import { dropManagers } from "../../delivery/field-ownership/field-managers.ts";
import { openSession, type Session } from "../../delivery/api/session.ts";
import { findSameObject } from "../../delivery/health/wait-for-deletion.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { formerManagers } from "../../internal/kube/pulumi-managers.ts";
import { chooseCluster, clustersIn, resourcesIn } from "./clusters.ts";
import type { OpenStack } from "./open-stack.ts";
import { withPool } from "./with-pool.ts";
import { fieldManagerOutput } from "../../stacks/pulumi-internals/kubernetes-state.ts";

const cleanupMs = 30_000;
const rerunAdvice =
  "If this cluster's resources failed, run the same command again. A plain `pulumi up` cannot take over the remaining objects.";

/**
 * Runs the update in which a stack takes over a cluster whose state was lost, and returns its exit code. Pulumi gives
 * each object a random field manager that only the state records. The lost state's field managers would conflict with
 * every later change, so this update forces the conflicts and then removes those managers.
 */
export async function takeOverObjects(
  stack: OpenStack,
  {
    clusters,
    preview,
    signal,
  }: { readonly clusters: readonly string[]; readonly preview: boolean; readonly signal: AbortSignal },
  update: () => Promise<number>,
): Promise<number> {
  process.env["PULUMI_K8S_ENABLE_PATCH_FORCE"] = "true";
  const exitCode = await update();
  if (preview) return exitCode;
  if (exitCode !== 0) process.stderr.write(`${rerunAdvice}\n`);
  try {
    // The objects that an interrupted update did apply would otherwise reject every later change.
    await dropFormerManagers(stack, clusters, signal.aborted ? AbortSignal.timeout(cleanupMs) : signal);
  } catch (error) {
    // The failed update has already reported why the cluster is missing.
    if (exitCode === 0) throw error;
  }
  return exitCode;
}

async function dropFormerManagers(
  { openPulumi, stackFlags }: OpenStack,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const exported = await openPulumi().read(["stack", "export", "--show-secrets", ...stackFlags]);
  const clusters = clustersIn(exported).filter(({ cluster }) => names.includes(cluster.name));
  // Of several, the program may declare only some.
  if (clusters.length === 0) chooseCluster(clustersIn(exported), names[0]);
  const objects = resourcesIn(exported).filter(
    ({ type }) => type.startsWith("kubernetes:") && !type.endsWith("Patch"),
  );
  for (const { cluster, kubeconfig = "", hosts } of clusters)
    await withPool(async (pool) => {
      const access = accessTo({ cluster, hosts }, kubeconfig);
      const client = await openClient(openOperation({ pool, signal }), access);
      const session = openSession({ name: cluster.name, client }, [], { signal });
      try {
        for (const { outputs } of objects) await takeOver(session, outputs);
      } finally {
        client.close();
      }
    });
}

async function takeOver(session: Session, outputs: unknown): Promise<void> {
  const { [fieldManagerOutput]: own, ...recorded } = (outputs ?? {}) as KubeObject & {
    readonly [fieldManagerOutput]?: string;
  };
  if (own === undefined) return;
  // An object with a different UID means that the resource is in another cluster of the stack.
  const live = await findSameObject(session, recorded);
  if (live !== undefined)
    await dropManagers(session, live, formerManagers(live.metadata.managedFields ?? [], own));
}
