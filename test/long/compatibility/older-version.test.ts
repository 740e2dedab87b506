import assert from "node:assert/strict";
import { copyFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { compareVersions } from "../../../clusters/kubernetes-versions.ts";
import { kubeClient } from "../../../internal/kube/client.ts";
import type { KubeRequest } from "../../../internal/kube/request.ts";
import { localMachines } from "../../../internal/machines/index.ts";
import { versions } from "../../../internal/toolchain/versions.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import manifest from "../../../package.json" with { type: "json" };
import { earlyReleases, revisionOf } from "../../../scripts/release/tags.ts";
import { fleetName } from "../../../stacks/components/cluster-types/fleet-name.ts";
import { resolveBundle } from "../../../internal/toolchain/index.ts";
import { ask } from "../../support/apps/app-answers.ts";
import { type CommandResult, runCommand, succeed } from "../../support/harness/command.ts";
import { EngineProject } from "../../support/engine/project.ts";
import { ServedCluster } from "../../support/kube/served-cluster.ts";
import { hasCommit, sourcesOf } from "../../support/package/commit-sources.ts";
import { type EarlierRelease, earlierRelease } from "../../support/package/earlier-release.ts";
import { describeLong } from "../../support/harness/long.ts";
import { pulumiStack } from "../../support/engine/pulumi-cli.ts";
import { skipBecause, skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { watch } from "../../support/apps/watch.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const root = join(import.meta.dirname, "../../..");
const project = "older-version";
const program = join("test/e2e/programs", project);
const configuration = join(program, "Pulumi.test.yaml");
const fleet = fleetName(project, "test");

/** Where the app of each engine answers on every node. */
const ports = { objects: 30_080, set: 30_081 };

const releases = Object.keys(earlyReleases);

const released = [
  ...Object.entries(earlyReleases),
  // Users installed this later commit from `main` under the same version.
  ["0.5.0", "05811b481d19dee1ee64f3ee3c4f8d984f125320"],
] as const;

/** No program declares this object, so only a snapshot can bring it back. */
const witness = { collection: "/api/v1/namespaces/default/configmaps", name: "in-snapshot" };

for (const [release, commit] of released) {
  describeLong(`A cluster and apps created by keelson ${release} at ${commit.slice(0, 8)}`, () => {
    const today = pulumiStack(project, "test");
    let earlier: EarlierRelease | undefined;
    let made: ReadonlyMap<string, string>;
    let worker: string;
    let kubeconfig: string;
    let snapshot: string;
    // The first release had no snapshots.
    const hasSnapshots = release !== "0.1.0";

    before(async function () {
      // With an empty cache, this builds the commit's version of Kubernetes.
      this.timeout(3_600_000);
      skipWithoutLocalMachines(this);
      if (!(await hasCommit(commit))) skipBecause(this, `this clone does not reach back to ${commit}`);
      earlier = await earlierRelease(commit, [join(program, "Pulumi.yaml"), join(program, "index.ts")]);
      // The cluster keeps its version, so this checkout needs these binaries anyway, and the commit can borrow them.
      await resolveBundle(earlier.kubernetes, { extraImages: ["demo"] });
      succeed(await pulumiOf(earlier, ["stack", "init"]));
      succeed(
        await pulumiOf(earlier, [
          "up",
          "--yes",
          skipPreview({ because: "the preview of an earlier release cannot be fixed any more" }),
        ]),
      );
      // This file contains the salt of the stack's secrets.
      await copyFile(join(earlier.folder, configuration), join(root, configuration));
      made = await resources();
      const { stdout } = succeed(await today(["stack", "output", "--json", "--show-secrets"]));
      const outputs = JSON.parse(stdout) as { addresses: { w1: string }; kubeconfig: string };
      [worker, kubeconfig] = [outputs.addresses.w1, outputs.kubeconfig];
      for (const port of Object.values(ports)) await untilVersion(port, "1");
      if (!hasSnapshots) return;
      await request({ method: "POST", path: witness.collection, body: { metadata: { name: witness.name } } });
      snapshot = succeed(await keelson(earlier, ["snapshot", "--to", earlier.folder])).stdout.trim();
    });

    after(async () => {
      // The next commit creates a stack of the same name.
      await today(["stack", "rm", "--yes", "--force"]);
      for (const machine of await localMachines().list(fleet)) await localMachines().destroy(machine);
      await rm(join(root, configuration), { force: true });
      if (earlier) await rm(earlier.folder, { recursive: true, force: true });
    });

    /** Maps each URN to the resource's ID and creation time, which reveal a replacement. */
    const resources = async (): Promise<ReadonlyMap<string, string>> => {
      const { stdout } = succeed(await today(["stack", "export"]));
      const { deployment } = JSON.parse(stdout) as Exported;
      return new Map(deployment.resources.map(({ urn, id = "", created = "" }) => [urn, `${id} ${created}`]));
    };
    /** Uses a new connection, because a keep-alive connection stays with its pod. */
    const version = async (port: number): Promise<string> =>
      (JSON.parse(await ask({ address: worker, port })) as { readonly version: string }).version;
    /** Both versions may respond for a while, so a single response proves nothing. */
    const untilVersion = (port: number, wanted: string): Promise<unknown> =>
      waitFor({
        what: `port ${port} to answer with version ${wanted} alone`,
        deadlineMs: 60_000,
        probe: async () => {
          const answers = await Promise.all(Array.from({ length: 20 }, () => version(port).catch(String)));
          return answers.every((answer) => answer === wanted) || undefined;
        },
      });
    const request = async <Reply>(what: KubeRequest): Promise<Reply> => {
      const client = await kubeClient({ kubeconfig });
      try {
        return await client.request<Reply>(what);
      } finally {
        client.close();
      }
    };
    const list = async <Item>(path: string): Promise<readonly Item[]> =>
      (await request<{ readonly items: readonly Item[] }>({ path })).items;
    /** The versions of an app's pods that are not terminating. */
    const podVersions = async (namespace: string): Promise<readonly (string | undefined)[]> =>
      (await list<Pod>(`/api/v1/namespaces/${namespace}/pods`))
        .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
        .map(({ spec }) => spec.containers[0]?.env?.find(({ name }) => name === "VERSION")?.value);
    /** Each pod of the apps, with its UID and the restarts of its container. */
    const appPods = async (): Promise<readonly unknown[]> =>
      (await list<Pod>("/api/v1/pods"))
        .filter(({ metadata }) => metadata.namespace in ports)
        .map(({ metadata, status }) => [metadata.uid, status.containerStatuses?.[0]?.restartCount]);
    const up = async (env = {}): Promise<CommandResult> => succeed(await today(["up", "--yes"], { env }));
    /** Asserts that no request to the apps fails during the work. */
    const whileResponding = async <Result>(work: () => Promise<Result>): Promise<Result> => {
      const watches = Object.values(ports).map((port) => watch(() => version(port)));
      const result = work();
      await Promise.allSettled([result]);
      const seen = await Promise.all(watches.map((each) => each.end()));
      const value = await result;
      assert.deepEqual(
        seen.flatMap(({ failures }) => failures),
        [],
      );
      return value;
    };

    it("is updated without replacements while its apps keep responding", async () => {
      const pods = await appPods();
      assert.ok(pods.length >= 2);

      const { output } = await whileResponding(up);

      if (compareVersions(release, "0.4.0") >= 0) assert.deepEqual(await appPods(), pods);
      for (const { status } of await list<Node>("/api/v1/nodes"))
        assert.equal(status.nodeInfo.kubeletVersion, `v${earlier?.kubernetes ?? ""}`);
      await waitFor({
        what: "every kubelet to report this release's containerd",
        deadlineMs: 60_000,
        probe: async () => {
          const runtimes = (await list<Node>("/api/v1/nodes")).map(
            ({ status }) => status.nodeInfo.containerRuntimeVersion,
          );
          return runtimes.every((each) => each.includes(versions.containerdBuilt)) || undefined;
        },
      });
      assert.doesNotMatch(output, /\d+ (deleted|replaced)/);
      const kept = await resources();
      for (const [urn, identity] of made) assert.equal(kept.get(urn), identity, urn);
      succeed(await today(["preview", "--expect-no-changes"]));
    });

    it("is refreshed, and has nothing to do afterwards", async () => {
      succeed(await today(["refresh", "--yes"]));

      succeed(await today(["preview", "--expect-no-changes"]));
    });

    it("deploys a new release of its apps", async () => {
      await whileResponding(async () => {
        await up({ TEST_VERSION: "2" });

        // With "objects", `up` ends as `kubectl rollout status` does. A set does not wait for its pods by default.
        assert.deepEqual(await podVersions("objects"), ["2"]);
        // kube-proxy writes its rules at most once a second, and an old pod serves until then, by its preStop delay.
        for (const port of Object.values(ports)) await untilVersion(port, "2");
        assert.deepEqual(await podVersions("set"), ["2"]);
      });
    });

    if (hasSnapshots) {
      it("is restored from the snapshot that the commit took", async () => {
        const path = `${witness.collection}/${witness.name}`;
        await request({ method: "DELETE", path });

        succeed(await keelson({ folder: root, env: {} }, ["restore", "lab", snapshot, "--yes"]));

        await assert.doesNotReject(request({ path }));
        for (const port of Object.values(ports)) await untilVersion(port, "1");
        succeed(await today(["preview", "--expect-no-changes"]));
      });
    }

    it("is destroyed", async () => {
      succeed(await today(["destroy", "--yes"]));

      assert.deepEqual(await localMachines().list(fleet), []);
    });
  });
}

describeLong("A stack of the previous release, on an in-memory API server", () => {
  const shop = `import { RawObject } from "keelson/constructs";
import { ExistingCluster, Workload } from "keelson/stacks";
const cluster = new ExistingCluster("edge", { kubeconfig: process.env.TEST_KUBECONFIG, profile: { kubernetes: "1.35" } });
const app = (chart) => new RawObject(chart, "settings", { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" }, data: { v: process.env.TEST_VERSION ?? "1" } });
const ignoreAll = ({ props, opts }) => ({ props, opts: { ...opts, ignoreChanges: ["*"] } });
new Workload("shop", { clusters: [cluster], engine: "set", app }, { transformations: process.env.TEST_IGNORE ? [ignoreAll] : [] });`;
  const given = process.env["TEST_CHECKOUT"];
  let checkout: string;
  let cluster: ServedCluster;
  let folder: string;
  let projects: Record<"old" | "current" | "oldSdk" | "oldProvider", EngineProject>;

  const settingsUid = (): string | undefined =>
    cluster.objects.get("/api/v1/namespaces/shop/configmaps/settings")?.metadata.uid;
  const stored = async (): Promise<readonly string[]> => {
    const { output } = await projects.current.must("prod", ["stack", "export"]);
    const { resources = [] } = (JSON.parse(output) as { deployment: Partial<Exported["deployment"]> })
      .deployment;
    return resources.map(({ urn, id = "", created = "" }) => `${urn} ${id} ${created}`).sort();
  };

  before(async () => {
    // Until the next release, this checkout has the version of the last one, and would match its provider.
    const previous = releases.filter((release) => release !== manifest.version).toSorted(compareVersions);
    checkout = given ?? (await sourcesOf(revisionOf(previous.at(-1)!), []));
  });

  after(async () => {
    if (given === undefined) await rm(checkout, { recursive: true });
  });

  beforeEach(async () => {
    cluster = await ServedCluster.start();
    folder = await mkdtemp(join(tmpdir(), "keelson-previous-"));
    const env = {
      PULUMI_BACKEND_URL: `file://${folder}`,
      KEELSON_STATE: join(folder, "state"),
      TEST_KUBECONFIG: cluster.kubeconfig,
    };
    const create = (sdk: string, provider: string): Promise<EngineProject> =>
      EngineProject.create({
        program: shop,
        defaults: "compatible",
        env,
        checkout: sdk,
        provider: join(provider, "stacks/provider/bin"),
      });
    projects = {
      old: await create(checkout, checkout),
      current: await create(root, root),
      oldSdk: await create(checkout, root),
      oldProvider: await create(root, checkout),
    };
    await projects.old.must("prod", ["stack", "init"]);
    for (const each of Object.values(projects))
      await copyFile(join(projects.old.folder, "Pulumi.prod.yaml"), join(each.folder, "Pulumi.prod.yaml"));
    await projects.old.must("prod", [
      "up",
      "--yes",
      skipPreview({ because: "the preview of an earlier release cannot be fixed any more" }),
    ]);
    assert.ok(settingsUid());
  });

  afterEach(async () => {
    await cluster.stop();
    for (const each of Object.values(projects)) await each.remove();
    await rm(folder, { recursive: true });
  });

  it("keeps its resources and its provider through a preview, an update and a refresh", async () => {
    const [before, uid] = [await stored(), settingsUid()];

    const { preview, output } = await projects.current.must("prod", ["up", "--yes"]);
    await projects.current.must("prod", ["refresh", "--yes"]);

    assert.doesNotMatch(preview + output, /replace|delete|warning/);
    assert.deepEqual([await stored(), settingsUid()], [before, uid]);
    for (const env of [{}, { TEST_IGNORE: "*" }])
      await projects.current.must("prod", ["preview", "--expect-no-changes"], { env });
    await projects.current.must("prod", ["destroy", "--yes"]);
    assert.equal(settingsUid(), undefined);
  });

  it("is refreshed and destroyed before its first update", async () => {
    await projects.current.must("prod", ["refresh", "--yes"]);
    await projects.current.must("prod", ["destroy", "--yes"]);

    assert.deepEqual([await stored(), settingsUid()], [[], undefined]);
  });

  it("is not updated by an SDK and a provider of different versions", async () => {
    const env = { TEST_VERSION: "2" };

    const oldSdk = await projects.oldSdk.run("prod", ["preview"], { env });
    const oldProvider = await projects.oldProvider.run("prod", ["preview"], { env });

    assert.match(oldSdk.output, /KEELSON_PROVIDER_MISMATCH/);
    assert.match(oldProvider.output, /KEELSON_PROVIDER_MISMATCH|requireProvider040OrLater/);
    for (const { code, output } of [oldSdk, oldProvider]) assert.notEqual(code, 0, output);
  });
});

describeLong("The version check in a stack without default providers", () => {
  it("accepts a provider that a transformation of the stack sets", async () => {
    const program = `import * as pulumi from "@pulumi/pulumi";
import { Provider } from "keelson/stacks";
import { ClusterIdentity } from ${JSON.stringify(join(root, "stacks/sdk/resources.ts"))};
const provider = new Provider("own");
pulumi.runtime.registerStackTransformation(({ type, props, opts }) => type.startsWith("keelson:") ? { props, opts: { ...opts, provider } } : undefined);
new ClusterIdentity("edge", { name: "edge" });`;
    const config = { "pulumi:disable-default-providers": { value: ["keelson"] } };
    const project = await EngineProject.create({ program, config });
    try {
      await project.must("prod", ["stack", "init"]);

      const { output } = await project.must("prod", ["preview"]);

      assert.match(output, /ClusterIdentity edge create/);
    } finally {
      await project.remove();
    }
  });
});

interface Node {
  readonly status: {
    readonly nodeInfo: { readonly kubeletVersion: string; readonly containerRuntimeVersion: string };
  };
}

interface Pod {
  readonly metadata: {
    readonly namespace: string;
    readonly uid: string;
    readonly deletionTimestamp?: string;
  };
  readonly status: { readonly containerStatuses?: readonly { readonly restartCount: number }[] };
  readonly spec: {
    readonly containers: readonly { readonly env?: readonly { name: string; value?: string }[] }[];
  };
}

interface Exported {
  readonly deployment: {
    readonly resources: readonly { readonly urn: string; readonly id?: string; readonly created?: string }[];
  };
}

function pulumiOf({ folder, env }: EarlierRelease, args: readonly string[]): Promise<CommandResult> {
  return pulumiStack(join(folder, program), "test", folder)(args, { env });
}

function keelson(
  { folder, env }: Omit<EarlierRelease, "kubernetes">,
  args: readonly string[],
): Promise<CommandResult> {
  const where = ["-C", join(folder, program), "--stack", "test"];
  return runCommand(process.execPath, [join(folder, "cli/main.ts"), ...args, ...where], { env });
}
