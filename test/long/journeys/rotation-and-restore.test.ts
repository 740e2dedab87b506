import assert from "node:assert/strict";
import { kubeClient } from "../../../internal/kube/client.ts";
import { assertHardenedCluster } from "../../support/hardening/cis.ts";
import { LifecycleStory, type Snapshot, type Update } from "../../support/journeys/lifecycle-story.ts";

// The rotation runs with one control plane host, because it restarts every API server several times.
describe("a hardened cluster that rotates its CAs and keys, and is restored from an older snapshot", function () {
  this.timeout(900_000);
  this.bail(false);
  const story = new LifecycleStory("rekeyed");
  let snapshot: Snapshot;
  let former: { readonly kubeconfig: string; readonly keyFile: string };
  let rotatedKey: string;
  let restore: Update;

  const kubeconfig = (): Promise<string> => story.cluster.stack.kubeconfig();
  const keyFile = (): Promise<string> =>
    story.cluster.stack.run("cp1", "ls /etc/keelson/api-server/encryption-*");

  story.step("is created with its app", () => story.create({ hardening: "cis" }));

  it("passes the CIS controls", () => assertHardenedCluster(story.cluster.cis));

  story.step(
    "is restored and starts the rotation in one run",
    async () => {
      former = { kubeconfig: await kubeconfig(), keyFile: await keyFile() };
      snapshot = await story.snapshot();

      restore = await story.restore(snapshot, { keyGeneration: 2 });
    },
    { leavesWork: true },
  );

  it("was restored only once, although that run has several passes", () => {
    const { intents } = restore.made;

    assert.equal(
      intents.filter((intent) => intent.includes("with kubeadm from snapshot")).length,
      1,
      intents.join("\n"),
    );
  });

  it("accepts both the old and the new credentials", async () => {
    assert.ok(await answers(former.kubeconfig));
    assert.ok(await answers(await kubeconfig()));
  });

  story.step("finishes the rotation and gets a new release in one update", () =>
    story.update({ release: "2" }),
  );

  it("accepts only the new credentials, and encrypts its Secrets with another key", async () => {
    rotatedKey = await keyFile();

    assert.notEqual(rotatedKey, former.keyFile);
    assert.equal(await answers(former.kubeconfig), false);
    assert.ok(await answers(await kubeconfig()));
  });

  story.step("is restored on three control plane hosts from the snapshot with the old keys", async () => {
    restore = await story.restore(snapshot, { planes: ["cp1", "cp2", "cp3"] });
  });

  it("has kept the new key, and restarted no new etcd member", async () => {
    assert.equal(await keyFile(), rotatedKey);
    assert.doesNotMatch(restore.made.output, /restart etcd/);
  });
});

async function answers(kubeconfig: string): Promise<boolean> {
  const client = await kubeClient({ kubeconfig });
  try {
    return await client.request({ path: "/api/v1/nodes" }).then(
      () => true,
      () => false,
    );
  } finally {
    client.close();
  }
}
