// The cloud examples, through the clouds' real Terraform providers. Every command also fails if any of its requests leaves
// a load balancer without a member, or a managed cluster without a node for its apps.
import assert from "node:assert/strict";
import { describeLong } from "../../support/harness/long.ts";
import type { Inventory, Machine } from "../../support/local-clouds/api.ts";
import { LocalCloud, type Outcome, skipWithoutLocalClouds } from "../../support/local-clouds/local-cloud.ts";
import { Program } from "../../support/local-clouds/program.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

/** `zonesAt` is where the managed cluster's program gets the new zone. */
const clouds = [
  { name: "gcp", service: "gke", size: "e2-standard-4", zone: "europe-west3-b", zonesAt: /zones: \[.*?\],/ },
  { name: "azure", service: "aks", size: "Standard_D8s_v5", zone: "2", zonesAt: /(?<=kubernetes: "1.35",)/ },
  // The zones of an EKS cluster are fixed, but a pool can choose among them.
  { name: "aws", service: "eks", size: "m7i.xlarge", zone: "eu-central-1b", zonesAt: /(?<=general: \{)/ },
] as const;

const clusterTypes = {
  gke: "gcp:container/cluster:Cluster",
  aks: "azure:containerservice/kubernetesCluster:KubernetesCluster",
  eks: "aws:eks/cluster:Cluster",
};

// A cloud's two examples share a stack, so that the provider's fixed delays overlap.
for (const { name, service, size, zone, zonesAt } of clouds) {
  describeLong(`examples/${name} and examples/${service}`, () => {
    const machines = new Program(`examples/${name}/index.ts`);
    const managed = new Program(`examples/${service}/index.ts`);
    let cloud: LocalCloud;
    let latest: Outcome;
    let stop: (() => Promise<void>) | undefined;

    before(async function () {
      skipWithoutLocalClouds(this);
      cloud = await LocalCloud.start(name);
      stop = () => cloud.stop();
    });
    after(() => stop?.());

    /** Updates the stack, and checks that it keeps its control plane machine, its load balancer and its managed cluster. */
    async function update(): Promise<void> {
      const before = latest;
      await cloud.declare(machines, managed);
      latest = await cloud.must("up", "--yes");
      assert.deepEqual(Object.keys(latest.members).sort(), Object.keys(before.members).sort());
      assert.deepEqual(controlPlaneOf(latest), controlPlaneOf(before));
    }

    it("creates two workers behind both ports of a load balancer, and a managed cluster", async () => {
      machines.edit(/new CloudCluster\("edge", \{/, '$& kubernetes: "1.35.12",');
      managed.edit(/Workload\("shop"/, 'Workload("managed-shop"');
      await cloud.declare(machines, managed);

      latest = await cloud.must("up", "--yes");

      assert.equal(controlPlaneOf(latest).length, 1);
      assert.deepEqual(countsOf(latest), { ports: [2, 2], nodes: 1 });
      assert.deepEqual(new Set(latest.versions), new Set(["1.35"]));
    });

    it("finds nothing to change after a refresh", async () => {
      await cloud.must("preview", "--refresh", "--expect-no-changes");
    });

    it("refuses to replace the managed cluster, and neither creates nor deletes anything", async () => {
      const replace = ["--replace", `**${clusterTypes[service]}::cloud`];

      const { output, resources } = await cloud.run(
        "up",
        "--yes",
        skipPreview({ because: "the update must refuse by itself" }),
        ...replace,
      );

      assert.match(output, /Cannot replace managed cluster "cloud"/);
      assert.deepEqual(resources, latest.resources);
    });

    it("changes the number of machines", async () => {
      machines.edit(/const count = .*/, "const count = 1;");
      managed.edit(/general: \{/, "$& count: 2,");

      await update();

      assert.deepEqual(countsOf(latest), { ports: [1, 1], nodes: 2 });
    });

    it("changes the size of every machine", async () => {
      machines.edit(/size: "[^"]+"/, `size: "${size}"`);
      managed.edit(/config.get\("size"\) \?\? "[^"]+"/, `"${size}"`);

      await update();

      assert.deepEqual(valuesOf([...latest.machines, ...membersOf(latest)], "size"), [size]);
      assert.deepEqual(countsOf(latest), { ports: [1, 1], nodes: 2 });
    });

    it("moves the pools to another zone", async () => {
      machines.edit(/\.\.\.servers, count,/, `$& zones: ["${zone}"],`);
      managed.edit(zonesAt, `zones: ["${zone}"],`);

      await update();

      assert.deepEqual(valuesOf(membersOf(latest), "zone"), [zone]);
      assert.deepEqual(countsOf(latest), { ports: [1, 1], nodes: 2 });
    });

    it("upgrades Kubernetes while it adds a machine, and replaces none", async () => {
      const existing = latest.machines;
      machines.edit(/const count = .*/, "const count = 2;");
      machines.edit(/kubernetes: "[^"]+"/, 'kubernetes: "1.36.8"');
      managed.edit(/kubernetes: "[^"]+"/, 'kubernetes: "1.36"');

      await update();

      assert.match(latest.output, /ControlPlane \S+ updated/);
      assert.partialDeepStrictEqual(latest.machines, existing);
      assert.deepEqual(new Set(latest.versions), new Set(["1.36"]));
      assert.deepEqual(countsOf(latest), { ports: [2, 2], nodes: 2 });
    });

    it("refuses to move the control plane", async () => {
      const elsewhere = name === "azure" ? 'location: "northeurope"' : `zones: ["${zone}"]`;
      machines.edit(/(zones: \[.*?\]|location: "\w+")(?=, sshFrom)/, elsewhere);
      await cloud.declare(machines, managed);

      const { code, output, resources } = await cloud.run(
        "up",
        "--yes",
        skipPreview({ because: "the update must refuse by itself" }),
      );

      assert.notEqual(code, 0, output);
      assert.match(output, /Cannot move the control plane/);
      assert.deepEqual(resources, latest.resources);
    });

    it("leaves nothing after destroy", async () => {
      const { resources } = await cloud.must("destroy", "--yes");

      assert.deepEqual(resources, []);
    });
  });
}

/** The number of members behind each port of the load balancer, and of the managed cluster's nodes. */
function countsOf({ members }: Inventory): { readonly ports: readonly number[]; readonly nodes: number } {
  const counts = (kind: string): number[] =>
    Object.entries(members).flatMap(([name, { length }]) => (name.startsWith(kind) ? [length] : []));
  return { ports: counts("load balancer"), nodes: counts("cluster")[0] ?? 0 };
}

function membersOf({ members }: Inventory): readonly Machine[] {
  return Object.values(members).flat();
}

/** The IDs of the machines that are behind no load balancer. */
function controlPlaneOf(inventory: Inventory): readonly string[] {
  const members = valuesOf(membersOf(inventory), "id");
  return valuesOf(inventory.machines, "id").filter((id) => !members.includes(id));
}

function valuesOf(machines: readonly Machine[], property: keyof Machine): readonly string[] {
  return [...new Set(machines.map((machine) => machine[property]))];
}
