import assert from "node:assert/strict";
import { join } from "node:path";
import { FirstCluster } from "../../support/clusters/first-cluster.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { assertCommit, assertRenders } from "../../support/package/project-checks.ts";
import { answerOnTerminal, Tutorial } from "../../support/package/tutorial.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";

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

  it("name the command that stores the sudo password, to a reader who has skipped it", async () => {
    await guide.createProject();

    const { exitCode, output } = await guide.user.try("npx keelson up --yes");

    assert.notEqual(exitCode, 0);
    assert.match(output, /Cannot become root[^]*`pulumi config set --secret sudoPassword`/);
  });

  it("lead from two hosts to an app that answers, in at most six commands", async () => {
    assert.ok(guide.page.commandsUpTo(/^curl/).length <= 6);

    // The stand-in for nginx answers with the name of its pod.
    assert.match(await guide.createCluster(), /web-\w+-\w+/);
  });

  it("leave a stack that kubectl and pulumi can use", async () => {
    const said = (await guide.page.follow(guide.user, "Use kubectl and pulumi")).join("");

    assert.equal(said.match(/ Ready /g)?.length, 2, said);
    assert.ok(said.includes(`http://${guide.machines[1]!.address}:30080`), said);
  });

  for (const [command, expected] of [
    ["ssh cp1 -- id -un", /^ubuntu\n$/],
    ["logs w1 --unit kubelet", /kubelet\[\d+\]/],
    ["kubectl edge -- get nodes", /w1 +Ready/],
    ["snapshot create", /edge/],
    ["patch --preview", /w1/],
    ["reboot --preview", /w1/],
  ] as const) {
    it(`leave a stack with which "keelson ${command}" works for a user whose sudo needs a password`, async () => {
      assert.match(await guide.user.type(`npx keelson ${command}`), expected);
    });
  }

  it("leave a stack whose hosts doctor can check as that user", async () => {
    const { output } = await guide.user.try("npx keelson doctor --timeout 300");

    assert.match(output, /edge:/);
    assert.doesNotMatch(output, /Cannot become root|KEELSON_HOST_(SUDO|AUTH)_FAILED/);
  });

  for (const [command, expected] of [
    ["reset HOST --preview", /is control.plane node "cp1"/],
    ["adopt HOST --print-program", /new BareMetalCluster\("edge"/],
  ] as const) {
    it(`leave hosts for which "keelson ${command}" asks for the sudo password`, async () => {
      const { user, sudoPassword } = guide.login;
      const line = `npx keelson ${command.replace("HOST", guide.machines[0]!.address)} --user ${user} --key ~/.ssh/id_ed25519`;

      const screen = await answerOnTerminal(guide.user, line, "sudo password on", `${sudoPassword}\r`);

      assert.match(screen, expected);
      assert.ok(!screen.includes(sudoPassword));
    });
  }

  it("leave a stack that refuses a wrong sudo password, and keeps the working one", async () => {
    await guide.user.type(
      "cp Pulumi.dev.yaml working.yaml; echo typo | pulumi config set --secret sudoPassword",
    );

    const { exitCode, output } = await guide.user.try("npx keelson up --yes");

    await guide.user.type("mv working.yaml Pulumi.dev.yaml");
    assert.notEqual(exitCode, 0);
    assert.match(output, /sudo refused the password[^]*The stored password is wrong/);
    assert.match(await guide.user.type("npx keelson logs w1 --unit kubelet"), /kubelet\[\d+\]/);
  });

  it("leave the sudo password unencrypted in neither the project's settings nor the state", async () => {
    const places = ["platform/Pulumi.dev.yaml", ".pulumi/stacks", ".pulumi/history", ".local/state"];

    const found = await findSecret(
      guide.login.sudoPassword,
      places.map((place) => join(guide.user.home, place)),
    );

    assert.deepEqual(found, []);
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
