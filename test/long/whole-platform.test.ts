import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { at } from "../../constructs/values/parts.ts";
import { type KubeClient, kubeClient } from "../../kube/client.ts";
import { localMachines } from "../../machines/index.ts";
import { standardAlerts } from "../../platform/monitoring/alerts.ts";
import { dashboard } from "../../platform/monitoring/dashboard.ts";
import { fleetName } from "../../stacks/components/fleet-name.ts";
import type { Changes } from "../e2e/programs/whole-platform/index.ts";
import { succeed } from "../support/command.ts";
import { during, eventually, type Reply, send } from "../support/gateway-requests.ts";
import { describeLong } from "../support/long.ts";
import { startPebble } from "../support/pebble.ts";
import { pulumiStack } from "../support/pulumi-cli.ts";
import { skipWithoutLocalMachines } from "../support/skip.ts";

const project = "whole-platform";
const machinesOf = fleetName(project, "test");
const [shop, notes, api] = [
  "https://shop.example.com/",
  "http://notes.example.com/",
  "https://api.example.com/",
];
const canary = "/apis/flagger.app/v1beta1/namespaces/shop/canaries/api-release";

describeLong("Every part of a platform, on one control plane and one worker", () => {
  const pulumi = pulumiStack(project, "test");
  let client: KubeClient | undefined;
  let door: { readonly address: string; readonly ca: string };

  before(async function () {
    skipWithoutLocalMachines(this);
    this.timeout(3_600_000);
    succeed(await pulumi(["stack", "init"]));
    await up({});
    const { stdout } = succeed(await pulumi(["stack", "output", "--json", "--show-secrets"]));
    const { kubeconfig, gateway } = JSON.parse(stdout) as Record<"kubeconfig" | "gateway", string>;
    client = await kubeClient({ kubeconfig });
    await eventually(async () => {
      const ca = await read("/api/v1/namespaces/keelson-certificates/secrets/authority", "data", "ca.crt");
      door = { address: gateway, ca: Buffer.from(ca as string, "base64").toString() };
    });
  });

  after(async () => {
    client?.close();
    for (const machine of await localMachines().list(machinesOf)) await localMachines().destroy(machine);
    await rm(join(import.meta.dirname, "../e2e/programs", project, "Pulumi.test.yaml"), { force: true });
  });

  async function up(changes: Changes): Promise<void> {
    succeed(
      await pulumi(["up", "--yes", "--skip-preview"], { env: { TEST_CHANGES: JSON.stringify(changes) } }),
    );
  }

  const read = async (path: string, ...keys: readonly string[]): Promise<unknown> =>
    at(await client?.find(path), ...keys);
  const get = (url: string): Promise<Reply> => send({ ...door, url });
  const failed = (replies: readonly Reply[]): readonly Reply[] =>
    replies.filter(({ status }) => status !== 200);
  const says = (url: string, what: RegExp, seconds?: number): Promise<void> =>
    eventually(async () => {
      assert.match((await get(url)).text, what);
    }, seconds);
  const becomes = (path: string, field: string, value: unknown): Promise<void> =>
    eventually(async () => {
      assert.equal(await read(path, "status", field), value);
    }, 240);
  const query = (text: string): string =>
    `http://metrics.example.com/api/v1/query?query=${encodeURIComponent(text)}`;

  it("answers by HTTPS with a certificate of the cluster's authority, and sends HTTP there", async () => {
    await says(shop, /"pod":"web-/);
    const { status, location } = await get("http://shop.example.com/cart?a=1");
    assert.deepEqual([status, location], [301, `${shop}cart?a=1`]);
  });

  it("has nothing to do in a second run", async () => {
    succeed(await pulumi(["preview", "--expect-no-changes"]));
  });

  it("scales under load", async () => {
    await during(
      { ...door, url: shop },
      () => becomes("/apis/apps/v1/namespaces/shop/deployments/web", "readyReplicas", 3),
      10,
    );
  });

  it("cuts off slow answers, eager clients and failing programs", async () => {
    assert.equal((await get(notes)).status, 504);
    const eager = await Promise.all(Array.from({ length: 20 }, () => get("http://limited.example.com/")));
    assert.deepEqual(new Set(eager.map(({ status }) => status)), new Set([200, 429]));
    assert.equal((await get("http://fused.example.com/")).status, 200);
    await during({ ...door, url: "http://fused.example.com/entries" }, () =>
      says("http://fused.example.com/", /Service Unavailable/),
    );
  });

  it("finds what pods have printed", async () => {
    await says(
      `http://logs.example.com/select/logsql/query?query=kubernetes.pod_namespace:shop`,
      /listens on :8080/,
    );
  });

  it("takes a broken version back at its first step", async () => {
    await says(api, /"first"/);
    const replies = await during({ ...door, url: `${api}entries` }, async () => {
      await up({ version: "broken" });
      await becomes(canary, "phase", "Failed");
    });

    const bad = failed(replies);
    const meanwhile = replies.indexOf(bad.at(-1)!) - replies.indexOf(bad[0]!) + 1;
    console.log(`      ${bad.length} of ${meanwhile} requests met the broken version`);
    assert.ok(bad.length > 0 && bad.length <= meanwhile / 10 + 2);
    await says(query('ALERTS{alertname="RolloutFailed"}'), /api-release/);
  });

  it("has metrics of apps, for every panel and for every alert, and sends alerts", async () => {
    const panels = dashboard.rows.flatMap((row) => row.panels.map(({ expr }) => expr[0]));
    const watched = Object.values(standardAlerts).flatMap(
      ({ when }) => when.match(/[a-z]+(_[a-z]+)+(\{.*?\})?/g) ?? [],
    );
    for (const text of ['example_requests_total{app="web"}', ...panels, ...watched]) {
      await says(query(text), /"result":\[\{/).catch((cause: unknown) =>
        assert.fail(`${text}: ${String(cause)}`),
      );
    }
    await says(query("up == 0"), /"result":\[\]/);
    await says("http://metrics.example.com/vmui/custom-dashboards", /Fullest disk/);
    await says(`${notes}entries`, /Alerts arrive/);
  });

  for (const rollout of ["canary", "blueGreen"] as const) {
    it(`takes a good version through ${rollout} without a failed request`, async () => {
      const replies = await during({ ...door, url: api }, async () => {
        await up({ version: rollout, rollout });
        await says(api, new RegExp(`"pod":"api-release-primary.*"${rollout}"`), 240);
        await becomes(canary, "phase", "Succeeded");
      });
      console.log(`      ${replies.length} requests`);
      assert.deepEqual(failed(replies), []);
    });
  }

  it("keeps other services answering while a rollout and parts go and come back", async () => {
    const replies = await during({ ...door, url: shop }, async () => {
      await up({ rollout: "none", platform: { rollouts: false, metrics: false } });
      await says(api, /"pod":"api-(?!release)/);
      assert.equal(await read("/api/v1/namespaces/keelson-rollouts"), undefined);
      await up({});
      await says(api, /api-release-primary/);
    });
    assert.deepEqual(failed(replies), []);
  });

  it("keeps its address while the worker has no power, and the data of its volumes", async () => {
    await send({ ...door, url: `${notes}entries`, body: "before the dark" });

    await localMachines().powerOff(`${machinesOf}-lab-w1`);
    await says(shop, /"pod":"web-/);
    await localMachines().start(`${machinesOf}-lab-w1`);

    await says(`${notes}entries`, /before the dark/, 300);
  });

  it("exchanges its authority for the user's own, and that for ACME", async () => {
    const pebble = await startPebble(door.address.replace(/\d+$/, "1"), door.address);
    try {
      const { certificate, key, server } = pebble;
      await up({ platform: { certificates: { authority: { certificate, key } } } });
      door = { ...door, ca: certificate };
      await says(shop, /"pod":"web-/);

      // cert-manager asks for its own proof first, so the cluster's DNS must lead to the gateway.
      const host = "traefik.keelson-gateway.svc.cluster.local";
      await up({
        host,
        platform: {
          certificates: { acme: { email: "ops@example.com", server, caCertificate: certificate } },
        },
      });
      door = { ...door, ca: await pebble.root() };
      await says(`https://${host}/`, /"pod":"web-/);
    } finally {
      await pebble.stop();
    }
  });
});
