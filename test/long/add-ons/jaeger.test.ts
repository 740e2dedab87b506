import assert from "node:assert/strict";
import { randomBytes, randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { headerVariable, jaegerConfig, ports } from "../../../platform/traces/config.ts";
import type { TracesOptions } from "../../../platform/traces/options.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { callsOf, findTraces } from "../../support/platform/jaeger-api.ts";
import { describeLong } from "../../support/harness/long.ts";
import { binaryOf, Processes } from "../../support/platform/monitoring-binaries.ts";
import { startTracedServices } from "../../support/platform/traced-services.ts";

describeLong("Jaeger as a process, with the configuration of the traces add-on", function () {
  this.bail(false);
  const processes = new Processes();
  // Jaeger's ports are fixed, so it gets a loopback address of its own.
  const host = `127.${randomInt(1, 255)}.${randomInt(255)}.1`;
  const query = `http://${host}:${ports.query}`;
  let folder = "";
  let jaeger = "";

  before(async function () {
    this.timeout(3_600_000);
    folder = await mkdtemp(join(tmpdir(), "keelson-jaeger-"));
    jaeger = await binaryOf("jaeger");
    for (const image of ["traefik", "podinfo"] as const) await binaryOf(image);
  });
  afterEach(() => processes.stop("jaeger"));
  after(() => rm(folder, { recursive: true, force: true }));

  async function startJaeger(options: TracesOptions<string>): Promise<void> {
    const config = join(folder, "config.yaml");
    await writeFile(config, JSON.stringify(jaegerConfig(options, host)));
    const env = Object.values(options.headers ?? {}).map(
      (value, index) => [headerVariable(index), value] as const,
    );
    processes.start("jaeger", [jaeger, `--config=${config}`], Object.fromEntries(env));
    await eventually(async () => {
      assert.equal((await fetch(`http://${host}:${ports.health}/status`)).status, 200);
    }, 60);
  }

  /** Sends a trace of one span over OTLP/HTTP. */
  async function sendTrace(service: string): Promise<void> {
    const traceId = randomBytes(16).toString("hex");
    const now = `${Date.now() - 1000}000000`;
    const span = {
      traceId,
      spanId: traceId.slice(16),
      name: "work",
      startTimeUnixNano: now,
      endTimeUnixNano: now,
    };
    const resource = { attributes: [{ key: "service.name", value: { stringValue: service } }] };
    const response = await fetch(`http://${host}:${ports.http}/v1/traces`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ resourceSpans: [{ resource, scopeSpans: [{ spans: [span] }] }] }),
    });
    assert.equal(response.status, 200, await response.text());
  }

  it("shows one request through the gateway and two services as one trace", async () => {
    await startJaeger({});
    const gateway = await startTracedServices(processes, host, folder);
    const post = (path: string): Promise<Response> =>
      fetch(gateway + path, { method: "POST", body: "hello" });
    await eventually(async () => {
      assert.deepEqual(await (await post("/echo")).json(), ["hello"]);
    }, 60);

    await post("/api/echo");

    await eventually(async () => {
      const traces = await findTraces(query, "gateway", { "url.path": "/api/echo" });
      assert.deepEqual(traces.map(callsOf), [["gateway → web", "web → api", "→ gateway"]]);
    }, 60);
  });

  it("drops the oldest traces once it has maxTraces", async () => {
    const countOf = (service: string, count: number): Promise<void> =>
      eventually(async () => {
        assert.equal((await findTraces(query, service)).length, count);
      }, 30);
    await startJaeger({ maxTraces: 100 });
    for (let sent = 0; sent < 100; sent++) await sendTrace("old");
    await countOf("old", 100);

    for (let sent = 0; sent < 30; sent++) await sendTrace("new");

    await countOf("new", 30);
    await countOf("old", 70);
  });

  it("serves its own metrics", async () => {
    await startJaeger({});

    await sendTrace("web");

    const metrics = await (await fetch(`http://${host}:${ports.metrics}/metrics`)).text();
    assert.match(metrics, /^otelcol_receiver_accepted_spans\S* 1$/m);
  });

  it("forwards spans with the headers, and retries if the endpoint is unavailable", async () => {
    const requests: IncomingMessage[] = [];
    const store = createServer((request, response) => {
      response.writeHead(requests.push(request.resume()) === 1 ? 503 : 200).end();
    }).listen(0, "127.0.0.1");
    await once(store, "listening");
    const { port } = store.address() as AddressInfo;
    try {
      const headers = { Authorization: "Bearer a: b", "X-Scope-OrgID": "012345" };
      await startJaeger({ endpoint: `http://127.0.0.1:${port}/otlp`, headers });

      await sendTrace("web");

      const expected = ["/otlp/v1/traces", ...Object.values(headers)];
      while (requests.length < 2) await once(store, "request", { signal: AbortSignal.timeout(60_000) });
      const seen = requests.map(({ url, headers: got }) => [url, got.authorization, got["x-scope-orgid"]]);
      assert.deepEqual(seen, [expected, expected]);
    } finally {
      store.close().closeAllConnections();
    }
  });
});
