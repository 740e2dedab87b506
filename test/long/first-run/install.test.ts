import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { FirstCluster } from "../../support/clusters/first-cluster.ts";
import { NewUser } from "../../support/harness/new-user.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { NpmRegistry } from "../../support/package/npm-registry.ts";
import { publishRepository } from "../../support/package/plain-repository.ts";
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

describe("The installation, from a clone without tags", function () {
  this.timeout(1_800_000);
  const keelson = "npx --yes --package ~/keelson.tgz keelson";
  const init = `${keelson} init`;
  let user: NewUser;

  before(async () => {
    user = await NewUser.arrive({ providerOnDemand: true });
    // npx installs into npm's cache, so only the downloads in that cache are shared. Yarn and pnpm do not read npm's variables.
    await user.type(`mkdir ~/.npm; ln -s "$npm_config_cache/_cacache" ~/.npm/
      export npm_config_cache=~/.npm npm_config_audit=false YARN_ENABLE_TELEMETRY=0
      export YARN_NPM_REGISTRY_SERVER="$(npm config get registry)"
      echo "registry=$YARN_NPM_REGISTRY_SERVER" >~/.npmrc
      printf 'registry "%s"\\ndisable-self-update-check true\\n' "$YARN_NPM_REGISTRY_SERVER" >~/.yarnrc`);
    await publishRepository(user);
    await installation.follow(user, "From a clone");
    await user.type("cd; rm -rf keelson; cp platform/vendor/*.tgz keelson.tgz");
  });

  after(() => user.leave());

  /** Commits the current project, and continues in a clone of it. The original is deleted. */
  const handOver = (): Promise<string> =>
    user.type(`git init --quiet; git add --all; git commit --quiet --message Start
      git clone --quiet . "$PWD-colleague"; cd "$PWD-colleague"; rm -rf "$OLDPWD"`);

  it("gives a colleague the same commit, without the clone", async () => {
    await user.type("cd ~/platform; npm install --package-lock-only");
    await handOver();

    await user.type("npm ci; npm test");

    await assertCommit(user);
  });

  it("pins the same code from a tarball", async () => {
    await user.type("mkdir ~/other; cd ~/other; cp ~/keelson.tgz .");

    await installation.follow(user, "From a tarball");

    await user.type("cmp platform/vendor/*.tgz keelson.tgz");
  });

  for (const [name, release, project] of [
    ["pnpm", "pnpm@12.31.0", "with-pnpm"],
    ["yarn", "yarn@1.22.22", "with-yarn-1"],
    ["yarn", "@yarnpkg/cli-dist@4.19.0", "with-yarn-4"],
  ] as const) {
    it(`creates a project that a colleague installs and previews with ${release}`, async () => {
      await user.type(`cd; npm install --no-save --prefix tools/${project} ${release}
        export PATH="$HOME/tools/${project}/node_modules/.bin:$PATH"
        ${init} ${project} --template local --stack dev --package-manager ${name}; cd ${project}
        ${init} --package-only; test ! -e package-lock.json`);
      await handOver();

      const preview = await user.type(`${name} install --frozen-lockfile; ${name} test; npx keelson --version
        PULUMI_CONFIG_PASSPHRASE_FILE=~/state/passphrases/${project} ${name} run preview --stack dev`);

      assert.match(preview, /cp1: initialize the control plane/);
    });

    it(`installs a member of a workspace with ${release}`, async () => {
      await user.write(`${project}-all/package.json`, '{ "private": true, "workspaces": ["shop"] }');
      await user.write(`${project}-all/pnpm-workspace.yaml`, "packages: [shop]\n");
      await user.write(`${project}-all/.yarnrc.yml`, "nodeLinker: node-modules\n");

      await user.type(`cd ~/${project}-all; ${init} shop -t constructs --install --package-manager ${name}`);

      assert.match(await user.type(`cd shop; ${name} run render; cat dist/*`), /kind: Deployment/);
    });
  }

  it("stores an encrypted key, resumes, and leaves the stack of another project alone", async () => {
    const options = "--control-plane 127.0.0.2 --workers 127.0.0.3 --user ops --key ~/id --no-install";
    await user.type(`cd; ssh-keygen -q -t ed25519 -N for-tests -f id; ${init} a/edge ${options}`);

    const again = await user.type(`${init} a/edge ${options}`);
    const other = await user.try(`${init} b/edge ${options}`);

    assert.match(again, /pulumi config set --secret sshKeyPassphrase/);
    assert.match(other.output, /already has that stack/);
    assert.match(await user.type("cat a/edge/Pulumi.dev.yaml"), /sshUser: ops.*sshKey:\s+secure:/s);
    assert.equal(await user.type("stat -c %a state/passphrases/edge"), "600\n");
    await user.type(
      `${/export .*/.exec(again)![0]}; test "$(pulumi -C a/edge config get sshKey)" = "$(cat id)"`,
    );
  });

  it("keeps a generated passphrase from another project of the same name", async () => {
    await user.type(`PULUMI_CONFIG_PASSPHRASE=own ${init} b/edge --stack prod --no-install`);

    const { output } = await user.try(`unset PULUMI_CONFIG_PASSPHRASE_FILE; ${keelson} up --yes -C b/edge`);

    assert.match(output, /passphrase must be set/);
  });

  it("works through a registry", async () => {
    const registry = await NpmRegistry.start((await user.type("npm config get registry")).trim());
    try {
      const settings = [`registry=${registry.url}`, `${registry.url.replace("http:", "")}:_authToken=test`];
      await user.write("published/.npmrc", settings.join("\n"));

      await user.type(`cd ~/published; npm init --yes
        npm publish --registry ${registry.url} ~/keelson.tgz
        npm install --registry ${registry.url} keelson cdk8s constructs`);

      await assertRenders(user, "published");
    } finally {
      await registry.stop();
    }
  });
});

async function assertCommit(user: NewUser): Promise<void> {
  assert.equal(
    await user.type(`node -p 'require("keelson/package.json").gitHead'`),
    await user.type("git -C ~/origin rev-parse main"),
  );
}

/** The project has no needless package, and loads keelson by `require` and by `import`. */
async function assertRenders(user: NewUser, project: string): Promise<void> {
  assert.equal(await user.type("ls node_modules"), "cdk8s\nconstructs\nkeelson\n");
  await user.write(
    `${project}/main.cjs`,
    await readFile(new URL("../../../examples/cdk8s-app/main.cjs", import.meta.url)),
  );
  assert.match(await user.type("node main.cjs; cat dist/shop.k8s.yaml"), /kind: Deployment/);
  await user.type(`node --input-type=module -e 'import { defineCluster } from "keelson/clusters"'`);
}
