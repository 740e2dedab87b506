import assert from "node:assert/strict";
import { NewUser } from "../../support/harness/new-user.ts";
import { NpmRegistry } from "../../support/package/npm-registry.ts";
import { publishRepository } from "../../support/package/plain-repository.ts";
import { assertCommit, assertRenders } from "../../support/package/project-checks.ts";
import { Tutorial } from "../../support/package/tutorial.ts";

const installation = new Tutorial("installation");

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

    assert.match(again, /pulumi config set --secret sshKeyPassphrase\n.*--secret sudoPassword/);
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
