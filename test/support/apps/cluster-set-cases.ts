import assert from "node:assert/strict";
import { type KubeClient, kubeClient } from "../../../internal/kube/client.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import type { pulumiStack } from "../engine/pulumi-cli.ts";
import { succeed } from "../harness/command.ts";
import { type Answer, ask, dependencyReply } from "./app-answers.ts";

const slices = "/apis/discovery.k8s.io/v1/namespaces/keelson-clusterset/endpointslices";
const services = "/api/v1/namespaces/keelson-clusterset/services";
const clientPods = "/api/v1/namespaces/clients/pods";
const ports = { web: 30_082, other: 30_083 };

/** The deployed stack of the program `local-fleet`. */
interface Members {
  readonly pulumi: ReturnType<typeof pulumiStack>;
  readonly workerOf: (cluster: string) => string;
  readonly kubeconfigOf: (cluster: string) => string;
}

/** The tests of the service that cluster "one" exports to cluster "two". The last one removes the export. */
export function itServesAcrossClusters({ pulumi, workerOf, kubeconfigOf }: Members): void {
  /** The service's response to a client in a cluster, or the client's error. */
  const heard = async (cluster: string, client: keyof typeof ports): Promise<string> => {
    const text = await ask({ address: workerOf(cluster), port: ports[client] });
    return dependencyReply(JSON.parse(text) as Answer, "api");
  };
  const waitForReply = (cluster: string, client: keyof typeof ports, wanted: RegExp): Promise<string> => {
    let last = "";
    return waitFor({
      what: `the client "${client}" in ${cluster} to receive ${String(wanted)}`,
      // The kubelet updates CoreDNS's ConfigMap volume within 90 s, and CoreDNS reloads it every 30 s.
      deadlineMs: 240_000,
      probe: async () => {
        last = await heard(cluster, client).catch(String);
        return wanted.test(last) ? last : undefined;
      },
      diagnose: () => Promise.resolve(last),
    });
  };
  const inCluster = async <Result>(cluster: string, work: (client: KubeClient) => Promise<Result>) => {
    const client = await kubeClient({ kubeconfig: kubeconfigOf(cluster) });
    try {
      return await work(client);
    } finally {
      client.close();
    }
  };
  const namesAt = async (cluster: string, path: string): Promise<readonly string[]> => {
    const found = await inCluster(cluster, (client) =>
      client.find<{ items: readonly { metadata: { name: string } }[] }>(path),
    );
    return (found?.items ?? []).map(({ metadata }) => metadata.name);
  };

  it("responds at its cluster set name, from both clusters", async () => {
    await waitForReply("two", "web", /^api$/);
    await waitForReply("one", "web", /^api$/);

    assert.deepEqual(await namesAt("two", slices), ["api--orders-one"]);
    assert.deepEqual(await namesAt("one", slices), []);
  });

  it("does not respond to workloads that do not declare uses", async () => {
    // Each replica of CoreDNS reloads at its own time, so a lookup can still fail after another one has succeeded.
    const repliedOrBlocked = /^api$|^Get .*(deadline|Timeout)/;
    for (const cluster of ["two", "one"])
      assert.notEqual(await waitForReply(cluster, "other", repliedOrBlocked), "api");
  });

  it("has no changes in a second preview", async () => {
    const { output } = succeed(await pulumi(["preview", "--expect-no-changes"]));
    assert.doesNotMatch(output, /EndpointSlice/);
  });

  it("is removed everywhere when it is no longer exported, as previewed", async () => {
    const env = { TEST_EXPORTED: "no" };
    const { output } = succeed(await pulumi(["preview"], { env }));
    assert.match(output, /EndpointSlice.*two\/all\/orders\/api\/one.*delete/);

    succeed(await pulumi(["up", "--yes"], { env }));

    assert.deepEqual(await namesAt("two", slices), []);
    assert.deepEqual(await namesAt("two", services), []);
    // The client keeps its connection alive, and an established connection outlives its Service.
    await inCluster("two", (client) => client.request({ method: "DELETE", path: clientPods }));
    await waitForReply("two", "web", /no such host/);
  });
}
