import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import type { EksClusterArgs, EksPool } from "../../../stacks/clouds/eks/index.ts";
import { type ApiServer, startApiServer } from "../../support/kube/api-server.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { EksService } from "../../support/clouds/eks-service.ts";
import { type CommandResult, succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { startRealApiServer } from "../../support/kube/real-api-server.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const zones = ["eu-central-1a", "eu-central-1b"];

/** What `AdminAccess` creates. */
const resources = ["ServiceAccount", "Secret", "ClusterRoleBinding"].map((kind) => ({
  kind,
  name: `${kind.toLowerCase()}s`,
  namespaced: !kind.startsWith("Cluster"),
  verbs: ["get", "patch"],
}));
/** Created with kubectl, so Pulumi does not know its load balancer. */
const service = { metadata: { namespace: "default", name: "web" }, spec: { type: "LoadBalancer" } };

describeLong("an autoscaled EKS pool, with the real engine and a fake AWS plugin without machines", () => {
  let api: ApiServer;
  let eks: EksService;
  let stack: CloudStack;
  let pool: EksPool = { size: "m7i.large", count: { min: 1, max: 5 } };
  /** The types of the cloud's resources at the time when the Service was deleted. */
  let atDeletion: readonly string[] | undefined;

  before(async () => {
    api = await startApiServer(({ method, path, query }) => {
      // The admission policy rejects new Services.
      if ("dryRun" in query && path.endsWith("/services")) return { status: 403 };
      if (method === "DELETE" && path.endsWith("/services/web"))
        atDeletion = [...eks.made.values()].map(({ type }) => type);
      const items = path === "/api/v1/services" && atDeletion === undefined ? [service] : [];
      return { body: { resources, items, data: { token: btoa("token") } } };
    });
    const certificateAuthority = { data: btoa(api.certificate) };
    eks = new EksService({ endpoint: `https://127.0.0.1:${api.port}`, certificateAuthority });
    stack = await CloudStack.open("test/e2e/programs/eks-pools", await eks.start());
  });

  after(async () => {
    await eks.stop();
    await api.stop();
    await stack.forget();
  });

  function up(more: Partial<EksClusterArgs> = {}, ...flags: readonly string[]): Promise<CommandResult> {
    const args = { kubernetes: "1.35", zones, autoscaler: false, pools: { general: pool }, ...more };
    return stack.pulumi("up", "--yes", "--config", `cluster=${JSON.stringify(args)}`, ...flags);
  }
  const groups = (): readonly string[] => Object.keys(eks.sizes);
  const sizes = (): readonly number[] => Object.values(eks.sizes);

  it("starts with its minimum, and keeps the autoscaler's size in an unchanged update", async () => {
    succeed(await up());
    assert.deepEqual(sizes(), [1]);
    await eks.resize(groups()[0]!, 4);

    succeed(await up({}, "--expect-no-changes"));

    assert.deepEqual(sizes(), [4]);
  });

  it("keeps that size when its limits change, although the state has another", async () => {
    const before = groups();
    pool = { ...pool, count: { min: 2, max: 8 } };

    succeed(await up());

    assert.deepEqual([groups(), sizes()], [before, [4]]);
  });

  it("hands its size to its successors, in private subnets of each zone, and keeps a LoadBalancer Service", async () => {
    const replaced = groups()[0]!;
    await eks.resize(replaced, 6);
    pool = { ...pool, zones, rolling: true };

    succeed(await up({ privateNodes: true }));

    assert.deepEqual(sizes(), [3, 3]);
    assert.ok(!groups().includes(replaced));
    assert.equal(atDeletion, undefined);
  });

  it("gets another instance type through its launch template", async () => {
    const before = eks.sizes;
    pool = { ...pool, size: "m7i.xlarge" };

    succeed(await up({ privateNodes: true }));

    assert.deepEqual(eks.sizes, before);
    for (const id of groups())
      assert.partialDeepStrictEqual(eks.made.get(id)?.inputs, { launchTemplate: { version: "2" } });
  });

  it("refuses another range before anything changes, and again in the next run", async () => {
    const before = [...eks.made.keys()];

    for (const attempt of ["first", "second"]) {
      const { output } = await up(
        { privateNodes: true, cidr: "172.20.0.0/16" },
        skipPreview({ because: "a refused update must not record the new range" }),
      );

      assert.match(
        output,
        /cidr: cannot be changed after the cluster is created. It was "10.0.0.0\/16"/,
        attempt,
      );
    }
    assert.deepEqual([...eks.made.keys()], before);
    assert.equal(atDeletion, undefined);
  });

  it("is destroyed completely, and the Service is deleted while the cluster and its nodes still exist", async () => {
    succeed(await stack.pulumi("destroy", "--yes"));

    for (const type of ["eks/cluster:Cluster", "eks/nodeGroup:NodeGroup"])
      assert.ok(atDeletion?.includes(type), type);
    assert.deepEqual([...eks.made.keys()], []);
  });
});

describeLong("an EKS cluster whose user gets another address, with a real API server", () => {
  let server: Awaited<ReturnType<typeof startRealApiServer>>;
  let eks: EksService;
  let stack: CloudStack;
  let mine = "203.0.113.7/32";
  const firewall = createServer((socket) => {
    if (!JSON.stringify([...eks.made.values()]).includes(mine)) return void socket.resetAndDestroy();
    const api = connect(Number(new URL(server.access.url).port), "127.0.0.1");
    api.on("error", () => socket.destroy());
    socket.on("error", () => api.destroy());
    socket.pipe(api).pipe(socket);
  });

  before(async () => {
    server = await startRealApiServer({
      flags: ["--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none"],
    });
    const { certificate, token } = server.access;
    await once(firewall.listen(0, "127.0.0.1"), "listening");
    const endpoint = `https://127.0.0.1:${(firewall.address() as AddressInfo).port}`;
    eks = new EksService({ endpoint, certificateAuthority: { data: btoa(certificate) } });
    eks.tokens.sign = () => Promise.resolve(token);
    // No controller runs that would fill in the token.
    const metadata = {
      name: "keelson-admin",
      annotations: { "kubernetes.io/service-account.name": "keelson-admin" },
    };
    const body = { metadata, type: "kubernetes.io/service-account-token", stringData: { token } };
    await server.client.request({ method: "POST", path: "/api/v1/namespaces/kube-system/secrets", body });
    stack = await CloudStack.open("test/e2e/programs/eks-access", await eks.start());
    await stack.up("-c", `apiFrom=${mine}`, "-c", "version=1");
    mine = "198.51.100.9/32";
  });

  after(async () => {
    delete process.env["PULUMI_K8S_DELETE_UNREACHABLE"];
    firewall.close();
    await eks.stop();
    await server.stop();
    await stack.forget();
  });

  it("fails an update, and names apiFrom", async () => {
    const { exitCode, output } = await stack.pulumi("up", "--yes");

    assert.notEqual(exitCode, 0, output);
    assert.match(output, /error: .*apiFrom/);
  });

  it("releases with both engines in the run that corrects apiFrom", async () => {
    succeed(await stack.pulumi("up", "--yes", "-c", `apiFrom=${mine}`, "-c", "version=2"));

    for (const engine of ["set", "objects"]) {
      const live = await server.client.request({ path: `/api/v1/namespaces/${engine}/configmaps/app` });
      assert.partialDeepStrictEqual(live, { data: { version: "2" } }, engine);
    }
  });

  it("is destroyed without its API only if the user declares it gone", async () => {
    mine = "192.0.2.1/32";
    const refused = await stack.pulumi("destroy", "--yes");
    assert.notEqual(refused.exitCode, 0, refused.output);
    assert.match(refused.output, /PULUMI_K8S_DELETE_UNREACHABLE/);

    process.env["PULUMI_K8S_DELETE_UNREACHABLE"] = "true";
    succeed(await stack.pulumi("destroy", "--yes"));

    assert.deepEqual([...eks.made.keys()], []);
  });
});
