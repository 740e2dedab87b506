import assert from "node:assert/strict";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { kubeClient, type KubeClient } from "../../../internal/kube/client.ts";
import { nthAddress } from "../../../internal/machines/free-subnet.ts";
import type { Settings } from "../../e2e/programs/hosted-processes/index.ts";
import { type CommandResult, runCommand, succeed } from "../../support/harness/command.ts";
import { ProcessHost, timeoutScale } from "../../support/hosted/process-host.ts";
import { describeLong } from "../../support/harness/long.ts";
import { type PulumiResult, pulumiStack } from "../../support/engine/pulumi-cli.ts";

const project = join(import.meta.dirname, "../../e2e/programs/hosted-processes");
const namespace = "/api/v1/namespaces/hosted-team";

describeLong("A HostedCluster with the real Pulumi engine, on a host cluster without machines", () => {
  const host = new ProcessHost();
  const forgetStacks = (): Promise<unknown> =>
    Promise.all(
      ["test", "rescue", "adopted"].map((name) => rm(join(project, `Pulumi.${name}.yaml`), { force: true })),
    );
  const env = (): Record<string, string> => ({ TEST_SETTINGS: join(host.folder, "settings.json") });
  const pulumi = (args: readonly string[], stack = "test"): Promise<PulumiResult> =>
    pulumiStack("hosted-processes", stack)(args, { env: env() });
  const keelson = (args: readonly string[], stack = "test"): Promise<CommandResult> =>
    runCommand(process.execPath, ["cli/main.ts", ...args, "-C", project, "-s", stack], { env: env() });
  const address = (): string => nthAddress(host.subnet, 240);
  let kubeconfig: string;

  async function declare(team: Settings["team"], isManaged = true): Promise<void> {
    const { role, nodeName, nodeAddress, connection } = host.machine;
    const managed = {
      host: { role, nodeName, nodeAddress, connection: connection! },
      apiPort: Number(new URL(host.api.access.url).port),
    };
    const settings: Settings = {
      kubeconfig: host.api.kubeconfig,
      team: { ...team, timeoutScale },
      ...(isManaged && { managed }),
    };
    await writeFile(env()["TEST_SETTINGS"]!, JSON.stringify(settings), { mode: 0o600 });
  }

  async function withTeam<Result>(work: (client: KubeClient) => Promise<Result>): Promise<Result> {
    const client = await kubeClient({ kubeconfig });
    return work(client).finally(() => {
      client.close();
    });
  }

  const write = (name: string): Promise<unknown> =>
    withTeam((client) =>
      client.request({ method: "POST", path: "/api/v1/namespaces", body: { metadata: { name } } }),
    );
  const has = async (name: string): Promise<boolean> =>
    (await withTeam((client) => client.find(`/api/v1/namespaces/${name}`))) !== undefined;

  before(async () => {
    await forgetStacks();
    succeed(await pulumi(["stack", "init"]));
  });
  after(forgetStacks);

  it("is refused in the preview if the host cluster has neither storage nor a load balancer", async () => {
    await declare({}, false);

    const { exitCode, output } = await pulumi(["preview"]);

    assert.notEqual(exitCode, 0);
    assert.match(output, /cluster "edge" has no default StorageClass for etcd's volumes/);
    assert.match(output, /cluster "edge" has no load balancer for the API/);
    assert.equal(await host.api.client.find(namespace), undefined);
  });

  it("is previewed and created in one update", async () => {
    await host.addStorage();
    await declare({
      address: address(),
      controlPlane: { backup: {}, scheduler: { resources: { requests: { cpu: "0.5" } } } },
    });

    const { preview, output } = succeed(await pulumi(["up", "--yes"]));

    assert.match(preview + output, /start etcd.*start kube-apiserver/s);
    assert.match(preview + output, /Konnectivity agent/);
    kubeconfig = succeed(await keelson(["kubeconfig"])).stdout;
    assert.ok(kubeconfig.includes(`https://${address()}:6443`));
    assert.equal(await has("kube-system"), true);
  });

  it("changes nothing in a second run, and keeps its keys out of the plain state", async () => {
    succeed(await pulumi(["preview", "--expect-no-changes"]));

    const { stdout } = succeed(await pulumi(["stack", "export"]));
    assert.doesNotMatch(stdout, /PRIVATE KEY|client-key-data/);
    assert.ok(!stdout.includes(host.api.access.token));
  });

  for (const [how, hasAlias, refusal] of [
    ["without", false, /the same run would delete cluster "team" with all of its objects/],
    ["with", true, /Cannot rename cluster "team" to "crew"/],
  ] as const) {
    it(`is not renamed ${how} an alias`, async () => {
      const file = env()["TEST_SETTINGS"]!;
      const before = await readFile(file, "utf8");
      await writeFile(file, JSON.stringify({ ...JSON.parse(before), renamed: { name: "crew", hasAlias } }));

      const { exitCode, output } = await pulumi(["preview"]);
      await writeFile(file, before);

      assert.notEqual(exitCode, 0);
      assert.match(output, refusal);
    });
  }

  it("is restored with keelson snapshot and keelson restore", async () => {
    await write("early");
    assert.match(
      succeed(await keelson(["snapshot", "create"])).stdout,
      /^cp1:\/var\/lib\/keelson\/backups\/team-/,
    );
    await write("late");

    succeed(await keelson(["restore", "team", "--yes"]));

    assert.deepEqual([await has("early"), await has("late")], [true, false]);
  });

  it("is healthy for keelson doctor, and has a snapshot that can be restored", async () => {
    const [doctor, verified] = [
      await keelson(["doctor", "team", "--timeout", "300"]),
      await keelson(["snapshot", "verify"]),
    ];

    assert.match(doctor.output, /^cluster team: healthy$/m);
    assert.match(succeed(verified).stdout, /^ok +team +cp1 /m);
  });

  it("is left alone by another stack, unless that recovers it with its key", async () => {
    const key = join(host.folder, "team.key");
    succeed(await keelson(["recovery-key", "--output", key]));
    succeed(await pulumi(["stack", "init"], "rescue"));
    await write("saved");
    succeed(await keelson(["snapshot", "create"]));
    await write("later");

    const refused = await pulumi(["preview"], "rescue");
    succeed(await keelson(["restore", "team", "--recovery-key", key, "--yes"], "rescue"));

    assert.match(refused.output, /already holds a cluster that this stack does not have/);
    assert.deepEqual([await has("saved"), await has("later")], [true, false]);
  });

  it("is adopted with a kubeconfig of its host cluster, and keeps what no snapshot has", async () => {
    await write("unsaved");
    const pods = host.node.pods("hosted-team");
    succeed(await pulumi(["stack", "init"], "adopted"));

    succeed(await keelson(["adopt", "--host-kubeconfig", host.api.kubeconfigPath, "--yes"], "adopted"));

    assert.equal(await has("unsaved"), true);
    assert.ok(host.node.pods("hosted-team").every((pod) => pods.includes(pod)));
    succeed(await pulumi(["preview", "--expect-no-changes"], "adopted"));
  });

  it("is deleted with its namespace", async () => {
    succeed(await pulumi(["destroy", "--yes"]));

    assert.equal(await host.api.client.find(namespace), undefined);
    assert.deepEqual(host.node.pods("hosted-team"), []);
    assert.equal(
      await host.api.client.find("/apis/scheduling.k8s.io/v1/priorityclasses/hosted-team.etcd"),
      undefined,
    );
  });
});
