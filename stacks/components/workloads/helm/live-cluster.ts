import * as pulumi from "@pulumi/pulumi";
import type { ApiAnswer, LiveCluster } from "../../../../constructs/manifests/helm/engine.ts";
import { isHook } from "../../../../delivery/hooks.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { isKept } from "../../../../internal/kube/model/retention.ts";
import { relayGet } from "../../../../internal/kube/relay.ts";
import type { Cluster } from "../../../cluster/cluster.ts";
import { liveKubeconfig, readLive, withLiveCluster } from "../../../guard/for-each-live.ts";
import { isDrivenByFleet } from "../../../provider/backend/watched-clusters.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";
import type { LateValues } from "../../../rendering/late-values.ts";

/** What the charts of an app may read from its cluster, with the credentials that deploy them. */
export function liveCluster(cluster: Cluster, late: LateValues): LiveCluster {
  return {
    name: cluster.name,
    // `keelson fleet` rolls out what its previews have rendered.
    isPreview: pulumi.runtime.isDryRun() && !isDrivenByFleet(),
    exists: async () => (await liveKubeconfig(cluster)) !== undefined,
    get: async (paths) => {
      const answers = new Map<string, ApiAnswer>();
      await withLiveCluster(cluster, async ({ client }) => {
        for (const path of paths) answers.set(path, await relayGet(client, path));
      });
      return answers;
    },
    findRemovable: async (objects) =>
      (await readLive(cluster, objects)).filter((live) => live !== undefined).filter(showsInstallation),
    resolve: (values) => promiseOf(pulumi.all(values.map((value) => late.outputOf(value)))),
  };
}

/** Whether an object shows that its chart is installed. What an uninstall leaves behind does not. */
export function showsInstallation(object: KubeObject): boolean {
  return (
    !isHook(object) &&
    !isKept(object) &&
    !/^(Namespace|CustomResourceDefinition|PersistentVolume(Claim)?)$/u.test(object.kind)
  );
}
