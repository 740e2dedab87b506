import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { text, valueAt } from "../../../internal/kube/model/fields.ts";
import { listAt } from "../../../internal/kube/model/manifest-fields.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import type { Answer } from "../../e2e/programs/mesh/app.ts";
import type { MeshProgram } from "../../e2e/programs/mesh/index.ts";
import { SingleNodeLab } from "../../support/apps/single-node-lab.ts";
import { pulumiStack } from "../../support/engine/pulumi-cli.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { resolveIstioImages } from "../../tools/istio-images.ts";
import { istioSource } from "../../tools/istio.ts";

const engines = ["objects", "set"] as const;
const api = "http://api";
const identityOf = (name: string, namespace = "shop"): string =>
  `spiffe://cluster.local/ns/${namespace}/sa/${name}`;

describeLong("The mesh constructs, with Istio's sidecars", () => {
  const lab = new SingleNodeLab("mesh");
  const stacks = new Set<string>();
  const removeConfiguration = (stack: string): Promise<void> =>
    rm(join(import.meta.dirname, `../../e2e/programs/mesh/Pulumi.${stack}.yaml`), { force: true });

  before(async function () {
    this.timeout(3_600_000);
    await lab.start([await resolveIstioImages()]);
  });

  after(async () => {
    for (const stack of stacks) await removeConfiguration(stack);
  });

  async function pulumi(args: readonly string[], program: MeshProgram): Promise<void> {
    const name = program.part === "load" ? program.engine : program.part;
    const stack = pulumiStack("mesh", name);
    if (!stacks.has(name)) {
      stacks.add(name);
      await removeConfiguration(name);
      succeed(await stack(["stack", "init"]));
    }
    const env = { TEST_KUBECONFIG: lab.kubeconfigPath, TEST_PROGRAM: JSON.stringify(program) };
    succeed(await stack([...args, "--yes"], { env }));
  }

  async function podOf(name: string, namespace = "shop"): Promise<KubeObject> {
    const pods = await lab.list("pods", "-n", namespace, `--selector=app.kubernetes.io/name=${name}`);
    const pod = pods.find(({ metadata }) => metadata.deletionTimestamp === undefined);
    assert.ok(pod, `"${name}" has no pod`);
    return pod;
  }

  /** Sends requests from a workload's pod, one after the other. */
  async function call(from: string, method: string, ...urls: readonly string[]): Promise<readonly Answer[]> {
    const exec = ["exec", "-n", from === "prometheus" ? "monitoring" : "shop", `deployment/${from}`];
    const command = ["node", "/app/app.mjs", "call", method, ...urls];
    return JSON.parse(succeed(await lab.kubectl(...exec, "-c", "app", "--", ...command)).stdout) as Answer[];
  }

  const statusesOf = (answers: readonly Answer[]) => answers.map(({ status }) => status);
  const answer = (attempt: number, client = identityOf("mailer")): Answer => ({
    status: 200,
    body: `attempt ${attempt} from ${client}`,
  });

  it("installs Istio from its own charts", async () => {
    await pulumi(["up"], { part: "istio", charts: join(await istioSource(), "manifests/charts") });
  });

  it("runs restricted pods, and gives their proxies the resources that the checks count", async () => {
    await pulumi(["up"], { part: "shop" });

    const [namespace] = await lab.list("namespaces", "--field-selector=metadata.name=shop");
    assert.equal(namespace?.metadata.labels?.["pod-security.kubernetes.io/enforce"], "restricted");
    const resources = { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "256Mi" } };
    for (const name of ["api", "mailer", "ops", "report"]) {
      const [validation, proxy] = listAt(await podOf(name), "spec", "initContainers");
      assert.deepEqual([validation?.["resources"], proxy?.["resources"]], [resources, resources], name);
      assert.equal(text(proxy, "restartPolicy"), "Always");
    }
    assert.equal(valueAt(await podOf("outsider"), "spec.initContainers"), undefined);
    const [info] = await call("mailer", "GET", "http://localhost:15000/server_info");
    assert.equal(valueAt(JSON.parse(info?.body ?? ""), "command_line_options.concurrency"), 2);
  });

  it("completes a Job whose init container and main container call the service", async () => {
    succeed(await lab.kubectl("wait", "-n", "shop", "jobs", "--all", "--for=condition=Complete"));

    const { name } = (await podOf("report")).metadata;
    const { stdout } = succeed(await lab.kubectl("logs", "-n", "shop", name, "-c", "app"));
    assert.equal(stdout, answer(1, identityOf("report")).body);
  });

  it("admits each client over mutual TLS, on its own ports only", async () => {
    const mailer = await call("mailer", "GET", `${api}/?mailer`);
    const ops = await call("ops", "GET", "http://api:8081/?ops", api);

    assert.deepEqual(mailer, [answer(1)]);
    assert.deepEqual(ops, [answer(1, identityOf("ops")), { status: 403, body: "RBAC: access denied" }]);
  });

  it("refuses plaintext, except on the metrics port", async () => {
    const pod = `http://${text(await podOf("api"), "status.podIP")}`;

    const answers = await call("outsider", "GET", api, "http://api:8081", `${pod}:9090`);

    assert.deepEqual(statusesOf(answers), ["ECONNRESET", "ECONNRESET", 200]);
  });

  it("lets Prometheus scrape the app and its proxy", async () => {
    const pod = await podOf("api");
    const { "prometheus.io/port": port, "prometheus.io/path": path } = pod.metadata.annotations ?? {};
    const host = `http://${text(pod, "status.podIP")}`;

    const [merged, own] = await call("prometheus", "GET", `${host}:${port}${path}`, `${host}:9090/?own`);

    assert.match(merged?.body ?? "", /^envoy_server_live.*^attempt \d+ from plaintext/msu);
    assert.deepEqual(own, answer(1, "plaintext"));
  });

  it("retries a GET after a 503 or a slow attempt, but not a POST", async () => {
    const get = await call("mailer", "GET", `${api}/?status=503&times=2`, `${api}/?delay=9000&times=1`);
    const post = await call("mailer", "POST", `${api}/post?status=503&times=1`);

    assert.deepEqual(get, [answer(3), answer(2)]);
    assert.deepEqual(post, [{ ...answer(1), status: 503 }]);
  });

  it("ends a slow request with 504", async () => {
    assert.deepEqual(statusesOf(await call("mailer", "POST", `${api}/?delay=9000`)), [504]);
  });

  it("stops calling a pod after five errors in a row, and resumes after the pause", async () => {
    const errors = Array.from({ length: 5 }, () => `${api}/?status=500`);

    const answers = await call("mailer", "POST", api, ...errors, api);

    assert.deepEqual(statusesOf(answers), [200, 500, 500, 500, 500, 500, 503]);
    await eventually(async () => {
      assert.deepEqual(statusesOf(await call("mailer", "POST", api)), [200]);
    }, 30);
  });

  /** Returns the log of each client pod: the one before mtls, the one with it, and the one after it. */
  async function turnOnAndOff(engine: (typeof engines)[number]): Promise<readonly string[]> {
    const logs: Promise<string>[] = [];
    for (const mtls of [false, true, false]) {
      await pulumi(["up"], { part: "load", engine, mtls });
      const modes = (await lab.list("peerauthentications", "-n", engine)).map((each) =>
        text(each, "spec.mtls.mode"),
      );
      assert.deepEqual(modes, mtls ? ["STRICT"] : []);
      const { name, labels = {} } = (await podOf("client", engine)).metadata;
      assert.equal("sidecar.istio.io/inject" in labels, mtls, `"${engine}" has not waited for the new pods`);
      logs.push(
        lab.kubectl("logs", "-n", engine, name, "-c", "app", "--follow").then(({ output }) => output),
      );
    }
    await eventually(async () => {
      assert.equal((await lab.list("pods", "-n", engine)).length, 3, "old pods remain");
    });
    succeed(await lab.kubectl("scale", "-n", engine, "deployment/client", "--replicas=0"));
    return await Promise.all(logs);
  }

  it("fails no request while either engine turns mtls on and off", async () => {
    const runs = engines.map(async (engine) => {
      const logs = await turnOnAndOff(engine);

      console.log(`Requests with "${engine}":\n${logs.join("")}`);
      for (const log of logs) assert.match(log, /^\{".+\}\n$/u, `a request failed with "${engine}"`);
      assert.ok(logs[1]?.includes(identityOf("client", engine)), "no request used mutual TLS");
    });

    // A failure of one engine must not remove the cluster under the other.
    await Promise.allSettled(runs);
    await Promise.all(runs);
  });
});
