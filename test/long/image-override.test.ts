import assert from "node:assert/strict";
import { defaultKubernetes } from "../../toolchain/index.ts";
import { HaFleet } from "../support/ha-fleet.ts";
import { skipWithoutLocalMachines } from "../support/skip.ts";

const kubectl = "/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system";
/** Nothing listens there. */
const image = "localhost:1/kube-proxy:patched";

describe("an image override on a running cluster", function () {
  this.timeout(600_000);
  let fleet: HaFleet;

  before(async function () {
    skipWithoutLocalMachines(this);
    fleet = await HaFleet.open("override");
    fleet.workers = [];
    await fleet.boot("cp1");
    await fleet.apply(["cp1"]);
    fleet.spec = { images: { kubeProxy: image } };
  });

  after(() => fleet.close());

  const running = (): Promise<string> =>
    fleet.run("cp1", `${kubectl} get pods -l k8s-app=kube-proxy -o 'jsonpath={..spec.containers[0].image}'`);

  it("is refused if no node can pull it, and the add-on keeps running", async () => {
    await assert.rejects(fleet.apply(["cp1"]), {
      message: /Cannot pull image .*localhost:1/,
      fix: /images\.kubeProxy/,
    });

    assert.equal(await running(), `registry.k8s.io/kube-proxy:v${defaultKubernetes}`);
  });

  it("is rolled out once the node has it", async () => {
    await fleet.run("cp1", `/usr/local/bin/ctr -n k8s.io images tag ${await running()} ${image}`);

    await fleet.apply(["cp1"]);

    assert.equal(await running(), image);
    assert.doesNotMatch(await fleet.run("cp1", `${kubectl} get pods`), /image-check/);
  });
});
