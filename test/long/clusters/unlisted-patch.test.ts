import assert from "node:assert/strict";
import { waitForApp } from "../../../scripts/local/clusters.ts";
import { kubernetesVersions } from "../../../internal/toolchain/versions.ts";
import { succeed } from "../../support/harness/command.ts";
import { previousKubernetes } from "../../support/clusters/previous-kubernetes.ts";
import { RemoteHosts } from "../../support/clusters/remote-hosts.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { builtBinaries } from "../../support/upstream/built-binaries.ts";
import { condaForgeKubernetes as unlisted } from "../../support/upstream/conda-forge.ts";

describe(`Kubernetes ${unlisted}, a patch that keelson does not list`, function () {
  this.timeout(1_200_000);
  const hosts = new RemoteHosts("unlisted");

  before(async function () {
    skipWithoutLocalMachines(this);
    assert.ok(!kubernetesVersions.includes(unlisted));
    await hosts.open(["cp1", "w1"], { binaries: builtBinaries([unlisted, previousKubernetes]) });
    for (const version of [unlisted, previousKubernetes]) await hosts.upstream.prepare(version);
  });

  after(() => hosts.close());

  async function up(kubernetes: string | undefined, flags = ""): Promise<void> {
    const settings = {
      ...(kubernetes !== undefined && { kubernetes }),
      app: "nginxinc/nginx-unprivileged:1.29" as const,
      registries: { "docker.io": { mirrors: [{ url: hosts.upstream.url }] } },
    };
    succeed(await hosts.try(`pulumi up --yes ${flags}`, settings));
  }

  async function assertRuns(version: string): Promise<void> {
    const nodes = (await hosts.kubectl("get nodes --no-headers")).trim().split("\n");
    assert.deepEqual(
      nodes.map((line) => line.split(/ +/)).map((words) => [words[0], words[1], words.at(-1)]),
      ["cp1", "w1"].map((name) => [name, "Ready", `v${version}`]),
    );
    const { gitVersion } = JSON.parse(await hosts.kubectl("get --raw /version")) as { gitVersion: string };
    assert.equal(gitVersion, `v${version}`);
    const image = "get daemonset/kube-proxy -n kube-system -o jsonpath={..containers[0].image}";
    assert.equal(await hosts.kubectl(image), `registry.k8s.io/kube-proxy:v${version}`);
    await waitForApp([`http://${hosts.machines.get("w1")!.address}:30080`]);
  }

  it("comes up from upstream's downloads, with an app that answers", async () => {
    await up(unlisted);

    await assertRuns(unlisted);
  });

  it("is kept by a program that no longer names a version", async () => {
    await up(undefined);

    await assertRuns(unlisted);
  });

  it("is upgraded to the next minor version", async () => {
    await up(previousKubernetes);

    await assertRuns(previousKubernetes);
    await up(previousKubernetes, "--expect-no-changes");
  });
});
