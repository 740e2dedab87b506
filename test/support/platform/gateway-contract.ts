import assert from "node:assert/strict";
import type { GatewayImplementation } from "../../../clusters/profile.ts";
import { at, listAt } from "../../../constructs/values/manifest-fields.ts";
import { localMachines } from "../../../internal/machines/index.ts";
import { during, eventually } from "./gateway-requests.ts";
import { startPebble } from "./pebble.ts";
import { api, failed, notes, type PlatformLab, podinfo, query, shop } from "./platform-lab.ts";

// Tests that every gateway implementation of the platform must pass.

const canary = "/apis/flagger.app/v1beta1/namespaces/shop/canaries/api-release";

export function itRoutes(lab: PlatformLab): void {
  it("serves HTTPS with a certificate from the cluster's CA, and redirects HTTP to it", async () => {
    await lab.expectBody(shop, podinfo);
    const { status, location } = await lab.get("http://shop.example.com/cart?a=1");
    assert.deepEqual([status, location], [301, `${shop}cart?a=1`]);
  });

  it("routes requests by host, method and whole path segments", async () => {
    await lab.expectBody(`${shop}api/info`, /"store-/);
    await lab.expectBody(`${shop}env`, /HOSTNAME=web-/);
    await lab.expectBody("http://limited.example.com/", podinfo);
    assert.equal((await lab.get("http://other.example.com/")).status, 404);
  });

  it("times out slow responses", async () => {
    assert.equal((await lab.get(notes)).status, 504);
  });

  it("has nothing to do in a second run", async () => {
    await lab.pulumi("preview", "--expect-no-changes");
  });
}

export function itRollsOut(lab: PlatformLab, gateway: GatewayImplementation): void {
  it("rolls back a broken version at its first step", async () => {
    await lab.expectBody(api, /"first"/);
    const replies = await during({ ...lab.ingress, url: `${api}healthz` }, async () => {
      await assert.rejects(lab.up({ version: "broken" }), /Flagger has rolled the new version back/);
      await lab.becomes(canary, "phase", "Failed");
    });

    const bad = failed(replies);
    const meanwhile = replies.indexOf(bad.at(-1)!) - replies.indexOf(bad[0]!) + 1;
    console.log(
      `      ${bad.length} of ${meanwhile} requests met the broken version; ${replies.length} in all`,
    );
    // Traefik uses weighted round robin. Envoy picks at random, so allow three standard deviations.
    const slack = gateway === "traefik" ? 2 : 3 * Math.sqrt(meanwhile * 0.1 * 0.9);
    assert.ok(bad.length > 0 && bad.length <= meanwhile / 10 + slack);
    assert.match(
      JSON.stringify(await lab.read("/api/v1/namespaces/shop/events")),
      /error-percent [\d.]+ > 1/,
    );
  });

  it("takes a good version through its steps without a failed request", async () => {
    await assertRolloutSucceeds(lab, "canary");
    await lab.expectBody(query('last_over_time(ALERTS{alertname="RolloutFailed"}[10m])'), /api-release/);
  });
}

export function itGainsRollout(lab: PlatformLab): void {
  it("keeps answering while a service gets a rollout", async () => {
    await lab.keepsAnswering([api, shop], async () => {
      await lab.up({ rollout: "canary", platform: { rollouts: true, metrics: true } });
      await lab.expectBody(api, /api-release-primary/);
    });
  });
}

export function itLosesRollout(lab: PlatformLab): void {
  it("keeps answering while a service's rollout and two add-ons are removed", async () => {
    await lab.keepsAnswering([api, shop], async () => {
      await lab.up({ rollout: "none", platform: { rollouts: false, metrics: false } });
      await lab.expectBody(api, /"api-(?!release)/);
      assert.equal(await lab.read("/api/v1/namespaces/keelson-rollouts"), undefined);
    });
  });
}

export async function assertRolloutSucceeds(
  lab: PlatformLab,
  rollout: "canary" | "blueGreen",
): Promise<void> {
  await lab.keepsAnswering([api], async () => {
    await lab.up({ version: rollout, rollout });
    await lab.expectBody(api, new RegExp(`"api-release-primary.*"${rollout}"`, "s"), 180);
    await lab.becomes(canary, "phase", "Succeeded");
  });
}

/** For a lab with two workers. */
export function itFailsOver(lab: PlatformLab): void {
  const pods = async (): Promise<string> =>
    JSON.stringify(
      await lab.read(
        "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices?labelSelector=kubernetes.io/service-name=web",
      ),
    );

  it("moves its address off a worker without power, and fails no request from then on", async () => {
    const [announced] = listAt(
      await lab.read(
        "/apis/metallb.io/v1beta1/servicel2statuses?labelSelector=metallb.io/service-name=traefik",
      ),
      "items",
    );
    const node = String(at(announced, "status", "node"));
    await eventually(async () => {
      assert.match(await pods(), /^(?!.*"ready":false)(?=.*"nodeName":"w1")(?=.*"nodeName":"w2")/);
    });
    const told = Date.now();
    await localMachines().powerOff(lab.machine(node));

    // Send requests until Kubernetes has marked the node's endpoints as not ready.
    const replies = await during({ ...lab.ingress, url: shop }, () =>
      eventually(async () => {
        assert.match(await pods(), /"ready":false,"serving":false,"terminating":false/);
      }),
    );
    await localMachines().start(lab.machine(node));

    const moved = Math.min(...replies.filter(({ status }) => status === 200).map(({ ended }) => ended));
    const later = replies.filter(({ began }) => began >= moved);
    const slowest = Math.max(...later.map(({ began, ended }) => ended - began));
    console.log(
      `      moved in ${moved - told} ms; then ${failed(later).length} of ${later.length} failed, the slowest took ${slowest} ms`,
    );
    await eventually(async () => {
      assert.doesNotMatch(
        JSON.stringify(await lab.read("/apis/discovery.k8s.io/v1/endpointslices")),
        /"ready":false/,
      );
    });
    assert.ok(later.length > 0);
    assert.deepEqual(failed(later), []);
  });
}

/** Changes the host name of the lab's shop. */
export function itSwitchesIssuers(lab: PlatformLab): void {
  it("switches from its own CA to the user's, and then to ACME", async () => {
    const pebble = await startPebble(lab.ingress.address.replace(/\d+$/, "1"), lab.ingress.address);
    try {
      const { certificate, key, server } = pebble;
      await lab.up({ platform: { certificates: { authority: { certificate, key } } } });
      lab.ingress.ca = certificate;
      await lab.expectBody(shop, podinfo);

      // cert-manager checks the challenge itself first, so the name must resolve to the gateway inside the cluster.
      const host = "traefik.keelson-gateway.svc.cluster.local";
      const acme = { email: "ops@example.com", server, caCertificate: certificate };
      await lab.up({ host, platform: { certificates: { acme } } });
      lab.ingress.ca = await pebble.root();
      await lab.expectBody(`https://${host}/`, podinfo, 120);
      await lab.expectBody("http://api.example.com/", /api-release-primary/);
    } finally {
      await pebble.stop();
    }
  });
}
