import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { App, Chart } from "cdk8s";
import { checkIssuers } from "../../../cli/doctor/oidc.ts";
import { oidcProfile, type OidcSettings } from "../../../clusters/settings/oidc.ts";
import { Tenant, useProfile } from "../../../constructs/index.ts";
import { applyObjects } from "../../../internal/kube/apply.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { type GitHubRunner, startGitHubRunner } from "../../support/oidc/github-runner.ts";
import { clientIds, Issuer } from "../../support/oidc/issuer.ts";
import { type OidcServer, startOidcServer } from "../../support/oidc/oidc-server.ts";
import { type Kubectl, workstation } from "../../support/oidc/workstation.ts";
import { pulumiStack } from "../../support/engine/pulumi-cli.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";

const roles = "/apis/rbac.authorization.k8s.io/v1/clusterroles";
const jobClaims = { sub: "repo:acme/shop", repository: "acme/shop" };

describeLong("OIDC with kubelogin, oidc-provider and a real API server", () => {
  let folder: string;
  let people: Issuer;
  let ci: Issuer;
  let runner: GitHubRunner;
  let oidc: OidcSettings;
  let server: OidcServer;
  const jobTokens: string[] = [];

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), "keelson-oidc-"));
    [people, ci] = [await Issuer.start(), await Issuer.start()];
    runner = await startGitHubRunner((aud) => {
      jobTokens.push(ci.token({ ...jobClaims, aud }));
      return jobTokens.at(-1) ?? "";
    });
    oidc = {
      issuer: people.url,
      clientId: clientIds.cluster,
      scopes: ["email", "groups"],
      ca: people.ca,
      groups: { ops: "cluster-admin", auditors: "view", support: "view" },
      ci: {
        shop: {
          issuer: ci.url,
          ca: ci.ca,
          audience: "https://edge/?a&b",
          claims: { repository: "acme/shop" },
        },
      },
    };
    server = await startOidcServer(folder, oidc);
    await aggregateRoles();
    const app = new App();
    useProfile(app, { kubernetes: "1.35", ...oidcProfile(oidc) });
    const chart = new Chart(app, "tenants");
    new Tenant(chart, "shop", { groups: { edit: ["shop-developers", "ci:shop"] } });
    await applyObjects(server.client, chart.toJson() as KubeObject[], { fieldManager: "test" });
  });

  beforeEach(() => server.bind(oidc));

  after(async () => {
    runner.stop();
    await people.stop();
    await ci.stop();
    await rm(folder, { recursive: true, force: true });
    await server.stop();
  });

  /** Stands in for the controller that fills the built-in roles. */
  async function aggregateRoles(): Promise<void> {
    const rules: object[] = [];
    for (const role of ["view", "edit"]) {
      const part = await server.client.request<{ rules: object[] }>({
        path: `${roles}/system:aggregate-to-${role}`,
      });
      rules.push(...part.rules);
      const contentType = "application/merge-patch+json";
      await server.client.request({
        method: "PATCH",
        path: `${roles}/${role}`,
        contentType,
        body: { rules },
      });
    }
  }

  /** Logs in through the browser. kubelogin then keeps the token. */
  async function logIn(name: string, groups: readonly string[]): Promise<Kubectl> {
    people.visitor = { sub: name, email: `${name}@example.com`, email_verified: true, groups };
    const kubectl = await workstation(folder, server.kubeconfigOf(), { browserCa: people.ca });
    succeed(await kubectl("auth", "whoami"));
    return kubectl;
  }

  /** The authorizer learns of a binding through a watch, so its answer may lag. */
  async function eventually(
    kubectl: Kubectl,
    answer: "yes" | "no",
    ...request: readonly string[]
  ): Promise<void> {
    const probe = async () =>
      (await kubectl("auth", "can-i", ...request)).stdout.startsWith(answer) || undefined;
    await waitFor({ what: `the answer "${answer}" to ${request.join(" ")}`, deadlineMs: 60_000, probe });
  }

  it("logs a person in, grants their group's role, and names them in the audit log", async () => {
    const ada = await logIn("ada", ["ops"]);
    await eventually(ada, "yes", "*", "*");

    succeed(await ada("create", "namespace", "made-by-ada"));

    const probe = async () =>
      (await server.auditLog()).split("\n").find((line) => line.includes("made-by-ada"));
    const line = await waitFor({ what: "the audit event", deadlineMs: 30_000, probe });
    assert.match(line, /"user":\{"username":"oidc:ada@example\.com","groups":\["oidc:ops",/u);
  });

  it("rejects the token of a login to another client", async () => {
    people.visitor = { sub: "ada", email: "ada@example.com", groups: ["ops"] };
    const kubeconfig = server.kubeconfigOf().replace(`id=${clientIds.cluster}`, `id=${clientIds.other}`);
    const ada = await workstation(folder, kubeconfig, { browserCa: people.ca });

    const { output } = await ada("get", "--raw", "/api");

    assert.match(output, /You must be logged in to the server \(Unauthorized\)/u);
  });

  it("confines a Tenant's group to its namespace", async () => {
    const bob = await logIn("bob", ["shop-developers", "system:masters"]);

    succeed(await bob("create", "configmap", "bobs", "--namespace=shop"));
    assert.match((await bob("create", "configmap", "bobs", "--namespace=default")).output, /forbidden/u);
  });

  it("revokes the roles of a removed group from tokens that are still valid", async () => {
    const [ada, eve] = [await logIn("ada", ["ops"]), await logIn("eve", ["auditors"])];
    const fewer = { ...oidc, groups: { support: "view" } };
    const changes = [
      'revoke ClusterRole "cluster-admin" from Group "oidc:ops"',
      'revoke ClusterRole "view" from Group "oidc:auditors"',
    ];

    assert.deepEqual(await server.bind(fewer, true), changes);
    for (const kubectl of [ada, eve]) await eventually(kubectl, "yes", "list", "pods");
    assert.deepEqual(await server.bind(fewer), changes);

    for (const kubectl of [ada, eve]) await eventually(kubectl, "no", "list", "pods");
    assert.deepEqual(await server.bind(fewer), []);
  });

  it("removes a subject that somebody added, and all its bindings along with the option", async () => {
    const path = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings";
    const names = async () =>
      (await server.client.request<{ items: KubeObject[] }>({ path })).items.map(
        ({ metadata }) => metadata.name,
      );
    const others = (await names()).filter((name) => !name.startsWith("keelson:oidc:"));
    const body = [{ op: "add", path: "/subjects/-", value: { kind: "User", name: "mallory" } }];
    const contentType = "application/json-patch+json";
    await server.client.request({ method: "PATCH", path: `${path}/keelson:oidc:view`, contentType, body });

    assert.deepEqual(await server.bind(oidc), ['revoke ClusterRole "view" from User "mallory"']);
    assert.deepEqual(await server.bind(oidc), []);
    await server.bind(undefined);

    assert.deepEqual(await names(), others);
  });

  it("warns about a role that does not exist", async () => {
    const lines = await server.bind({ ...oidc, groups: { ops: "cluster-admn" } }, true);

    assert.match(lines.at(-1) ?? "", /ClusterRole "cluster-admn", which does not exist/u);
  });

  it("lets a GitLab job use the token in its variable", async () => {
    const env = { KEELSON_ID_TOKEN: ci.token({ ...jobClaims, aud: oidc.ci?.["shop"]?.audience }) };
    const kubectl = await workstation(folder, server.kubeconfigOf("shop"), { env });

    succeed(await kubectl("create", "configmap", "from-gitlab", "--namespace=shop"));
    assert.match((await kubectl("get", "secrets", "--namespace=kube-system")).output, /forbidden/u);
  });

  it("lets a GitHub job deploy into its Tenant with both engines, and stores no token", async () => {
    const stack = `test-${process.pid}`;
    const state = await mkdtemp(join(folder, "state-"));
    const path = join(state, "ci.kubeconfig");
    await writeFile(path, server.kubeconfigOf("shop"));
    const env = { ...runner.env, KEELSON_STATE: state, TEST_KUBECONFIG: path };
    const pulumi = async (...args: readonly string[]) =>
      succeed(await pulumiStack("ci-deploy", stack)(args, { env }));
    const deployments = async () => {
      const path = "/apis/apps/v1/namespaces/shop/deployments";
      return (await server.client.request<{ items: KubeObject[] }>({ path })).items.map(
        ({ metadata }) => metadata.name,
      );
    };

    try {
      await pulumi("stack", "init");
      await pulumi("up", "--yes");
      assert.deepEqual(await deployments(), ["web-objects", "web-set"]);
      await pulumi("up", "--yes", "--refresh", "--expect-no-changes");
      for (const token of jobTokens.slice(0, 3)) assert.deepEqual(await findSecret(token, [state]), []);
    } finally {
      await rm(join(import.meta.dirname, `../../e2e/programs/ci-deploy/Pulumi.${stack}.yaml`), {
        force: true,
      });
    }

    assert.match(
      await server.auditLog(),
      /"username":"ci:127\.0\.0\.1:\d+#repo:acme\/shop".*"name":"web-set"/u,
    );
  });

  it("starts and serves the admin while the issuer is down, and accepts tokens once it is back", async () => {
    const token = people.token({ aud: clientIds.cluster, sub: "ada", email: "ada@example.com" });
    await people.stop();
    const restarted = await startOidcServer(folder, oidc);
    const issuerProblems = () =>
      checkIssuers(restarted.client, { name: "edge", oidc }, new AbortController().signal);

    try {
      for (const { client } of [server, restarted]) await client.request({ path: "/api/v1/secrets" });
      assert.equal(await restarted.whoIs(token), 401);
      const [problem, ...more] = await issuerProblems();
      assert.deepEqual([problem?.message.includes(people.url), more], [true, []]);
      await people.restart();
      const probe = async () => (await restarted.whoIs(token)) !== 401 || undefined;
      await waitFor({ what: "the API server to discover the issuer", deadlineMs: 120_000, probe });
      assert.deepEqual(await issuerProblems(), []);
    } finally {
      await restarted.stop();
    }
  });
});
