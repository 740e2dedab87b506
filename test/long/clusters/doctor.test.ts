import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { join, resolve } from "node:path";
import { KubeApi } from "../../../internal/kube/api.ts";
import * as kinds from "../../../internal/kube/model/kinds.ts";
import { cluster } from "../../support/bootstrap/bootstrap.ts";
import { identity } from "../../support/bootstrap/sample-cluster.ts";
import { EngineProject } from "../../support/engine/project.ts";
import { type CommandResult, runCommand, succeed } from "../../support/harness/command.ts";
import { type StubBinaries, stubBinaries } from "../../support/harness/stub-binaries.ts";
import { kubeconfigFor } from "../../support/kube/api-server.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";
import { makeKey, startSshServer } from "../../support/ssh/ssh-server.ts";

const program = `
import { ApiObject } from "cdk8s";
import { ExistingCluster, Workload } from "keelson/stacks";

const cluster = new ExistingCluster("dev", { kubeconfig: process.env.TEST_KUBECONFIG, profile: { kubernetes: "1.35" } });
new Workload("shop", {
  clusters: [cluster],
  namespace: { name: "shop", podSecurity: "privileged" },
  wait: false,
  app: (chart) => {
    for (const [kind, name] of [["Deployment", "web"], ["StatefulSet", "db"]]) {
      const labels = { app: name };
      const template = { metadata: { labels }, spec: { containers: [{ name, image: "example.test/app:1" }] } };
      const spec = { selector: { matchLabels: labels }, template };
      new ApiObject(chart, name, { apiVersion: "apps/v1", kind, metadata: { name }, spec });
    }
  },
});
`;

type Line = Readonly<Record<"of" | "cluster" | "kind" | "where" | "message" | "command", string>>;

const namespace = "shop";
const containers = [{ name: "web", image: "example.test/app:1" }];
const subjects = [{ kind: "ServiceAccount", name: "deployer", namespace: "default" }];
const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" };
const ready = { conditions: [{ type: "Ready", status: "True" }] };

// The server has no controllers, so the tests write the status that those would.
describe("keelson doctor with a real API server", function () {
  this.timeout(600_000);
  let server: RealApiServer;
  let api: KubeApi;
  let project: EngineProject;
  let npx: StubBinaries;
  let found: readonly Line[];

  before(async () => {
    server = await startRealApiServer();
    api = new KubeApi(server.client);
    const account = { metadata: { name: "deployer", namespace: "default" } };
    await api.create(kinds.ServiceAccount, account);
    await create(kinds.ClusterRoleBinding, "deployer", { subjects, roleRef });
    const { status } = await server.client.request<{ status: { token: string } }>({
      method: "POST",
      path: "/api/v1/namespaces/default/serviceaccounts/deployer/token",
      body: { spec: {} },
    });
    const env = {
      TEST_KUBECONFIG: kubeconfigFor(server.access.url, server.access.certificate, status.token),
    };
    project = await EngineProject.create({ program, env });
    await project.must(undefined, ["stack", "init", "dev"]);
    await project.must("dev", ["up", "--yes"]);
    npx = await stubBinaries({
      // A plugin replaces kubectl's process, so its parent is keelson.
      "kubectl-hangup": 'ls "$KUBECONFIG"; kill -HUP "$PPID"; exec sleep 10',
      npx: `shift; exec '${process.execPath}' '${resolve("cli/main.ts")}' "$@"`,
    });
  });

  after(async () => {
    await server.stop();
    await project.remove();
    await npx.remove();
  });

  it("lists the causes on an ExistingCluster before their symptoms", async () => {
    await breakCluster();

    const result = await keelson("doctor --json --timeout 300");

    found = problemsIn(result);
    assert.equal(result.exitCode, 2);
    assert.deepEqual(
      found.map(({ cluster, kind, where }) => `${cluster} ${kind} ${where}`),
      [
        "dev disk-full w2",
        "dev drain-blocked PodDisruptionBudget shop/strict",
        "dev node-cordoned w1",
        "dev webhook webhook policy.example.test",
        "dev api-service APIService v1.metrics.example.test",
        "dev dependency app shop",
        "dev app app shop",
      ],
    );
    assert.match(found.at(-1)!.command, / dev logs web-1 --container=web --tail=50 -n shop$/);
  });

  it("shows the same problems in the report, as text", async () => {
    const path = join(project.folder, "report.html");

    succeed(await keelson(`report --output ${path}`));

    const page = await readFile(path, "utf8");
    const shown = [...page.matchAll(/cluster dev<\/p>\s*<p><strong>(.*?)</g)].map(([, where]) => where);
    assert.deepEqual(
      shown,
      found.map(({ where }) => where),
    );
    assert.match(page, /&lt;script&gt;[^]*Not checked[^]*hosts and network/);
    assert.doesNotMatch(page, /<script/);
  });

  it("prints commands that repair the cluster when they are pasted", async () => {
    for (const { kind, command } of found)
      if (["drain-blocked", "node-cordoned", "webhook", "dependency"].includes(kind))
        succeed(await shell(command));

    assert.equal((await api.read(kinds.Node, "w1")).spec?.unschedulable, undefined);
    assert.equal((await api.read(kinds.Deployment, { namespace, name: "policy" })).spec.replicas, 1);
    assert.partialDeepStrictEqual(await api.read(kinds.PodDisruptionBudget, { namespace, name: "strict" }), {
      spec: { maxUnavailable: 1 },
    });
  });

  it("names a webhook whose pods are ready, but which the API server cannot call", async () => {
    const rules = [{ apiGroups: [""], apiVersions: ["v1"], resources: ["pods"], operations: ["CREATE"] }];
    // The server's own certificate is not among those that it trusts.
    const clientConfig = { url: server.access.url };
    const webhook = {
      name: "pods.example.test",
      rules,
      clientConfig,
      sideEffects: "None",
      admissionReviewVersions: ["v1"],
    };
    await create(kinds.ValidatingWebhookConfiguration, "untrusted", { webhooks: [webhook] });

    const problems = problemsIn(await keelson("doctor --json --timeout 300"));

    const { message, command } = problems.find(({ where }) => where === "webhook pods.example.test")!;
    assert.match(message, /cannot call it.*x509/);
    assert.match(succeed(await shell(command)).stdout, /untrusted +pods.example.test/);
    await api.delete(kinds.ValidatingWebhookConfiguration, "untrusted");
  });

  it("names an edit as the cause of a failing app, and a workload that was scaled to zero", async () => {
    const kubectl = `npx keelson kubectl --cwd ${project.folder} --stack dev dev -n shop`;
    succeed(
      await shell(
        `${kubectl} set image deployment/web web=example.test/app:typo && ${kubectl} scale statefulset/db --replicas=0`,
      ),
    );

    const drift = problemsIn(await keelson("doctor --json --timeout 300")).filter(
      ({ kind }) => kind === "drift",
    );

    assert.deepEqual(drift.map(({ message }) => message).sort(), [
      "Deployment shop/web differs from the program: kubectl has set spec.template.spec.containers[web].image",
      "StatefulSet shop/db was scaled to zero, and not by the program",
    ]);
    await project.must("dev", ["up", "--yes", "--refresh"]);
    const { spec } = await api.read(kinds.Deployment, { namespace, name: "web" });
    assert.equal(spec.template.spec?.containers?.[0]?.image, "example.test/app:1");
  });

  it("deletes kubectl's credentials if the terminal is closed", async () => {
    const { stdout, output } = await shell(
      `npx keelson kubectl --cwd ${project.folder} --stack dev dev hangup`,
    );

    assert.match(stdout, /keelson-secret-/, output);
    await assert.rejects(readFile(stdout.trim()), { code: "ENOENT" });
  });

  it("reports what limited credentials cannot read as not checked, and checks the rest", async () => {
    await create(kinds.RoleBinding, "deployer", { subjects, roleRef });
    await create(kinds.ClusterRole, "namespaces", {
      rules: [{ apiGroups: [""], resources: ["namespaces"], verbs: ["list"] }],
    });
    await create(kinds.ClusterRoleBinding, "namespaces", {
      subjects,
      roleRef: { ...roleRef, name: "namespaces" },
    });
    await api.delete(kinds.ClusterRoleBinding, "deployer");

    const { stdout } = await keelson("doctor dev --timeout 300");

    for (const what of ["nodes", "webhooks", "APIServices", "PodDisruptionBudgets"])
      assert.match(stdout, new RegExp(`Not checked: ${what}: .*forbidden`));
    assert.match(stdout, /app shop: Deployment .* is not ready/);
    assert.doesNotMatch(stdout, /KEELSON_API_REFUSED/);
  });

  it("gets past a first control plane that never responds, and a host whose commands hang", async () => {
    const silent = createServer((socket) => socket.resume()).listen(0, "127.0.0.1");
    await once(silent, "listening");
    const { privateKey, publicKey } = makeKey();
    const hanging = await startSshServer({ authorized: [publicKey], profile: "exec sleep 120" });
    try {
      await importCluster({ cp1: (silent.address() as AddressInfo).port, cp2: hanging.port }, privateKey);

      const result = await keelson("doctor --json", "edge");

      const [first, ...rest] = problemsIn(result);
      assert.partialDeepStrictEqual(first, { cluster: "edge", kind: "host-unreachable", where: "cp1" });
      assert.ok(
        rest.some(({ where }) => where === "app shop"),
        result.output,
      );
      assert.match(
        rest.find(({ kind }) => kind === "pending")!.message,
        /has skipped it: cp1 is unreachable/,
      );
      assert.match(result.output, /Not checked: host cp2 \(cluster edge\): the time ran out/);
      assert.match(succeed(await shell(first!.command)).stdout, /^Name: +cp1$/m);
    } finally {
      silent.close();
      await hanging.stop();
    }
  });

  function shell(line: string): Promise<CommandResult> {
    const env = project.environment(join(project.folder, ".."));
    return runCommand("sh", ["-c", line], {
      env: { ...env, TMPDIR: project.folder, PATH: `${npx.path}:${env["PATH"]!}` },
    });
  }

  function keelson(words: string, stack = "dev"): Promise<CommandResult> {
    return shell(`npx keelson ${words} --cwd ${project.folder} --stack ${stack}`);
  }

  async function create(kind: kinds.Kind, name: string, fields: object, status?: object): Promise<void> {
    const metadata = { name, labels: { app: name.split("-")[0]! }, ...(kind.namespaced && { namespace }) };
    await api.create(kind, { metadata, ...fields });
    if (status) await api.patch(kind, metadata, { status }, { subresource: "status" });
  }

  async function breakCluster(): Promise<void> {
    const service = { namespace, name: "policy" };
    const group = {
      group: "metrics.example.test",
      version: "v1",
      groupPriorityMinimum: 1,
      versionPriority: 1,
    };
    await create(kinds.ApiService, "v1.metrics.example.test", {
      spec: { ...group, service: { namespace, name: "gone" } },
    });
    await create(kinds.Node, "w1", { spec: { unschedulable: true } }, ready);
    const pressure = { type: "DiskPressure", status: "True", message: "<script>full</script>" };
    await create(kinds.Node, "w2", {}, { conditions: [...ready.conditions, pressure] });

    await create(kinds.ServiceAccount, "default", {});
    const crashing = {
      ...containers[0],
      state: { waiting: { reason: "CrashLoopBackOff" } },
      lastState: { terminated: { exitCode: 1 } },
    };
    const pod = { spec: { containers, nodeName: "w1" } };
    await create(kinds.Pod, "web-1", pod, { phase: "Running", containerStatuses: [crashing] });
    await create(kinds.Pod, "cache-1", pod, { phase: "Running", ...ready });
    const budget = { minAvailable: 1, selector: { matchLabels: { app: "cache" } } };
    const counts = { observedGeneration: 1, expectedPods: 1, desiredHealthy: 1, currentHealthy: 1 };
    await create(kinds.PodDisruptionBudget, "strict", { spec: budget }, counts);

    const labels = { app: "policy" };
    const template = { metadata: { labels }, spec: { containers } };
    await create(kinds.Deployment, "policy", {
      spec: { replicas: 0, selector: { matchLabels: labels }, template },
    });
    await create(kinds.Service, "policy", { spec: { selector: labels, ports: [{ port: 443 }] } });
    await create(kinds.Service, "served", { spec: { ports: [{ port: 443 }] } });
    await api.create(kinds.EndpointSlice, {
      metadata: { namespace, name: "served", labels: { "kubernetes.io/service-name": "served" } },
      addressType: "IPv4",
      endpoints: [{ addresses: ["192.0.2.1"], conditions: { ready: true } }],
    });
    // No request matches these rules, so the server never calls a webhook.
    const rules = [{ apiGroups: ["example.test"], apiVersions: ["*"], resources: ["*"], operations: ["*"] }];
    const webhook = {
      rules,
      sideEffects: "None",
      admissionReviewVersions: ["v1"],
      clientConfig: { service },
    };
    await create(kinds.ValidatingWebhookConfiguration, "policy", {
      webhooks: [
        { ...webhook, name: "policy.example.test" },
        { ...webhook, name: "optional.example.test", failurePolicy: "Ignore" },
        { ...webhook, name: "served.example.test", clientConfig: { service: { namespace, name: "served" } } },
      ],
    });
  }

  /** Creates a stack whose control plane hosts are these loopback ports, in front of the same API server. */
  async function importCluster(ports: Readonly<Record<string, number>>, privateKey: string): Promise<void> {
    const address = "127.0.0.1";
    const hosts: Record<string, object> = {};
    for (const [nodeName, port] of Object.entries(ports)) {
      hosts[nodeName] = {
        role: "controlPlane",
        nodeName,
        nodeAddress: address,
        connection: { address, port, privateKey },
      };
      await create(kinds.Node, nodeName, {}, ready);
    }
    const endpoint = {
      mode: "address",
      host: address,
      port: Number(new URL(server.access.url).port),
    };
    const resource = {
      urn: "urn:pulumi:edge::platform::keelson:index:ControlPlane::edge",
      type: "keelson:index:ControlPlane",
      inputs: { cluster: { ...cluster, name: "edge", endpoint }, identity, hosts },
      outputs: { kubeconfig: server.kubeconfig, unread: "cp1 is unreachable" },
    };
    const file = join(project.folder, "state.json");
    await writeFile(file, JSON.stringify({ version: 3, deployment: { resources: [resource] } }));
    await project.must(undefined, ["stack", "init", "edge"]);
    await project.must("edge", ["stack", "import", "--file", file]);
  }
});

function problemsIn({ stdout, output }: CommandResult): readonly Line[] {
  assert.notEqual(stdout, "", output);
  const lines = stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Line);
  return lines.filter(({ of }) => of !== "this computer");
}
