import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { applyClusterServices } from "../../bootstrap/index.ts";
import { konnectivity } from "../../bootstrap/services/konnectivity.ts";
import { at } from "../../constructs/values/manifest-fields.ts";
import { applyObjects } from "../../kube/apply.ts";
import { nthAddress } from "../../machines/free-subnet.ts";
import { waitFor } from "../../remote/wait.ts";
import { extraImageRecipe } from "../../toolchain/image-recipes.ts";
import { resolveArtifact } from "../../toolchain/resolve.ts";
import { settings } from "../../toolchain/settings.ts";
import { ProcessHost } from "../support/hosted/process-host.ts";
import { Tenant } from "../support/hosted/tenant.ts";
import { checkedRequest, denial, startWebhook, type Webhook } from "../support/hosted/webhook.ts";
import { describeLong } from "../support/long.ts";

describeLong("Konnectivity, with keelson's flags and as plain processes", () => {
  const host = new ProcessHost({ hasTunnel: true });
  const agents: ChildProcess[] = [];
  let team: Tenant;
  let webhook: Webhook;
  let binary: string;

  before(async () => {
    binary = (await resolveArtifact(extraImageRecipe("konnectivity-agent").artifact, settings({}))).files[
      "proxy-agent"
    ]!.path;
    team = await Tenant.open(host, "team");
    await team.apply();
    const { operation, request, kubeconfig } = team;
    await applyClusterServices(operation, {
      cluster: request.cluster,
      access: { kubeconfig, controlPlane: [], isDirect: true },
    });
    const address = nthAddress(host.subnet, 1);
    webhook = await startWebhook(address);
    const configuration = webhook.configuration({ url: `https://${address}:${webhook.port}` });
    await team.use((client) => applyObjects(client, [configuration], { fieldManager: "test" }));
  });

  afterEach(() => {
    for (const agent of agents.splice(0)) agent.kill("SIGKILL");
  });

  after(async () => {
    webhook.close();
    await team.operation.pool.close();
  });

  /** Runs the command of the agents' DaemonSet with a token of this ServiceAccount. Returns a reader of its log. */
  async function startAgent(account: string): Promise<() => string> {
    const [daemonSet, { status }] = await team.use((client) =>
      Promise.all([
        client.request<object>({
          path: `/apis/apps/v1/namespaces/kube-system/daemonsets/${konnectivity.agent}`,
        }),
        client.request<{ status: { token: string } }>({
          method: "POST",
          path: `/api/v1/namespaces/kube-system/serviceaccounts/${account}/token`,
          body: { spec: { audiences: [konnectivity.server] } },
        }),
      ]),
    );
    await writeFile(join(host.folder, "ca.crt"), team.request.identity.ca.certificate);
    await writeFile(join(host.folder, konnectivity.agent), status.token, { mode: 0o600 });
    const [{ command }] = at(daemonSet, "spec", "template", "spec", "containers") as [{ command: string[] }];
    const flags = command
      .slice(1)
      .map((flag) =>
        flag.replace(/\/var\/run\/secrets.*\//, `${host.folder}/`).replace("$(HOST_IP)", "192.0.2.1"),
      );
    const agent = spawn(binary, flags, { stdio: ["ignore", "ignore", "pipe"] });
    agents.push(agent);
    let log = "";
    agent.stderr.on("data", (chunk: Buffer) => (log += chunk.toString()));
    return () => log;
  }

  function waitForAnswer(part: string, log = (): string => ""): Promise<true> {
    let answer = "";
    return waitFor({
      what: `the answer "${part}"`,
      deadlineMs: 120_000,
      probe: async () => {
        answer = await team.use((client) => client.request(checkedRequest)).then(() => "accepted", String);
        return answer.includes(part) || undefined;
      },
      diagnose: () => Promise.resolve(`${answer}\n${log().slice(-2000)}`),
    });
  }

  it("gives the API server no way of its own to a webhook", async () => {
    await waitForAnswer("No agent available");

    assert.deepEqual(webhook.callers, []);
  });

  it("refuses an agent with the token of another ServiceAccount", async () => {
    const log = await startAgent("kube-proxy");

    const probe = (): Promise<true | undefined> =>
      Promise.resolve(log().includes("cannot connect once") || undefined);
    await waitFor({ what: "the agent to be refused", deadlineMs: 120_000, probe });
    await waitForAnswer("No agent available");
  });

  it("carries the API server's request to a webhook", async () => {
    const log = await startAgent(konnectivity.agent);

    await waitForAnswer(denial, log);

    assert.deepEqual([...new Set(webhook.callers)], [nthAddress(host.subnet, 1)]);
  });
});
