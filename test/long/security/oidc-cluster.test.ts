import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { OidcSettings } from "../../../clusters/settings/oidc.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { clientIds, Issuer } from "../../support/oidc/issuer.ts";
import { type Kubectl, workstation } from "../../support/oidc/workstation.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

describeLong("OIDC on a hardened cluster, with the issuer on the machines' network", () => {
  let folder = "";
  let stack: MetalStack | undefined;
  let issuer: Issuer | undefined;
  let lab: { stack: MetalStack; issuer: Issuer; oidc: OidcSettings; admin: Kubectl };
  let ada: Kubectl;

  const settingsOf = (of: MetalStack, oidc?: OidcSettings): Settings => ({
    controlPlane: { hosts: of.hosts("cp1") },
    hardening: "cis",
    ...(oidc && { oidc }),
  });

  const apiServerPid = (): Promise<string> => lab.stack.run("cp1", "pgrep -x kube-apiserver");

  async function until(kubectl: Kubectl, expected: RegExp, ...args: readonly string[]): Promise<void> {
    let last = "";
    await waitFor({
      what: `kubectl ${args.join(" ")} to print ${String(expected)}`,
      deadlineMs: 120_000,
      probe: async () => expected.test((last = (await kubectl(...args)).output)) || undefined,
      diagnose: () => Promise.resolve(last),
    });
  }

  before(async function () {
    skipWithoutLocalMachines(this);
    folder = await mkdtemp(join(tmpdir(), "keelson-oidc-"));
    stack = await MetalStack.open("oidc");
    await stack.boot("cp1");
    // The mirror listens on this computer's address on the machines' bridge.
    issuer = await Issuer.start(new URL(stack.machine("cp1").mirror).hostname);
    issuer.visitor = { sub: "ada", email: "ada@example.com", email_verified: true, groups: ["ops"] };
    const { url, ca } = issuer;
    const ci = {
      shop: { issuer: url, ca, audience: "ha", claims: { project_path: "acme/shop" }, role: "view" },
    };
    const oidc = {
      issuer: url,
      ca,
      clientId: clientIds.cluster,
      scopes: ["email", "groups"],
      groups: { ops: "cluster-admin" },
      ci,
    };
    await stack.up(settingsOf(stack));
    lab = { stack, issuer, oidc, admin: await workstation(folder, await stack.kubeconfig(), {}) };
  });

  after(async () => {
    await issuer?.stop();
    await stack?.close();
    if (folder !== "") await rm(folder, { recursive: true, force: true });
  });

  it("is turned on for a running cluster, and the audit log names who logs in", async () => {
    const settings = settingsOf(lab.stack, lab.oidc);
    await lab.stack.up(settings);
    const { stdout } = succeed(await lab.stack.keelson(["kubeconfig", "--oidc"], settings));
    ada = await workstation(folder, stdout, { browserCa: lab.issuer.ca });

    await until(ada, /oidc:ada@example\.com/u, "auth", "whoami");
    succeed(await ada("create", "namespace", "made-by-ada"));

    assert.doesNotMatch(stdout, /client-key|client-certificate/u);
    const search = "grep -rhF made-by-ada /var/log/kubernetes || true";
    const probe = async () => (await lab.stack.run("cp1", search)) || undefined;
    const events = await waitFor({ what: "the audit event", deadlineMs: 60_000, probe });
    assert.match(events, /"username":"oidc:ada@example\.com"/u);
  });

  it("accepts a CI job's token, unless it has expired or is for another audience", async () => {
    const settings = settingsOf(lab.stack, lab.oidc);
    const { stdout } = succeed(await lab.stack.keelson(["kubeconfig", "--ci", "shop"], settings));
    const listPods = async (changes: object) => {
      const token = lab.issuer.token({ sub: "shop", aud: "ha", project_path: "acme/shop", ...changes });
      const kubectl = await workstation(folder, stdout, { env: { KEELSON_ID_TOKEN: token } });
      return await kubectl("get", "--raw", "/api/v1/pods");
    };

    succeed(await listPods({}));
    for (const changes of [{ exp: 1 }, { aud: "other" }])
      assert.match((await listPods(changes)).output, /Unauthorized/u);
  });

  it("revokes a group's role without a restart, while the issuer is down", async () => {
    const pid = await apiServerPid();
    await lab.issuer.stop();

    await lab.stack.up(settingsOf(lab.stack, { ...lab.oidc, groups: {} }));

    await until(ada, /Forbidden/u, "get", "nodes");
    succeed(await lab.admin("get", "nodes"));
    assert.equal(await apiServerPid(), pid);
  });

  it("is turned off again, and leaves no binding", async () => {
    await lab.stack.up(settingsOf(lab.stack));

    await until(ada, /Unauthorized/u, "get", "--raw", "/api");
    assert.doesNotMatch(succeed(await lab.admin("get", "clusterrolebindings")).stdout, /keelson:oidc:/u);
  });
});
