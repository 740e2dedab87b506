import assert from "node:assert/strict";
import { waitUntilHealthy } from "../../../fleet/health/health-gate.ts";
import type { HealthGateRequest, HealthResult } from "../../../fleet/driver/backend.ts";
import { parentObject, partOfLabel, setId } from "../../../delivery/inventory/apply-set.ts";
import { digestAnnotation, releaseDigest } from "../../../delivery/inventory/digest.ts";
import type { KubeObject } from "../../../delivery/index.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { KubeError } from "../../../internal/kube/errors.ts";
import { Limiter } from "../../../internal/waiting/limiter.ts";
import { configMap } from "../../support/delivery/objects.ts";

const inventory = { name: "keelson-shop", namespace: "shop" };

describe("The health gate", () => {
  it("passes a cluster whose objects belong to the release", async () => {
    assert.deepEqual(await wait(() => [member("one", "d1")], releaseDigest(["d1"])), { state: "verified" });
  });

  it("does not take an empty set for a healthy one (Karmada #7455)", async () => {
    const verdict = await wait(() => [], releaseDigest([]));

    assert.deepEqual(verdict, {
      state: "failed",
      reason: "not healthy within deadlineSeconds: the app has no objects in the cluster",
    });
  });

  it("does not take the objects of another release for those of this one", async () => {
    const verdict = await wait(() => [member("one", "d0")], releaseDigest(["d1"]));

    assert.equal(verdict.state, "failed");
    assert.match(JSON.stringify(verdict), /some objects are missing or belong to another release/);
  });

  it("waits until they do, and restarts the soak when they become unhealthy", async () => {
    const seen: string[] = [];
    const states = ["d0", "d1", "d0", "d1"];

    const verdict = await wait(
      () => {
        const digest = states.shift() ?? "d1";
        seen.push(digest);
        return [member("one", digest)];
      },
      releaseDigest(["d1"]),
      { deadlineMs: 120_000, soakMs: 600 },
    );

    assert.equal(verdict.state, "verified");
    assert.ok(seen.length > 4 && seen.slice(3).every((digest) => digest === "d1"), seen.join());
  });

  it("holds the limiter during a check, but not during the soak", async () => {
    const limiter = new Limiter(1);
    const looks: string[] = [];
    const soak = (name: string): Promise<HealthResult> => {
      const members = (): readonly KubeObject[] => {
        looks.push(`${name} ${limiter.held}`);
        return [member("one", "d1")];
      };
      return wait(members, releaseDigest(["d1"]), { limiter, soakMs: 1, deadlineMs: 120_000 });
    };

    await Promise.all(["eu1", "eu2"].map(soak));

    assert.deepEqual(looks, ["eu1 1", "eu2 1", "eu1 1", "eu2 1"]);
  });

  it("says how much of the soak was left at the deadline", async () => {
    const verdict = await wait(() => [member("one", "d1")], releaseDigest(["d1"]), { soakMs: 60_000 });

    assert.equal(verdict.state, "failed");
    assert.match(
      JSON.stringify(verdict),
      /not healthy within deadlineSeconds: the app was healthy for only \d+ s of the 60 s soak time/,
    );
  });

  it("probes Services through the API server until they succeed", async () => {
    const statuses = [503, 404, 200];
    const asked: string[] = [];
    const onProxy = (path: string): void => {
      asked.push(path);
      const status = statuses.shift() ?? 200;
      if (status !== 200) throw new KubeError("read", status, "");
    };

    const http = [{ service: "web", port: "http", path: "/readyz" }];
    const request = { http, deadlineMs: 120_000 };
    const verdict = await wait(() => [member("one", "d1")], releaseDigest(["d1"]), request, onProxy);

    assert.deepEqual(verdict, { state: "verified" });
    assert.deepEqual(new Set(asked), new Set(["/api/v1/namespaces/shop/services/web:http/proxy/readyz"]));
    assert.equal(asked.length, 3);
    const never = await wait(
      () => [member("one", "d1")],
      releaseDigest(["d1"]),
      { http },
      () => {
        throw new KubeError("read", 503, "");
      },
    );
    assert.deepEqual(never, {
      state: "failed",
      reason: "not healthy within deadlineSeconds: web:http/readyz returned HTTP 503",
    });
  });

  it("treats an unresponsive Service as a failed release, not as an unreachable cluster", async () => {
    const http = [{ service: "web", port: 80, path: "/" }];

    const verdict = await wait(
      () => [member("one", "d1")],
      releaseDigest(["d1"]),
      { http },
      () => {
        throw new KeelsonError("KEELSON_API_UNAVAILABLE", "Cannot read: no answer in time");
      },
    );

    assert.deepEqual(verdict, {
      state: "failed",
      reason: "not healthy within deadlineSeconds: web:80/ did not respond",
    });
  });

  const prometheus = [
    { service: "prometheus", port: 9090, query: "errors", max: 0.01, intervalSeconds: 0.001 },
  ];
  const scalar = (value: string): unknown => ({
    status: "success",
    data: { resultType: "scalar", result: [1, value] },
  });

  it("queries Prometheus once the release is healthy, until the result is within bounds", async () => {
    const values = ["NaN", "0.5", "0"];

    const verdict = await wait(
      () => [member("one", "d1")],
      releaseDigest(["d1"]),
      { prometheus, deadlineMs: 120_000 },
      () => scalar(values.shift() ?? "0"),
    );

    assert.deepEqual([verdict, values], [{ state: "verified" }, []]);
    const never = await wait(
      () => [member("one", "d1")],
      releaseDigest(["d1"]),
      { prometheus },
      () => scalar("0.5"),
    );
    assert.deepEqual(never, {
      state: "failed",
      reason:
        "not healthy within deadlineSeconds: Prometheus returned 0.5, which is above the maximum of 0.01",
    });
  });

  it("does not wait for the deadline once the release is out of bounds too often", async () => {
    const verdict = await wait(
      () => [member("one", "d1")],
      releaseDigest(["d1"]),
      { prometheus: prometheus.map((probe) => ({ ...probe, failureLimit: 2 })), deadlineMs: 1e9 },
      () => scalar("0.5"),
    );

    assert.deepEqual(verdict, {
      state: "failed",
      reason: "not healthy: Prometheus returned 0.5, which is above the maximum of 0.01",
    });
  });

  for (const kinds of [["ConfigMap"], ["ConfigMap", "Service"]]) {
    it(`reports a cluster as unreachable if it stops responding while it lists ${kinds.join(" and ")}`, async () => {
      const unavailable = (): never => {
        throw new KeelsonError("KEELSON_API_UNAVAILABLE", "Cannot read: no answer");
      };

      assert.deepEqual(await wait(unavailable, "digest", {}, undefined, kinds), { state: "silent" });
    });
  }

  it("propagates an API error instead of treating a failed list as a result (Argo CD #18480)", async () => {
    const refused = new KeelsonError("KEELSON_API_REFUSED", "Cannot list: forbidden");

    await assert.rejects(
      wait(() => {
        throw refused;
      }, "digest"),
      { code: "KEELSON_API_REFUSED" },
    );
  });

  it("ends with the signal", async () => {
    await assert.rejects(
      wait(() => [], "digest", { signal: AbortSignal.abort() }),
      { code: "KEELSON_ABORTED" },
    );
  });
});

function member(name: string, digest: string): KubeObject {
  const object = configMap(name);
  const metadata = {
    ...object.metadata,
    labels: { [partOfLabel]: setId(inventory) },
    annotations: { [digestAnnotation]: digest },
  };
  return { ...object, metadata };
}

/** Runs the health gate on a cluster whose set has these members, which are read again for each list request. */
function wait(
  members: () => readonly KubeObject[],
  version: string,
  request: Partial<HealthGateRequest> = {},
  onProxy: (path: string) => unknown = () => undefined,
  kinds: readonly string[] = ["ConfigMap"],
): Promise<HealthResult> {
  const resources = kinds.map((kind) => ({
    name: `${kind.toLowerCase()}s`,
    kind,
    namespaced: true,
    verbs: ["list"],
  }));
  const record = { kinds: new Set(kinds), namespaces: new Set(["shop"]), release: "" };
  const answer = (path: string): unknown => {
    if (path.includes("/secrets/")) return parentObject(inventory, record);
    if (path === "/api/v1") return { resources };
    const listed = resources.find(({ name }) => path.endsWith(`/${name}`));
    if (listed) return { kind: `${listed.kind}List`, items: members() };
    if (path.includes("/proxy/")) {
      return onProxy(path) ?? {};
    }
    throw new Error(`Nobody asks for ${path}`);
  };
  const client = {
    request: <Answer>({ path }: { readonly path: string }) =>
      new Promise<Answer>((resolve) => {
        resolve(answer(path) as Answer);
      }),
    find: <Answer>(path: string) =>
      new Promise<Answer | undefined>((resolve) => {
        resolve(answer(path) as Answer);
      }),
  };
  const patient = { version, deadlineMs: 700, soakMs: 0, signal: new AbortController().signal, ...request };
  return waitUntilHealthy({ name: "edge", client }, inventory, patient);
}
