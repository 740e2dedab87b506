import assert from "node:assert/strict";
import { render } from "../../constructs/testing/index.ts";
import { at, listAt } from "../../constructs/values/manifest-fields.ts";
import type { GatewayOptions } from "../../platform/gateway/options.ts";
import { planAddOns } from "../../platform/plan.ts";
import { validateAddOns } from "../../platform/validate.ts";
import { smallCluster } from "./cluster.ts";

const services = { "shop/api": 9001 };

describe("gateway.services", () => {
  it("adds a port that neither the load balancer nor the proxy's own NetworkPolicy opens", () => {
    const cloud = { ...smallCluster, managedBy: "gcp" };
    const [plan] = planAddOns({ gateway: { definitions: false, services } }, cloud);

    const app = render(plan!.render, { namespace: "keelson-gateway" });

    const [container] = listAt(app.get("Deployment"), "spec", "template", "spec", "containers");
    app.expectFindings();
    assert.deepEqual(plan?.profile.gateway?.services, services);
    assert.partialDeepStrictEqual(container?.["args"], ["--entrypoints.internal-9001.address=:9001"]);
    assert.equal(at(container, "lifecycle", "preStop", "sleep", "seconds"), 30);
    assert.deepEqual(
      listAt(container, "ports")
        .map(({ name }) => String(name))
        .toSorted(),
      ["http", "https", "internal-9001"],
    );
    app.expect("Service", {
      metadata: { name: "internal" },
      spec: { type: "ClusterIP", ports: [{ port: 9001, targetPort: "internal-9001" }] },
    });
    assert.doesNotMatch(JSON.stringify([app.get("Service", "traefik"), app.get("NetworkPolicy")]), /9001/);
  });

  const rows: Readonly<Record<string, readonly [GatewayOptions, RegExp]>> = {
    "one port for two services": [
      { services: { ...services, "shop/cart": 9001 } },
      /already assigned to \\"shop\/api/,
    ],
    "a name without a namespace": [{ services: { api: 9001 } }, /a namespace and a service name/],
    "a port that the proxy may use itself": [{ services: { "shop/api": 8082 } }, /from 9000 to 9999/],
    "a gateway without Traefik": [{ services, implementation: "contour" }, /needs Traefik/],
    "nothing while Traefik is the next gateway": [
      { services, implementation: "contour", next: "traefik" },
      /^\[\]$/,
    ],
  };
  for (const [name, [gateway, expected]] of Object.entries(rows)) {
    it(`refuses ${name}`, () => {
      assert.match(JSON.stringify(validateAddOns({ gateway }, false)), expected);
    });
  }
});
