import assert from "node:assert/strict";
import { quote } from "../../../internal/shell/quote.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { CloudMachines } from "../../support/clouds/cloud-machines.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { type EmulatedCloud, emulatedClouds, serverCount } from "../../support/clouds/emulated-clouds.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

/** Its pods need a node each, because they have the same host port. */
const deployment = {
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "work", namespace: "kube-system" },
  spec: {
    replicas: 1,
    selector: { matchLabels: { app: "work" } },
    template: {
      metadata: { labels: { app: "work" } },
      spec: {
        nodeSelector: { "keelson.dev/pool": "batch" },
        tolerations: [{ key: "batch", operator: "Exists" }],
        terminationGracePeriodSeconds: 1,
        containers: [
          { name: "work", image: "keelson.dev/demo:1", ports: [{ containerPort: 8080, hostPort: 8080 }] },
        ],
      },
    },
  },
};

for (const cloud of emulatedClouds) {
  describeLong(`keelson autoscale on ${cloud.name}`, () => {
    const machines = new CloudMachines(`scale-${cloud.name}`);
    let api: Awaited<ReturnType<EmulatedCloud["start"]>>["api"];
    let stack: CloudStack;

    const kubectl = (args: string, input = ""): Promise<string> =>
      machines.run(
        String(api.server("edge-cp1").id),
        `echo ${quote(input)} | kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system ${args}`,
      );
    const autoscale = async (...args: readonly string[]): Promise<string> =>
      succeed(await stack.keelson("autoscale", ...args)).output;
    /** Waits for the scheduler's verdict on each pod. */
    const scheduled = (...wanted: readonly string[]): Promise<unknown> => {
      const read = (): Promise<string> =>
        kubectl(
          `get pods -l app=work -o 'jsonpath={.items[*].status.conditions[?(@.type=="PodScheduled")].status}'`,
        );
      const probe = async (): Promise<unknown> =>
        (await read()).split(" ").toSorted().join() === wanted.join() || undefined;
      return waitFor({ what: `the pods to be ${wanted.join()}`, deadlineMs: 120_000, probe, diagnose: read });
    };

    before(async function () {
      skipWithoutLocalMachines(this);
      const started = await cloud.start(machines);
      ({ api } = started);
      stack = await CloudStack.open("test/e2e/programs/cloud-autoscale", started.env);
      await stack.set({ cloud: cloud.name, size: cloud.size });
      await stack.up();
    });

    after(async () => {
      await api.stop();
      await stack.forget();
    });

    it("only reports its decision in a dry run", async () => {
      await kubectl("create -f -", JSON.stringify(deployment));
      await scheduled("False");

      const { stdout } = succeed(await stack.keelson("autoscale", "--preview", "--json"));

      const reason = "1 Pending pod needs a new node";
      assert.deepEqual(JSON.parse(stdout.split("\n")[0]!), {
        type: "pool",
        cluster: "edge",
        pool: "batch",
        from: 0,
        to: 1,
        reason,
      });
      assert.equal(serverCount(api), 1);
    });

    it("names a quota that stops it, and then grows the pool from zero", async () => {
      api.quota = 1;
      assert.match((await stack.keelson("autoscale")).output, /quota of the cloud account is exhausted/);
      api.quota = Infinity;

      await autoscale();

      await scheduled("True");
      assert.equal(serverCount(api), 2);
    });

    it("grows the pool up to its maximum, and a later update keeps the count", async () => {
      await kubectl("scale deployment work --replicas 3");
      await scheduled("False", "False", "True");

      assert.match(
        await autoscale(),
        /grows from 1 to 2[^]*stays Pending: pool "batch" would exceed its maximum of 2/,
      );

      await scheduled("False", "True", "True");
      succeed(await stack.pulumi("preview", "--expect-no-changes"));
    });

    it("shrinks the pool after the delay, and keeps the pod that is left", async () => {
      await kubectl("scale deployment work --replicas 1");
      await scheduled("True");
      assert.match(await autoscale(), /stays at 2: node "batch-2.*" is not needed/);

      assert.match(await autoscale("--scale-down-after", "0"), /shrinks from 2 to 1/);

      await scheduled("True");
      assert.equal(serverCount(api), 2);
    });

    it("shrinks the pool to zero", async () => {
      await kubectl("delete deployment work --cascade=foreground");

      assert.match(await autoscale("--scale-down-after", "0"), /shrinks from 1 to 0/);

      assert.equal(serverCount(api), 1);
    });

    it("leaves nothing behind", async () => {
      succeed(await stack.pulumi("destroy", "--yes"));

      assert.deepEqual(api.list(), []);
    });
  });
}
