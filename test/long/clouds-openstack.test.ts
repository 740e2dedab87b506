import assert from "node:assert/strict";
import { appAnswers, watchApp, workerLabels } from "../support/clouds/cloud-cluster.ts";
import { CloudMachines } from "../support/clouds/cloud-machines.ts";
import { CloudStack } from "../support/clouds/cloud-stack.ts";
import { OpenstackApi } from "../support/clouds/openstack-api.ts";
import { openstackPlugin } from "../support/clouds/openstack-plugin.ts";
import { succeed } from "../support/command.ts";
import { describeLong } from "../support/long.ts";
import { skipWithoutLocalMachines } from "../support/skip.ts";

describeLong("a cluster with three control planes on OpenStack, by Pulumi's plugin", () => {
  let api: OpenstackApi;
  let stack: CloudStack;
  let kubeconfig: string;
  const sizes = (): Promise<readonly unknown[]> =>
    workerLabels(kubeconfig, "node.kubernetes.io/instance-type");

  before(async function () {
    skipWithoutLocalMachines(this);
    api = await OpenstackApi.start(new CloudMachines("openstack"));
    stack = await CloudStack.open("examples/openstack", { ...api.env, PATH: await openstackPlugin() });
    // Where this computer stands on the networks of its machines.
    await stack.set({ sshFrom: "10.128.0.0/10" });
  });

  after(async () => {
    await api.stop();
    await stack.forget();
  });

  it("is previewed, and comes up with an app and an API that answer at public addresses", async () => {
    succeed(await stack.pulumi("preview"));
    await stack.up();

    kubeconfig = await stack.output("kubeconfig");
    await appAnswers(api.server("edge-cp3").address);
    assert.deepEqual(await sizes(), ["m1.medium"]);
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("grows to three workers, and gets a lost machine back", async () => {
    const { id } = api.server("edge-general-1");
    await stack.set({ workers: 3 });
    await stack.up();
    await api.lose("edge-general-1");

    await stack.up("--refresh");

    assert.notEqual(api.server("edge-general-1").id, id);
    assert.deepEqual(await sizes(), ["m1.medium", "m1.medium", "m1.medium"]);
  });

  it("goes to two workers of another size without a failed request", async () => {
    const watched = watchApp(api.server("edge-cp1").address);
    await watched.answered;
    await stack.set({ workers: 2, size: "m1.large" });
    const preview = await stack.pulumi("preview");

    await stack.up().finally(() => void watched.end());

    const { asked, failures } = await watched.end();
    console.log(`      ${failures.length} of ${asked} requests failed`);
    assert.deepEqual(await sizes(), ["m1.large", "m1.large"]);
    succeed(preview);
    assert.deepEqual(failures, []);
  });

  it("leaves nothing behind", async () => {
    succeed(await stack.pulumi("destroy", "--yes", "--skip-preview"));

    assert.deepEqual(api.list(), []);
  });
});
