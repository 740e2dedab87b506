import assert from "node:assert/strict";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { appAnswers, askApi, watchApp, workerLabels } from "../../support/clouds/cloud-cluster.ts";
import { CloudMachines } from "../../support/clouds/cloud-machines.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { OpenstackApi } from "../../support/clouds/openstack-api.ts";
import { openstackPlugin } from "../../support/clouds/openstack-plugin.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import type { Watched } from "../../support/apps/watch.ts";

describeLong("a cluster with three control plane hosts on OpenStack, with the real Pulumi plugin", () => {
  let api: OpenstackApi;
  let stack: CloudStack;
  let kubeconfig: string;
  let balancers: { readonly controlPlane: string; readonly general: string };
  let resize: Watched;
  const sizes = (): Promise<readonly unknown[]> =>
    workerLabels(kubeconfig, "node.kubernetes.io/instance-type");

  before(async function () {
    skipWithoutLocalMachines(this);
    api = await OpenstackApi.start(new CloudMachines("openstack"));
    stack = await CloudStack.open("test/e2e/programs/cloud-openstack", {
      ...api.env,
      PATH: await openstackPlugin(),
    });
    // The range of this computer's addresses on the machines' networks.
    await stack.set({ sshFrom: "10.128.0.0/10" });
  });

  after(async () => {
    await api.stop();
    await stack.forget();
  });

  it("is previewed, and comes up with an app and an API that answer at load balancers", async () => {
    succeed(await stack.pulumi("preview"));
    await stack.up();

    kubeconfig = await stack.output("kubeconfig");
    balancers = await stack.output("loadBalancers");
    await appAnswers(balancers.general, 80);
    assert.equal(/server: (.*)/.exec(kubeconfig)?.[1], `https://${balancers.controlPlane}:6443`);
    assert.deepEqual(await sizes(), ["m1.medium"]);
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("scales to three workers, and replaces a lost machine", async () => {
    const { id } = api.server("edge-general-1");
    await stack.set({ workers: 3 });
    await stack.up();
    await api.lose("edge-general-1");

    await stack.up("--refresh");

    assert.notEqual(api.server("edge-general-1").id, id);
    assert.deepEqual(await sizes(), ["m1.medium", "m1.medium", "m1.medium"]);
    // The lost machine had all of the app's pods, and this engine does not wait for them.
    await appAnswers(balancers.general, 80);
  });

  it("changes to two workers of another size", async () => {
    const watched = watchApp(balancers.general);
    await watched.answered;
    await stack.set({ workers: 2, size: "m1.large" });
    const preview = await stack.pulumi("preview");

    await stack.up().finally(() => void watched.end());

    resize = await watched.end();
    console.log(`      ${resize.failures.length} of ${resize.asked} requests failed`);
    assert.deepEqual(await sizes(), ["m1.large", "m1.large"]);
    succeed(preview);
  });

  it("stays reachable with the same kubeconfig when the first control plane host is lost", async () => {
    await api.lose("edge-cp1");

    const probe = (): Promise<unknown> =>
      askApi(kubeconfig, { path: "/api/v1/nodes", timeoutMs: 5000 }).catch(() => undefined);
    await waitFor({ what: "the API to answer", deadlineMs: 60_000, probe });
  });

  it("leaves nothing behind", async () => {
    succeed(await stack.pulumi("destroy", "--yes"));

    assert.deepEqual(api.list(), []);
  });

  // This test comes last, because a failure skips the rest of the file.
  it("failed no request while its workers were replaced", () => {
    assert.deepEqual(resize.failures, []);
  });
});
