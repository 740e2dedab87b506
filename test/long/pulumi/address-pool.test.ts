import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { loadBalancerAddressOf } from "../../../delivery/health/load-balancer.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import { Service } from "../../../internal/kube/model/kinds.ts";
import { extraImageRecipe } from "../../../internal/toolchain/image-recipes.ts";
import { resolveArtifact } from "../../../internal/toolchain/resolve.ts";
import { settings } from "../../../internal/toolchain/settings.ts";
import { EngineProject, type EngineResult } from "../../support/engine/project.ts";
import { describeLong } from "../../support/harness/long.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const program = `
import { ApiObject } from "cdk8s";
import { ExistingCluster, Platform, Workload } from "keelson/stacks";
const { kubeconfig, addresses, bgp, hasApps, isDualStack } = JSON.parse(process.env.TEST_INPUT);
const edge = new ExistingCluster("edge", { kubeconfig, profile: { kubernetes: "1.35" } });
const platform = new Platform(edge, { loadBalancer: { addresses, bgp }, gateway: hasApps, wait: false });
const service = (chart, name, annotations, ipFamilyPolicy) =>
  new ApiObject(chart, name, {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name, annotations },
    spec: { type: "LoadBalancer", ports: [{ port: 80 }], ipFamilyPolicy },
  });
const app = (chart) => [service(chart, "web", {}), service(chart, "admin", { "metallb.io/address-pool": "own" })];
const dualApp = (chart) => service(chart, "web", {}, "PreferDualStack");
export const dual = isDualStack ? new Workload("dual", { clusters: [platform], app: dualApp }).addresses.edge.web.loadBalancer : undefined;
const shop = hasApps ? new Workload("shop", { clusters: [platform], app }) : undefined;
platform.gatewayAddress.apply((address) => console.log("DNS record for " + address));
export const gateway = platform.gatewayAddress;
export const web = shop?.addresses.edge.web.loadBalancer;
export const admin = shop?.addresses.edge.admin.loadBalancer;`;

const namespace = "keelson-load-balancer";
const up = ["up", "--yes"];

describeLong("A change of the load balancer, with the real engine and MetalLB's controller,", function () {
  this.timeout(900_000);
  let server: RealApiServer;
  let project: EngineProject;
  let stopController = (): Promise<unknown> => Promise.resolve();

  function run(args: readonly string[], addresses: readonly string[], hasApps = true): Promise<EngineResult> {
    const TEST_INPUT = JSON.stringify({ kubeconfig: server.kubeconfig, addresses, hasApps });
    return project.must("prod", args, { env: { TEST_INPUT } });
  }

  before(async () => {
    server = await startRealApiServer({
      flags: ["--service-cluster-ip-range=10.96.0.0/16,fd00:10:96::/112"],
    });
    project = await EngineProject.create({ program });
    await project.must("prod", ["stack", "init"]);
    await run(up, ["192.0.2.0/28"], false);
    const spec = { addresses: ["203.0.113.7/32"], autoAssign: false };
    await server.client.request({
      method: "POST",
      path: `/apis/metallb.io/v1beta1/namespaces/${namespace}/ipaddresspools`,
      body: { apiVersion: "metallb.io/v1beta1", kind: "IPAddressPool", metadata: { name: "own" }, spec },
    });
    // The controller ends unless it finds its own pod.
    const path = `/apis/apps/v1/namespaces/${namespace}/deployments/controller`;
    const status = {
      observedGeneration: 1,
      replicas: 1,
      updatedReplicas: 1,
      readyReplicas: 1,
      availableReplicas: 1,
    };
    const deployment = await server.client.request<object>({ path });
    await server.client.request({ method: "PUT", path: `${path}/status`, body: { ...deployment, status } });
    await server.client.request({
      method: "POST",
      path: `/api/v1/namespaces/${namespace}/pods`,
      body: { metadata: { name: "controller" }, spec: valueAt(deployment, "spec.template.spec") },
    });
    const { directory } = await resolveArtifact(extraImageRecipe("metallb-controller").artifact, settings());
    const controller = spawn(join(directory, "controller"), ["--port=0", "--webhook-mode=disabled"], {
      env: {
        KUBECONFIG: server.kubeconfigPath,
        METALLB_NAMESPACE: namespace,
        METALLB_POD_NAME: "controller",
      },
      stdio: process.env["TEST_VERBOSE"] ? "inherit" : "ignore",
    });
    const exited = once(controller, "exit");
    stopController = () => (controller.kill("SIGKILL"), exited);
  });

  after(async () => {
    await stopController();
    await server.stop();
    await project.remove();
  });

  it("warns of a switch to BGP again after an update that could not apply it", async () => {
    const base = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic";
    const post = (path: string, spec: object): Promise<object> =>
      server.client.request({ method: "POST", path, body: { metadata: { name: "no-peers" }, spec } });
    const rule = { apiGroups: ["*"], apiVersions: ["*"], operations: ["CREATE"], resources: ["bgppeers"] };
    const validations = [{ expression: "false" }];
    await post(`${base}ies`, { matchConstraints: { resourceRules: [rule] }, validations });
    await post(`${base}ybindings`, { policyName: "no-peers", validationActions: ["Deny"] });
    const bgp = { asn: 64512, peers: [{ address: "198.18.0.1", asn: 64513 }] };
    const input = { kubeconfig: server.kubeconfig, addresses: ["192.0.2.0/28"], bgp };
    const env = { TEST_INPUT: JSON.stringify(input) };
    const failed = await project.run(
      "prod",
      [
        ...up,
        skipPreview({
          because: "the test needs the state of a failed update, which the preview would prevent",
        }),
      ],
      { env },
    );
    assert.match(failed.output, /no-peers/u);
    await server.client.request({ method: "DELETE", path: `${base}ybindings/no-peers` });

    const { output } = await project.must("prod", ["preview"], { env });

    assert.match(output, /switch the load balancer from layer 2 to BGP/u);
  });

  it("outputs new addresses in the same update, and leaves a Service of another pool alone", async () => {
    await run(up, ["192.0.2.0/28"]);
    const moved = ["198.51.100.0/28"];

    const preview = await run(["preview"], moved);
    const update = await run([...up, "--parallel", "1"], moved);

    assert.doesNotMatch(preview.output, /DNS record/u);
    assert.match(update.output, /DNS record for 198\.51\.100\./u);
    const services = await new KubeApi(server.client).list(Service, {
      fields: { "spec.type": "LoadBalancer" },
    });
    const [gateway, admin, web] = services.map(({ status }) => loadBalancerAddressOf(status).loadBalancer);
    assert.match([gateway, web, admin].join(), /^(198\.51\.100\.\d+,){2}203\.0\.113\.7$/u);
    const { output } = await run(["stack", "output", "--json", "--show-secrets"], moved);
    assert.deepEqual(JSON.parse(output), { gateway, web, admin });
    await run([...up, "--expect-no-changes"], moved);
  });

  it("outputs the IPv4 address that a dual-stack Service gets when its IPv6 range changes", async () => {
    const runDual = (args: readonly string[], ...more: readonly string[]): Promise<EngineResult> => {
      const input = { kubeconfig: server.kubeconfig, hasApps: true, isDualStack: true };
      const TEST_INPUT = JSON.stringify({ ...input, addresses: [...more, "198.51.100.0/28"] });
      return project.must("prod", args, { env: { TEST_INPUT } });
    };
    await runDual(up, "2001:db8:1::/124");
    await runDual([...up, "--expect-no-changes"], "2001:db8:1::/124");
    // MetalLB takes a new address from the first range that has one.
    const moved = ["192.0.2.0/28", "2001:db8:2::/124"];

    await runDual([...up, "--parallel", "1"], ...moved);

    const live = await new KubeApi(server.client).get(Service, { namespace: "dual", name: "web" });
    const [ipv4, ipv6] = live?.status?.loadBalancer?.ingress?.map(({ ip }) => ip) ?? [];
    assert.match([ipv4, ipv6].join(), /^192\.0\.2\.\d+,2001:db8:2::/u);
    assert.equal((await runDual(["stack", "output", "dual", "--show-secrets"])).output.trim(), ipv4);
    await runDual([...up, "--expect-no-changes"], ...moved);
  });
});
