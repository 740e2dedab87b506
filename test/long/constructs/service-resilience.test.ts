import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { type ServiceResilience, WebService } from "../../../constructs/index.ts";
import { render } from "../../../constructs/testing/index.ts";
import { applyObjects } from "../../../internal/kube/apply.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { validWebProps } from "../../support/constructs/constructs.ts";
import { type GatewayProcess, startGatewayProcess } from "../../support/platform/gateway-process.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { describeLong } from "../../support/harness/long.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";

const options = { fieldManager: "keelson-test" };
const policies = {
  api: { timeoutSeconds: 2 },
  impatient: { attemptTimeoutMs: 300 },
  killed: {},
  "killed-once": { retries: 0 },
  fused: { circuitBreaker: { errorPercent: 50, pauseSeconds: 3 } },
} satisfies Record<string, ServiceResilience>;
type Name = keyof typeof policies;
const services = Object.fromEntries(
  Object.keys(policies).map((name, index) => [`default/${name}`, 9001 + index]),
);

// HTTP servers in this process stand for the pods. test/long/constructs/services.test.ts has real pods and NetworkPolicies.
describeLong("resilience between services, with the real Traefik and an API server", () => {
  let server: RealApiServer;
  let gateway: GatewayProcess;
  const pods = new Map<string, readonly Server[]>();
  /** The requests that reached a pod, by path. */
  const seen = new Map<string, number>();
  /** While this is set, the responses to `/held` wait here. */
  let held: ServerResponse[] | undefined;

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = request.url ?? "";
    seen.set(path, (seen.get(path) ?? 0) + 1);
    const { length } = Buffer.concat((await request.toArray()) as Buffer[]);
    if (path.startsWith("/never") || (path === "/third" && seen.get(path) !== 3)) return;
    if (path === "/held" && held) held.push(response);
    else response.writeHead(Number(/^\/status\/(\d+)/.exec(path)?.[1] ?? 200)).end(String(length));
  }

  /** Traefik drops endpoints with the same address, so the pods of a service have different ones. */
  async function startPod(address: string): Promise<Server> {
    const pod = createServer((request, response) => void answer(request, response));
    await once(pod.listen(0, address), "listening");
    return pod;
  }

  function kill(pod: Server): void {
    pod.close().closeAllConnections();
  }

  function endpointOf(name: string, pod: Server, index: number): KubeObject {
    const { address, port } = pod.address() as AddressInfo;
    return {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: {
        name: `${name}-${index}`,
        namespace: "default",
        labels: { "kubernetes.io/service-name": name },
      },
      // An IPv4 endpoint cannot be a loopback address.
      addressType: "FQDN",
      endpoints: [{ addresses: [address] }],
      ports: [{ name: "http", port }],
    };
  }

  async function call(name: Name, path: string, init: RequestInit = {}): Promise<readonly [number, string]> {
    const response = await fetch(gateway.urlOf(`default/${name}`) + path, init);
    return [response.status, await response.text()];
  }

  const statusOf = async (name: Name, path: string, init?: RequestInit): Promise<number> =>
    (await call(name, path, init))[0];

  before(async () => {
    server = await startRealApiServer();
    gateway = await startGatewayProcess(server, services);
    const profile = {
      kubernetes: "1.35",
      gateway: { name: "gateway", namespace: "default", services },
    } as const;
    for (const [name, resilience] of Object.entries(policies)) {
      const own = [await startPod("127.0.0.1"), await startPod("127.0.0.2")];
      pods.set(name, own);
      const { objects } = render((chart) => new WebService(chart, name, { ...validWebProps, resilience }), {
        namespace: "default",
        profile,
      });
      await applyObjects(
        server.client,
        [...own.map((pod, at) => endpointOf(name, pod, at)), ...objects],
        options,
      );
    }
    await eventually(async () => {
      for (const name of Object.keys(policies))
        assert.equal(await statusOf(name as Name, "/"), 200, gateway.log());
    });
  });

  after(async () => {
    for (const pod of [...pods.values()].flat()) kill(pod);
    await gateway.stop();
    await server.stop();
  });

  /** Sends twenty requests, kills one of the two pods while they are in flight, and returns their statuses. */
  async function killDuring(name: Name, init: RequestInit): Promise<readonly number[]> {
    const waiting: typeof held = (held = []);
    const statuses = Promise.all(Array.from({ length: 20 }, () => statusOf(name, "/held", init)));
    await eventually(async () => {
      await Promise.resolve();
      assert.equal(waiting.length, 20);
    });
    held = undefined;
    kill(pods.get(name)![0]!);
    for (const response of waiting) response.end();
    return await statuses;
  }

  it("loses no idempotent request that is in flight on a killed pod, nor any later request", async () => {
    const inFlight = await killDuring("killed", { method: "PUT", body: "small" });
    const later = await Promise.all(
      ["GET", "POST"].flatMap((method) =>
        Array.from({ length: 25 }, () => statusOf("killed", "/", { method })),
      ),
    );

    assert.deepEqual(new Set([...inFlight, ...later]), new Set([200]));
  });

  it("loses the requests on a killed pod with retries: 0", async () => {
    const statuses = await killDuring("killed-once", { method: "PUT", body: "small" });

    assert.equal(statuses.filter((status) => status === 502).length, 10);
  });

  // The responses are chunked, for which Traefik alone would turn a retried error into a 200.
  const attempts = {
    "GET 502": 3,
    "GET 503": 1,
    "DELETE 502": 3,
    "GET 500": 1,
    "GET 504": 1,
    "POST 502": 1,
    "PATCH 502": 1,
  };
  for (const [row, expected] of Object.entries(attempts)) {
    const [method = "", status] = row.split(" ");
    it(`sends a ${method} that gets a ${status} ${expected === 1 ? "once" : `${expected} times`}`, async () => {
      const path = `/status/${status}/${method}`;

      assert.equal(await statusOf("api", path, { method }), Number(status));
      assert.equal(seen.get(path), expected);
    });
  }

  it("passes on the body of an error that it does not retry", async () => {
    assert.deepEqual(await call("api", "/status/503"), [503, "0"]);
  });

  it("passes on bodies of any size, also as a stream", async () => {
    for (const method of ["PUT", "POST", "DELETE"]) {
      for (const size of [99_999, 100_000, 100_001, 5_000_000])
        assert.deepEqual(
          await call("api", "/", { method, body: "x".repeat(size) }),
          [200, String(size)],
          method,
        );
    }
    const stream = new Blob(["x".repeat(5_000_000)]).stream();
    assert.deepEqual(await call("api", "/", { method: "PUT", body: stream, duplex: "half" }), [
      200,
      "5000000",
    ]);
  });

  it("answers 504 after the timeout, without a retry", async () => {
    assert.equal(await statusOf("api", "/never"), 504);
    assert.equal(seen.get("/never"), 1);
  });

  it("repeats an idempotent request after attemptTimeoutMs, and lets others wait", async () => {
    assert.deepEqual(await call("impatient", "/third"), [200, "0"]);
    assert.equal(await statusOf("impatient", "/never/GET"), 504);
    await assert.rejects(
      call("impatient", "/never/POST", { method: "POST", signal: AbortSignal.timeout(1500) }),
    );

    assert.deepEqual([seen.get("/never/GET"), seen.get("/never/POST")], [3, 1]);
  });

  it("opens the circuit breaker while the service fails, and closes it afterwards", async () => {
    await eventually(async () => {
      for (let sent = 0; sent < 10; sent += 1) await call("fused", "/status/500");
      const before = seen.get("/healthy");
      assert.equal(await statusOf("fused", "/healthy"), 503);
      assert.equal(seen.get("/healthy"), before);
    });
    assert.equal(await statusOf("api", "/"), 200);

    await eventually(async () => {
      for (let sent = 0; sent < 30; sent += 1) assert.equal(await statusOf("fused", "/healthy"), 200);
    });
  });
});
