import assert from "node:assert/strict";
import { Deployment } from "../../../internal/kube/model/kinds.ts";
import { NewUser } from "../../support/harness/new-user.ts";
import { ControlledCluster } from "../../support/kube/controlled-cluster.ts";
import { PackedLibrary } from "../../support/package/packed-library.ts";
import { Tutorial } from "../../support/package/tutorial.ts";

describe("The walkthroughs that need no machines", function () {
  this.timeout(900_000);
  let library: PackedLibrary;
  let user: NewUser;

  const open = async (name: string): Promise<Tutorial> => {
    await user.type("cd");
    return new Tutorial(name, { '"git+$KEELSON"': library.tarball }, { checksOutput: true });
  };

  before(async () => {
    [library, user] = await Promise.all([PackedLibrary.make(), NewUser.arrive({ providerOnDemand: true })]);
    await user.write(".gitconfig", "[user]\nname = Reader\nemail = reader@example.com\n");
    await user.type(
      "export KEELSON_STATE=~/.local/state/keelson npm_config_audit=false npm_config_fund=false",
    );
  });

  after(() => Promise.all([library.remove(), user.leave()]));

  describe("Share constructs between teams", () => {
    let page: Tutorial;

    before(async () => {
      page = await open("share-constructs");
    });

    it("packs only the compiled library", async () => {
      await page.follow(user, "Create the library");

      assert.equal(
        await user.type("tar -tzf acme-constructs-1.0.0.tgz | sort"),
        "package/dist/index.d.ts\npackage/dist/index.js\npackage/package.json\n",
      );
    });

    it("renders an app with the library and one copy of keelson", async () => {
      await page.follow(user, "Use it in an app");

      assert.match(
        await user.type("npm ls --all --parseable keelson"),
        /^\S+\/storefront\/node_modules\/keelson\n$/,
      );
    });

    it("changes the app only when it takes the new version", async () => {
      await page.follow(user, "Release a new version");
      await user.type("cd ../storefront; npm run render");

      await page.follow(user, "Take the new version");

      assert.doesNotMatch(await user.type("cat before.yaml"), /LOG_FORMAT/);
      assert.match(await user.type("cat dist/shop.k8s.yaml"), /LOG_FORMAT/);
    });
  });

  describe("Staging and production", () => {
    const clusters = new Map<string, ControlledCluster>();
    let page: Tutorial;

    /** The ready replicas and the image's tag in each environment. */
    const running = async (): Promise<Readonly<Record<string, string>>> => {
      const found: Record<string, string> = {};
      for (const [name, { api }] of clusters) {
        const [web] = await api.list(Deployment, { namespace: "shop" });
        const tag = web?.spec.template.spec?.containers?.[0]?.image?.split(":")[1];
        found[name] = `${web?.status?.readyReplicas} of ${tag}`;
      }
      return found;
    };

    before(async () => {
      page = await open("staging-and-production");
      for (const name of ["staging", "production"]) {
        const cluster = await ControlledCluster.start();
        clusters.set(name, cluster);
        await user.write(`${name}.kubeconfig`, cluster.server.kubeconfig);
      }
    });

    after(() => Promise.all([...clusters.values()].map((cluster) => cluster.stop())));

    it("deploys one program to two clusters, each with its own settings", async () => {
      await page.follow(user, "Create a project");
      await page.follow(user, "Deploy both environments");

      assert.deepEqual(await running(), { staging: "2 of 1.28", production: "3 of 1.28" });
    });

    for (const [title, heading, staging, production] of [
      ["changes only staging", "Try a change in staging", "2 of 1.29", "3 of 1.28"],
      ["promotes staging's image", "Promote it to production", "2 of 1.29", "3 of 1.29"],
      ["reverts only production", "Undo it with git revert", "2 of 1.29", "3 of 1.28"],
    ] as const) {
      it(title, async () => {
        await page.follow(user, heading);

        assert.deepEqual(await running(), { staging, production });
      });
    }

    it("commits no credential", async () => {
      const history = await user.type("git log --patch -- '*.yaml' '*kubeconfig'");

      assert.match(history, /shop:kubeconfig/);
      for (const { server } of clusters.values()) assert.ok(!history.includes(server.access.token));
    });
  });
});
