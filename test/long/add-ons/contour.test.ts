import assert from "node:assert/strict";
import { contour } from "../../../platform/gateway/contour.ts";
import { defaultKubernetes, resolveBundle } from "../../../internal/toolchain/index.ts";
import {
  itSwitchesIssuers,
  itFailsOver,
  itGainsRollout,
  itLosesRollout,
  itRollsOut,
  itRoutes,
} from "../../support/platform/gateway-contract.ts";
import { describeLong } from "../../support/harness/long.ts";
import { api, notes, PlatformLab, podinfo, query, shop } from "../../support/platform/platform-lab.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { describeConfinement } from "../../support/workers/confinement.ts";

describeLong("Contour replacing Traefik, on two workers", () => {
  // Otherwise the first test would compile Contour, and starve the cluster whose requests it counts.
  before(async function () {
    skipWithoutLocalMachines(this);
    this.timeout(3_600_000);
    await resolveBundle(defaultKubernetes, { extraImages: contour.images });
  });
  const lab = new PlatformLab("contour", { workers: 2, unlimited: true });

  it("takes over the address without a failed request", async () => {
    const urls = [shop, api, `${notes}entries`, "http://limited.example.com/"];
    await lab.expectBody(shop, podinfo);
    await lab.expectBody(api, /"first"/);

    await lab.keepsAnswering(urls, async () => {
      await lab.up({ platform: { gateway: { next: "contour" } } });
      await lab.becomes(
        "/apis/projectcontour.io/v1/namespaces/shop/httpproxies/calls.api.example.com",
        "currentStatus",
        "valid",
      );
      await lab.up({ platform: { gateway: { implementation: "contour" } } });
    });

    await lab.expectBody(`${shop}headers`, /X-Envoy/);
    assert.equal(await lab.read("/apis/apps/v1/namespaces/keelson-gateway/deployments/traefik"), undefined);
  });

  itRoutes(lab);
  itRollsOut(lab, "contour");

  it("does not serve the placeholder host name that keeps a rollout's Services registered", async () => {
    assert.equal((await lab.get("http://api-release.shop.invalid/")).status, 404);
  });

  it("exports request duration metrics", async () => {
    await lab.expectBody(query(`count(${contour.metrics.durations})`), /"result":\[\{/);
    console.log(`      MiB: ${JSON.stringify(await lab.memory())}`);
  });

  itLosesRollout(lab);
  itGainsRollout(lab);
  itFailsOver(lab);
  itSwitchesIssuers(lab);

  describeConfinement(lab, ["kubelet", "kube-system/canal", "keelson-gateway/contour"]);
});
