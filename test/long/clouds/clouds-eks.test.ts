import assert from "node:assert/strict";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { askApi, workerLabels } from "../../support/clouds/cloud-cluster.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { EksService } from "../../support/clouds/eks-service.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

describeLong("an EKS cluster, with a fake AWS plugin", () => {
  let eks: EksService;
  let stack: CloudStack;
  let kubeconfig: string;
  const nodes = { path: "/api/v1/nodes" };

  before(async function () {
    skipWithoutLocalMachines(this);
    eks = new EksService();
    stack = await CloudStack.open("examples/eks", await eks.start());
    await stack.set({ image: "keelson.dev/demo:1" });
  });

  after(async () => {
    await eks.stop();
    await stack.forget();
  });

  it("previews the cost of its machines", async () => {
    assert.match(
      succeed(await stack.pulumi("preview")).output,
      /general: 1 × m7i.large, 73.00 USD per month/,
    );
  });

  it("comes up with the app on a node group", async () => {
    await stack.up();

    kubeconfig = await stack.output("kubeconfig");
    assert.deepEqual(await workerLabels(kubeconfig, "keelson.dev/cloud"), ["aws"]);
    const app = await askApi(kubeconfig, { path: "/apis/apps/v1/namespaces/shop/deployments/web" });
    assert.partialDeepStrictEqual(app, { status: { readyReplicas: 2 } });
  });

  it("accepts only IAM tokens for this cluster, and has no changes after they expire", async () => {
    const { id } = [...eks.made.values()].find(({ type }) => type.endsWith(":Cluster"))!;
    const as = async (cluster: string): Promise<string> =>
      kubeconfig.replace(/"token":"[^"]+"/, `"token":"${await eks.tokens.sign(cluster)}"`);
    await askApi(await as(id), nodes);
    await assert.rejects(askApi(await as("another"), nodes), { status: 401 });

    eks.tokens.expireAll();

    succeed(await stack.pulumi("preview", "--refresh", "--expect-no-changes"));
  });

  it("leaves the app unchanged when previewing another size, whose price is unknown", async () => {
    const { output } = succeed(await stack.pulumi("preview", "--config", "size=m7i.xlarge"));
    await stack.set({ size: "m7i.large" });

    assert.match(output, /no cost estimate, because the price lookup failed/);
    assert.doesNotMatch(output, /kubernetes.* (replace|update)/);
  });

  it("moves the app to a node group of another size before the cloud removes the old one", async () => {
    const left: string[][] = [];
    eks.beforeRemoval = async (node) => {
      // An evicted pod has finished some time before its kubelet deletes it.
      const fieldSelector = `spec.nodeName=${node},status.phase!=Succeeded,status.phase!=Failed`;
      const request = { path: "/api/v1/namespaces/shop/pods", query: { fieldSelector } };
      const { items } = await askApi<{ items: { metadata: { name: string } }[] }>(kubeconfig, request);
      left.push(items.map(({ metadata }) => metadata.name));
    };
    await stack.set({ size: "m7i.xlarge" });

    const { output } = await stack.up();

    eks.beforeRemoval = undefined;
    assert.deepEqual(left, [[]], output);
  });

  it("gets a new token when its own is revoked", async () => {
    await askApi(kubeconfig, {
      method: "DELETE",
      path: "/api/v1/namespaces/kube-system/secrets/keelson-admin",
    });
    const probe = (): Promise<true | undefined> =>
      askApi(kubeconfig, nodes).then(
        () => undefined,
        () => true,
      );
    await waitFor({ what: "the API server to forget the token", deadlineMs: 60_000, probe });

    const { output } = await stack.up();

    await askApi(await stack.output("kubeconfig"), nodes);
    assert.doesNotMatch(output, /replac/);
  });

  it("is destroyed completely without a valid IAM token", async () => {
    eks.tokens.expireAll();

    succeed(await stack.pulumi("destroy", "--yes"));

    assert.deepEqual([...eks.made.keys(), ...eks.workers], []);
  });
});
