import assert from "node:assert/strict";
import { deleteHooksIn } from "../../delivery/inventory/delete-hook-records.ts";
import { type KubeObject, openReleaseStore } from "../../delivery/index.ts";
import { readAccess } from "../../fleet/store/stack-records.ts";
import { mapValues } from "../../stacks/sdk/map-values.ts";
import { useFileTrees } from "../support/harness/file-tree.ts";
import recorded from "./0.3.0/helm.json" with { type: "json" };
import { storeKey } from "./helm-project.ts";

// test/long/compatibility/older-helm-release.test.ts runs the same recording through the engine.
describe("a Helm release that 0.3.0 installed", () => {
  const tree = useFileTrees();

  it("has a release store that yields its generated password and its cluster", async () => {
    const folder = tree(mapValues(recorded.store, (text) => Buffer.from(text, "base64")));

    const store = await openReleaseStore({ reference: `file://${folder}`, key: storeKey });

    const [digest = ""] = await store.digests();
    const secret = (await store.get(digest)).find(({ kind }) => kind === "Secret");
    assert.deepEqual(secret?.["data"], recorded.secrets[0]!.data);
    assert.equal((await readAccess(store, { stack: "platform/prod", clusterId: "edge" }))?.name, "edge");
  });

  it("has delete hooks that are found in the cluster", () => {
    const secrets = recorded.secrets.map((each) => ({ apiVersion: "v1", kind: "Secret", ...each }));

    const hooks = deleteHooksIn(secrets as unknown as KubeObject[]);

    assert.deepEqual(
      hooks.map(({ metadata }) => metadata.name),
      ["post-delete", "pre-delete"],
    );
  });
});
