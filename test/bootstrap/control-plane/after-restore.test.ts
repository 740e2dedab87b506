import assert from "node:assert/strict";
import { ownerAnnotation } from "../../../bootstrap/api/node-settings.ts";
import { removeStaleNodes, restartNodeDaemons } from "../../../bootstrap/control-plane/after-restore.ts";
import type { ControlPlaneContext } from "../../../bootstrap/control-plane/context.ts";
import { snapshotKeyOf } from "../../../bootstrap/identity/recovery.ts";
import { cluster, identity, operationOn } from "../../support/bootstrap.ts";

/** The Nodes that are deleted from a snapshot with cp0, cp1, w1, w2 and a Node that somebody else joined. */
async function deleted(request: object): Promise<readonly string[]> {
  const annotations = { [ownerAnnotation]: identity.clusterId };
  const own = ["cp0", "cp1", "w1", "w2"].map((name) => ({ metadata: { name, annotations } }));
  const names: string[] = [];
  await removeStaleNodes({
    ...operationOn([]),
    request: { cluster, identity, hosts: [{ nodeName: "cp1" }], ...request },
    client: { request: () => Promise.resolve({ items: [...own, { metadata: { name: "foreign" } }] }) },
    api: { deleteNode: (name: string) => Promise.resolve(names.push(name)) },
  } as unknown as ControlPlaneContext);
  return names;
}

describe("the Nodes of a restored snapshot", () => {
  const ahead = [{ nodeName: "w1" }];

  it("are removed if keelson joined them and the program no longer has them", async () => {
    assert.deepEqual(await deleted({ ahead }), ["cp0", "w2"]);
  });

  it("stay if the same run drains them later", async () => {
    assert.deepEqual(await deleted({ ahead, leavingNodes: ["w2"] }), ["cp0"]);
  });

  it("all stay if the caller does not say which workers there are", async () => {
    assert.deepEqual(await deleted({}), []);
  });
});

describe("kube-proxy and the CNI after a restore on the same hosts", () => {
  /** What is asked of an API server that publishes the current CA from the second look on. */
  async function requests(caPrivateKey: string): Promise<readonly string[]> {
    const asked: string[] = [];
    const client = {
      find: () => {
        const isCurrent = asked.push("read the CA") > 1;
        return Promise.resolve({
          data: { "ca.crt": isCurrent ? identity.ca.certificate : "the previous CA" },
        });
      },
      request: ({ method, query }: { method: string; query: { labelSelector: string } }) =>
        Promise.resolve(asked.push(`${method} ${query.labelSelector}`)),
    };
    const [request, snapshot] = [{ cluster, identity, hosts: [] }, { key: snapshotKeyOf(caPrivateKey) }];
    await restartNodeDaemons(
      { ...operationOn([]), request, snapshot, client } as unknown as ControlPlaneContext,
      [],
    );
    return asked;
  }

  it("keep running", async () => {
    assert.deepEqual(await requests(identity.ca.privateKey), []);
  });

  it("restart once the current CA is published, if the snapshot has an earlier one", async () => {
    assert.deepEqual(await requests("an earlier key"), [
      "read the CA",
      "read the CA",
      "DELETE k8s-app in (kube-proxy,canal)",
    ]);
  });
});
