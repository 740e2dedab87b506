import assert from "node:assert/strict";
import { FirstCluster } from "../../support/clusters/first-cluster.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { assertCommit, assertRenders } from "../../support/package/project-checks.ts";
import { Tutorial } from "../../support/package/tutorial.ts";

const installation = new Tutorial("installation");

describe("The tutorials, from a repository without tags", function () {
  this.timeout(1_800_000);
  const guide = new FirstCluster();
  const app = new Tutorial("first-app");

  before(async function () {
    skipWithoutLocalMachines(this);
    await guide.open("stand-in");
  });

  after(() => guide.close());

  it("lead from two hosts to an app that answers, in at most six commands", async () => {
    assert.ok(guide.page.commandsUpTo(/^curl/).length <= 6);

    // The stand-in for nginx answers with the name of its pod.
    assert.match(await guide.follow(), /web-\w+-\w+/);
  });

  it("leave a stack that kubectl and pulumi can use", async () => {
    const said = (await guide.page.follow(guide.user, "Use kubectl and pulumi")).join("");

    assert.equal(said.match(/ Ready /g)?.length, 2, said);
    assert.ok(said.includes(`http://${guide.machines[1]!.address}:30080`), said);
  });

  it("lead to the first manifests in three commands", async () => {
    assert.ok(app.commandsUpTo(/render/).length <= 3);
    await guide.user.type("cd; unset PULUMI_CONFIG_PASSPHRASE_FILE");

    await app.follow(guide.user, "Render the first manifests");

    assert.match(await guide.user.type("cat dist/shop.k8s.yaml"), /kind: Deployment/);
    await assertCommit(guide.user);
  });

  it("deploy those manifests, and add a database and tests to them", async () => {
    // Both tutorials use this namespace.
    await guide.user.type("kubectl config use-context edge; kubectl delete namespace shop");

    assert.match((await app.follow(guide.user, "Apply them")).join(""), /successfully rolled out/);
    await app.follow(guide.user, "Add a database");
    assert.match(await guide.user.type("cat dist/shop.k8s.yaml"), /kind: StatefulSet/);
    assert.match((await app.follow(guide.user, "Test the app")).join(""), /pass 2/);
  });

  it("deploy to an existing cluster, for which the first one stands in, and clean up", async () => {
    const page = new Tutorial("existing-cluster", {
      "kind create cluster": "kubectl delete namespace shop",
      "kind get kubeconfig": "kubectl config view --raw --minify",
      "kubectl --namespace shop port-forward service/web 8080:80":
        "kubectl --namespace shop get deployment web",
      "pulumi destroy": "pulumi destroy --yes",
      "kind delete cluster": "kubectl get namespaces",
    });
    await guide.user.type("cd");

    await page.follow(guide.user, "Create a project");

    assert.match((await page.follow(guide.user, "Deploy the app")).at(-1)!, /^web +([1-9])\/\1 /m);
    assert.doesNotMatch((await page.follow(guide.user, "Clean up")).at(-1)!, /shop/);
  });

  it("add keelson to an existing project, with only cdk8s and constructs", async () => {
    await guide.user.type("mkdir ~/existing; cd ~/existing; npm init --yes");

    await installation.follow(guide.user, "In an existing project");

    await assertRenders(guide.user, "existing");
  });
});
