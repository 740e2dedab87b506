import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { stringify } from "yaml";
import { resolvePulumi } from "../../../internal/toolchain/index.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { PulumiRunner } from "../../../stacks/pulumi-cli/runner.ts";
import { openState } from "../../../stacks/state/state-folder.ts";
import { askApi, workerLabels } from "../../support/clouds/cloud-cluster.ts";
import { Hypervisor, localGuests } from "../../support/clouds/hypervisor.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { PackedLibrary } from "../../support/package/packed-library.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const project = {
  name: "own-provider",
  runtime: { name: "nodejs", options: { typescript: false } },
  main: "index.ts",
  config: { "keelson:defaults": "recommended" },
  plugins: {
    providers: [
      { name: "keelson", path: "node_modules/keelson/dist/stacks/provider/bin" },
      { name: "hypervisor", path: join(import.meta.dirname, "../../support/clouds/bin") },
    ],
  },
};

const pods = "/api/v1/namespaces/kube-system/pods";

/** Each of these pods needs a node of its own. They are only scheduled, so their image does not exist. */
const podSpec = {
  nodeSelector: { "keelson.dev/pool": "general" },
  terminationGracePeriodSeconds: 0,
  containers: [
    {
      name: "work",
      image: "work.invalid/work:1",
      imagePullPolicy: "Never",
      ports: [{ containerPort: 80, hostPort: 8080 }],
    },
  ],
};

describeLong("a machine provider in a project that has installed the package", () => {
  let library: PackedLibrary | undefined;
  let hypervisor: Hypervisor;
  let home: string;
  let runner: PulumiRunner;
  let config: Record<string, string>;
  let kubeconfig: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    const guests = localGuests("own");
    library = await PackedLibrary.make();
    const files = {
      "package.json": '{ "type": "module" }',
      "Pulumi.yaml": stringify(project),
      "index.ts": await readFile(
        join(import.meta.dirname, "../../e2e/programs/own-provider/index.ts"),
        "utf8",
      ),
    };
    home = await library.project("own-provider", files, [
      "cdk8s",
      "constructs",
      "@pulumi/pulumi",
      "@pulumi/kubernetes",
    ]);
    hypervisor = new Hypervisor(await guests);
    config = await hypervisor.start();
    runner = new PulumiRunner(await resolvePulumi(), await openState(), home);
    await pulumi("stack", "init", "test");
    await configure({});
  });

  beforeEach(() => {
    hypervisor.events.length = 0;
  });

  after(async () => {
    if (library === undefined) return;
    await hypervisor.stop();
    await library.remove();
  });

  it("previews a host with a fixed address before its VM exists", async () => {
    const output = await pulumi("preview");

    assert.match(output, /fixed: .*join the cluster with kubeadm/);
    assert.deepEqual(hypervisor.vms, []);
  });

  it("creates the cluster although the workers take 90 seconds to boot", async () => {
    hypervisor.bootSeconds = (label) => (label === "lab-cp1" ? 3 : 90);

    await pulumi("up", "--yes");

    hypervisor.bootSeconds = () => 3;
    kubeconfig = await pulumi("stack", "output", "kubeconfig", "--show-secrets");
    assert.deepEqual(await workerLabels(kubeconfig, "keelson.dev/cloud"), [undefined, "hypervisor"]);
  });

  it("grows the pool with keelson autoscale", async () => {
    for (const name of ["a", "b"])
      await askApi(kubeconfig, {
        method: "POST",
        path: pods,
        body: { metadata: { name, labels: { app: "work" } }, spec: podSpec },
      });
    await waitForScheduling("False,True");

    const keelson = join(home, "node_modules/keelson/dist/cli/main.js");
    succeed(await runCommand(process.execPath, [keelson, "autoscale", "-C", home, "--stack", "test"]));

    await waitForScheduling("True,True");
    assert.deepEqual(hypervisor.events, ["create lab-general-2"]);
    for (const name of ["a", "b"]) await askApi(kubeconfig, { method: "DELETE", path: `${pods}/${name}` });
  });

  it("replaces the pool with one spare VM, and the VM at the fixed address", async () => {
    const before = await nodeUid("fixed");
    await configure({ size: "large", fixedSize: "large" });

    await pulumi("up", "--yes");

    assert.deepEqual(
      hypervisor.events.filter((event) => event.includes("general")),
      [1, 2].flatMap((number) => [`create lab-general-${number}`, `delete lab-general-${number}`]),
    );
    assert.deepEqual(await workerLabels(kubeconfig, "node.kubernetes.io/instance-type"), [
      undefined,
      "large",
      "large",
    ]);
    assert.notEqual(await nodeUid("fixed"), before);
    await pulumi("preview", "--expect-no-changes");
  });

  it("keeps a node whose replacement is created at its address while it runs", async () => {
    const before = await nodeUid("fixed");
    await configure({ fixedSize: "small", deletesFirst: "false" });

    await assert.rejects(
      pulumi("up", "--yes", skipPreview({ because: "the update must refuse by itself" })),
      /which it replaces, still runs at its address/,
    );

    assert.equal(await nodeUid("fixed"), before);
    assert.deepEqual(hypervisor.events, ["create fixed"]);
  });

  it("destroys every VM", async () => {
    await pulumi("destroy", "--yes");

    assert.deepEqual(hypervisor.vms, []);
  });

  function pulumi(...args: readonly string[]): Promise<string> {
    return runner.read([...args, "--non-interactive"], { explain: true });
  }

  async function configure(changes: typeof config): Promise<void> {
    const values = Object.entries((config = { ...config, ...changes }));
    const file = join(home, "Pulumi.test.yaml");
    const [salt = ""] = /^encryptionsalt: .*\n/m.exec(await readFile(file, "utf8")) ?? [];
    await writeFile(
      file,
      salt +
        stringify({
          config: Object.fromEntries(values.map(([key, value]) => [`own-provider:${key}`, value])),
        }),
    );
  }

  async function nodeUid(name: string): Promise<string> {
    return (await askApi<{ metadata: { uid: string } }>(kubeconfig, { path: `/api/v1/nodes/${name}` }))
      .metadata.uid;
  }

  function waitForScheduling(wanted: string): Promise<unknown> {
    type Pods = { items: { status: { conditions?: { type: string; status: string }[] } }[] };
    const read = async (): Promise<string> =>
      (await askApi<Pods>(kubeconfig, { path: pods, query: { labelSelector: "app=work" } })).items
        .map(({ status }) => status.conditions?.find(({ type }) => type === "PodScheduled")?.status ?? "")
        .toSorted()
        .join();
    const probe = async (): Promise<unknown> => (await read()) === wanted || undefined;
    return waitFor({ what: `PodScheduled to be ${wanted}`, deadlineMs: 120_000, probe, diagnose: read });
  }
});
