import assert from "node:assert/strict";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { textAt } from "../../../internal/kube/model/manifest-fields.ts";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import type { PlatformLab } from "../platform/platform-lab.ts";
import { credentialsOf, podsOn, type Worker } from "./credentials.ts";
import { dangerousWrites, neededWrites, tryWrites } from "./node-writes.ts";
import { documentedReach, foreignSecrets, type Reach, reachOf } from "./reach.ts";

const otherNode = "cp1";

/**
 * Tests what root on w1 can do with the credentials that it finds there. It only reviews, and sends dry runs.
 *
 * @param expected credentials from the tables in SECURITY.md that the search must find
 */
export function describeConfinement(lab: PlatformLab, expected: readonly string[]): void {
  describe("the credentials on a worker", () => {
    let worker: Worker;
    let credentials: ReadonlyMap<string, KubeClient> = new Map();
    const clientOf = (user: string): KubeClient => credentials.get(user) ?? assert.fail(`found no ${user}`);
    const kubelet = (): KubeClient => clientOf(`system:node:${worker.node}`);

    before(async () => {
      worker = { admin: lab.client, kubeconfig: lab.kubeconfig, machine: lab.machine("w1"), node: "w1" };
      credentials = await credentialsOf(worker);
    });

    after(() => {
      for (const client of credentials.values()) client.close();
    });

    it("may write, and read Secrets, exactly as SECURITY.md says", async () => {
      // A new project has no credential of the second table, so only one that the test expects may be there.
      const others = pickDefined(await documentedReach("other add-ons"), expected);
      const documented = { ...(await documentedReach()), ...others };
      const found = new Map<string, Reach>();
      for (const [user, client] of credentials) {
        const name = client === kubelet() ? "kubelet" : user.replace(/^system:serviceaccount:(.+):/, "$1/");
        const { writes, secrets } = await reachOf(worker.admin, client, otherNode);
        console.log(`        ${name}: writes [${writes.join(" ")}], reads Secrets in [${secrets.join(" ")}]`);
        found.set(name, { writes, secrets });
      }

      const names = [...new Set([...found.keys(), ...expected])];
      assert.deepEqual(
        found,
        new Map(names.map((name) => [name, documented[name] ?? { writes: [], secrets: [] }])),
      );
    });

    it("give the kubelet no Secret of another node's pods", async () => {
      const { admin, node } = worker;

      assert.deepEqual(await foreignSecrets(admin, kubelet(), await podsOn(admin, node)), []);
      assert.notDeepEqual(await foreignSecrets(admin, kubelet(), []), [], "it reads those of its own pods");
    });

    it("let the kubelet and Canal write only the facts of their own node", async () => {
      const { admin, node } = worker;
      const canalOn = async (name: string): Promise<string> => {
        const names = (await podsOn(admin, name)).map((each) => textAt(each, "metadata", "name"));
        return `/api/v1/namespaces/kube-system/pods/${names.find((each) => each.startsWith("canal-")) ?? assert.fail()}`;
      };
      const [pod, otherPod] = [await canalOn(node), await canalOn(otherNode)];
      const canal = clientOf("system:serviceaccount:kube-system:canal");
      const scene = { admin, kubelet: kubelet(), canal, node, otherNode, pod, otherPod };

      assert.deepEqual((await tryWrites(await dangerousWrites(scene))).admitted, []);
      assert.deepEqual((await tryWrites(await neededWrites(scene))).refused, []);
    });
  });
}
