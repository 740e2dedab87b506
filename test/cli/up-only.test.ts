import assert from "node:assert/strict";
import { OnlyApps, rejectOtherTargets } from "../../cli/up/only-apps.ts";

const urnOf = (types: string, name: string): string => `urn:pulumi:prod::shop::${types}::${name}`;
const resource = (types: string, name: string, more: object = {}) => ({
  urn: urnOf(types, name),
  type: types.split("$").at(-1),
  custom: true,
  ...more,
});

describe("the targets of keelson up --only", () => {
  const node = resource("keelson:index:LocalCluster$keelson:index:WorkerNode", "lab-w1");
  const image = (name: string) =>
    resource("keelson:index:LocalCluster$keelson:index:LoadedImage", name, { dependencies: [node.urn] });
  const set = (app: string, sources: readonly { urn: string }[]) =>
    resource("keelson:index:Workload$keelson:index:AppliedSet", `lab/${app}`, {
      propertyDependencies: { manifests: sources.map(({ urn }) => urn) },
    });

  it("include the image that a local cluster loads for the app, but no node and no other app", async () => {
    const [own, other] = [image("lab-web"), image("lab-blog")];
    const blog = set("blog", [other]);
    const resources = [node, own, other, blog, set("shop", [own, blog, node])];
    const only = new OnlyApps(["shop"], () =>
      Promise.resolve(JSON.stringify({ version: 3, deployment: { resources } })),
    );
    let named: readonly string[] = [];

    await only.run("up", ({ targets }) => {
      named = targets.filter((each) => each.includes("urn:pulumi:"));
      return Promise.resolve(0);
    });

    assert.deepEqual(named, [`--target=*${own.urn}`]);
  });

  it("include no name that Pulumi would read as a pattern for another resource", async () => {
    const [wildcard, api] = [image("*.example.com"), image("api.example.com")];
    const run = (...more: readonly object[]): Promise<number> => {
      const deployment = { resources: [node, wildcard, ...more, set("shop", [wildcard])] };
      const only = new OnlyApps(["shop"], () => Promise.resolve(JSON.stringify({ deployment })));
      return only.run("up", () => Promise.resolve(0));
    };

    await assert.rejects(run(api), /"\*.example.com" without "api.example.com"/u);
    assert.equal(await run(image("api.example.org")), 0);
  });

  it("cannot be extended with Pulumi's variables", () => {
    assert.throws(() => {
      rejectOtherTargets([], { PULUMI_OPTION_TARGET_DEPENDENTS: "true" });
    }, /Cannot combine --only/u);
    rejectOtherTargets([], { PULUMI_OPTION_TARGET_DEPENDENTS: "false", PULUMI_OPTION_DIFF: "true" });
  });

  it("cannot be extended with Pulumi's own options", () => {
    for (const option of ["--target-dependents", "--target=**", "-t", "--exclude", "--replace"])
      assert.throws(() => {
        rejectOtherTargets(["--diff", option]);
      }, /Cannot combine --only/u);
    rejectOtherTargets(["--diff", "--parallel=2"]);
  });
});
