import assert from "node:assert/strict";
import { access } from "node:fs/promises";
import { join } from "node:path";
import { type FleetProgram, ServedFleet } from "../../support/fleet/served-fleet.ts";
import { describeLong } from "../../support/harness/long.ts";

const program = `
import * as pulumi from "@pulumi/pulumi";
import { canaryWave, rest, waves } from "keelson/clusters";
import { Job, SecretRef, Volume, WebService, Worker } from "keelson/constructs";
import { ExistingCluster, lateSecret, Workload } from "keelson/stacks";

const { kubeconfigs, tag, password = "first", set, namespace = "shop", without, lastWave, restore } = JSON.parse(process.env.TEST_INPUT);
new Workload("shop", {
  clusters: Object.entries(kubeconfigs)
    .filter(([name]) => name !== without)
    .map(([name, kubeconfig]) => new ExistingCluster(name, { kubeconfig, profile: { kubernetes: "1.35" } })),
  namespace: { name: namespace },
  set: { ...set, waves: waves([canaryWave(1), rest(lastWave)]) },
  app: (chart) => {
    const image = "registry.example/web:" + tag;
    new WebService(chart, "web", { image, port: 8080, env: { PASSWORD: lateSecret(pulumi.secret("marker-" + password)) } });
    new Job(chart, "seed", { image, command: ["seed"] });
    if (restore === undefined) return;
    const secret = new SecretRef("backups");
    const from = { url: "s3://backups/shop", folder: "uploads", credentials: secret, password: secret.value("password") };
    const volume = new Volume(chart, "uploads", { size: "1Gi", restore: { from, user: 1000, ...restore } });
    new Worker(chart, "files", { image, replicas: 1, user: 1000, volumes: { uploads: { path: "/uploads", volume } } });
  },
});`;

interface Declared extends FleetProgram {
  readonly password?: string;
  readonly set?: object;
  readonly namespace?: string;
  /** A cluster that the program leaves out. */
  readonly without?: string;
  /** Adds a Volume with this `restore`. */
  readonly restore?: object;
}

const history = "/api/v1/namespaces/shop/secrets/keelson-shop.history.1";
const inventory = "/api/v1/namespaces/shop/secrets/keelson-shop";

/** Runs each command on a computer of its own, and checks its exit code and the tags that the clusters then run. */
function userOf(fleet: () => ServedFleet, common: Partial<Declared> = {}) {
  let computers = 0;
  return async (words: string, declared: Declared, exitCode: number, tags: string): Promise<string> => {
    const home = "lock" in (common.set ?? {}) ? "user" : `computer-${(computers += 1)}`;
    const result = await fleet().keelson(words.split(" "), { ...common, ...declared }, { home });
    assert.deepEqual([result.exitCode, fleet().tags(declared.namespace)], [exitCode, tags], result.output);
    assert.doesNotMatch(result.output, /marker-/);
    return result.output;
  };
}

describeLong("keelson rollback of an app without waves", function () {
  this.timeout(900_000);
  let fleet: ServedFleet;
  const run = userOf(() => fleet);
  const broken = { tag: "broken", password: "second" };

  before(async () => {
    fleet = await ServedFleet.start(program);
    fleet.breakImages();
  });

  after(() => fleet.stop());

  it("restores the last good release after one that has failed, and starts no Job", async () => {
    await run("up --yes", { tag: "1" }, 0, "1 1 1");
    await run("up --yes", { tag: "2" }, 0, "2 2 2");
    await run("up --yes", broken, 1, "broken broken broken");
    const created: string[] = [];
    fleet.clusters[0]!.onRequest = ({ method, path, query }) => {
      if (
        method !== "GET" &&
        method !== "DELETE" &&
        path.includes("/jobs") &&
        !JSON.stringify(query).includes("All")
      )
        created.push(path);
    };

    const preview = await run("rollback shop --preview", broken, 0, "broken broken broken");
    await run("rollback shop --yes", broken, 0, "2 2 2");

    assert.match(preview, /c0, c1, c2: from release 3 to release 2 \(registry.example\/web:2/);
    assert.match(preview, /restores an older value of Secret shop\//);
    assert.deepEqual(created, []);
  });

  it("keeps the rollback in later updates, which repair it", async () => {
    await fleet.clusters[1]!.client.request({
      method: "DELETE",
      path: "/apis/apps/v1/namespaces/shop/deployments/web",
    });

    const output = await run("up --yes", broken, 0, "2 2 2");

    assert.match(output, /Release 3 of app "shop" was rolled back, so it is not delivered to c0, c1, c2/);
  });

  it("delivers the rejected release again on request, and then the fix", async () => {
    await run("up --yes --retry-release shop", broken, 1, "broken broken broken");
    await run("up --yes", { tag: "4" }, 0, "4 4 4");
  });

  it("restores a chosen release on one cluster", async () => {
    await run("rollback shop --to 1 --cluster c1 --yes", { tag: "5" }, 0, "4 1 4");

    assert.match(await run("up --yes", { tag: "4" }, 0, "4 1 4"), /It still runs on c0, c2/);
  });

  it("does not count a repeated rollback as a success without checking the app", async () => {
    await fleet.clusters[1]!.setReachable(false);

    const output = await run("rollback shop --to 1 --cluster c1 --yes", { tag: "4" }, 2, "4 1 4");

    await fleet.clusters[1]!.setReachable(true);
    assert.match(output, /c1: the rollback has failed: the cluster is unreachable/);
  });

  it("deletes nothing if the program no longer declares a cluster", async () => {
    const output = await run("rollback shop --to 2 --yes", { tag: "4", without: "c2" }, 1, "4 1 4");

    assert.match(output, /no longer declares it on c2/);
  });

  it("refuses a history that was forged or deleted, and rolls back the other clusters", async () => {
    const [forged, deleted, other] = fleet.clusters;
    const { data } = other!.objects.get(history)!;
    await forged!.client.request({
      method: "PATCH",
      path: history,
      contentType: "application/merge-patch+json",
      body: { data: swapped(forged!.objects.get(history)!["data"] as object) },
    });
    await deleted!.client.request({ method: "DELETE", path: history });

    const output = await run("rollback shop --to 2 --yes", { tag: "4" }, 2, "4 1 2");

    assert.match(output, /release 2 of app "shop" on cluster "c0": .* was modified/);
    assert.match(output, /release 2 of app "shop" on cluster "c1": .* lacks its objects/);
    assert.doesNotMatch(
      Buffer.from(Object.values(data as object).join(""), "base64").toString("latin1"),
      /manifests|marker-/,
    );
  });

  it("takes the history along to another namespace, and returns from there", async () => {
    await run("up --yes", { tag: "6" }, 0, "6 6 6");
    await run("up --yes", { tag: "7", namespace: "store" }, 0, "7 7 7");

    await run("rollback shop --yes", { tag: "7", namespace: "store" }, 0, "- - -");
    await run("up --yes", { tag: "7", namespace: "store" }, 0, "- - -");

    assert.equal(fleet.tags("shop"), "6 6 6");
  });
});

describeLong("A release with restore.overwrite", function () {
  this.timeout(900_000);
  let fleet: ServedFleet;
  const run = userOf(() => fleet, { set: { holdReleases: true } });
  const restore = { overwrite: "incident 7" };
  const later = { tag: "4", restore: {} };

  before(async () => {
    fleet = await ServedFleet.start(program);
    fleet.breakImages();
  });

  after(() => fleet.stop());

  it("says in its preview that it replaces files, and is restored while its label is in force", async () => {
    await run("fleet up", { tag: "1", restore: {} }, 0, "1 1 1");
    const preview = await run("fleet preview", { tag: "2", restore }, 0, "1 1 1");
    await run("fleet up", { tag: "2", restore }, 0, "2 2 2");
    await run("fleet up", { tag: "3", restore }, 0, "3 3 3");

    await run("rollback shop --yes", { tag: "3", restore }, 0, "2 2 2");

    assert.match(
      preview,
      /Replaces the files of volume "uploads" of apps\/Deployment shop\/files with a backup/,
    );
  });

  it("is not restored afterwards, because a volume that was lost since would lose its files", async () => {
    await run("fleet up", later, 0, "4 4 4");

    for (const command of ["rollback shop --yes", "fleet rollback shop"])
      assert.match(await run(command, later, 1, "4 4 4"), /could delete the files of volume "uploads"/);

    await run("rollback shop --to 1 --yes", later, 0, "1 1 1");
  });
});

for (const set of [{ holdReleases: true }, { lock: "fleet.lock.json" }]) {
  describeLong(`Releases in waves with ${JSON.stringify(set)}`, function () {
    this.timeout(900_000);
    let fleet: ServedFleet;
    const run = userOf(() => fleet, { set });
    const approved = { tag: "3", lastWave: { approval: true } };

    before(async () => {
      fleet = await ServedFleet.start(program);
      fleet.breakImages();
    });

    after(() => fleet.stop());

    it("holds a running app for its waves, and rolls back a release that fails", async () => {
      await run("up --yes", { tag: "1", set: {} }, 0, "1 1 1");

      await run("fleet up", { tag: "broken" }, 3, "1 1 1");
      await run("fleet up", { tag: "2" }, 0, "2 2 2");

      const hasLock = await access(join(fleet.project.folder, "fleet.lock.json")).then(
        () => true,
        () => false,
      );
      assert.equal(hasLock, "lock" in set);
    });

    it("ends a rollout that waits for approval with a rollback, and goes no further with its release", async () => {
      await run("fleet up", approved, 2, "3 2 2");
      await run("up --yes", approved, 0, "3 2 2");

      await run("rollback shop --yes", approved, 0, "2 2 2");

      assert.match(
        await run("fleet up --approve", approved, 4, "2 2 2"),
        /Release 4 of app "shop" was rolled back/,
      );
    });

    it("takes a retried release through its waves, and keeps the meaning of fleet rollback", async () => {
      const output = await run("fleet up --retry-release shop", approved, 2, "3 2 2");
      assert.match(await run("fleet status", approved, 0, "3 2 2"), /c1 +rest +waiting/);

      await run(`fleet up --release ${/shop@\w+/u.exec(output)![0]}`, approved, 0, "3 3 3");
      await run("fleet rollback shop", approved, 3, "2 2 2");
    });

    it("gives all clusters one number for a release, whenever they have got it", async () => {
      const output = await run("rollback shop --to 4 --yes", approved, 0, "3 3 3");

      assert.match(output, /c0, c1, c2: from release 3 to release 4/);
    });

    if ("holdReleases" in set)
      it("takes no approval from a rollout that a tenant has put back", async () => {
        const next = { ...approved, tag: "5" };
        const name = /shop@\w+/u.exec(await run("fleet up", next, 2, "5 3 3"))![0];
        const copies = fleet.clusters.map(({ objects }) => objects.get(inventory)!["data"]);
        await run("fleet rollback shop", next, 3, "3 3 3");
        for (const [index, { client }] of fleet.clusters.entries())
          await client.request({
            method: "PATCH",
            path: inventory,
            contentType: "application/merge-patch+json",
            body: { data: copies[index] },
          });

        assert.match(await run(`fleet up --release ${name}`, next, 1, "3 3 3"), /Nothing is waiting/);
      });
  });
}

/** Gives each key the value of the next one. */
function swapped(data: object): object {
  const values = Object.values(data);
  return Object.fromEntries(Object.keys(data).map((key, index) => [key, values.at(index - 1)]));
}
