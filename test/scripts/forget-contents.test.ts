import assert from "node:assert/strict";
import { type StateResource, withoutLocalContents } from "../../scripts/local/forget-contents.ts";

const own = { provider: "default::1" };

function clusterOf(name: string, kind: string): readonly StateResource[] {
  const child = (type: string): StateResource => ({
    urn: `${name}/${type}`,
    type: `keelson:index:${type}`,
    parent: name,
    ...own,
  });
  const inputs = { clusterId: `${name}-id` };
  return [
    { urn: name, type: `keelson:index:${kind}` },
    child("LocalMachine"),
    child("ClusterIdentity"),
    { ...child("ClusterHosts"), inputs },
    child("ControlPlane"),
    child("WorkerNode"),
    { urn: `${name}/provider`, type: "pulumi:providers:kubernetes", parent: name },
    { urn: `${name}/platform`, type: "keelson:index:Workload", parent: name },
    { urn: `${name}/service`, type: "kubernetes:core/v1:Service", provider: `${name}/provider::1` },
    { urn: `${name}/guard`, type: "keelson:index:DeletionGuard", inputs, ...own },
    { urn: `${name}/set`, type: "keelson:index:AppliedSet", inputs, ...own },
  ];
}

describe("the state that npm run stop destroys", () => {
  const local = clusterOf("east", "LocalCluster");

  it("keeps the machines of a local cluster, and nothing that is on them", () => {
    assert.deepEqual(
      withoutLocalContents(local).map(({ urn }) => urn),
      ["east", "east/LocalMachine", "east/ClusterIdentity", "east/ClusterHosts", "east/platform"],
    );
  });

  it("keeps everything of another cluster", () => {
    const metal = clusterOf("edge", "BareMetalCluster");

    assert.deepEqual(withoutLocalContents([...metal, ...local]).slice(0, metal.length), metal);
  });

  it("keeps a resource of the user's, which is still deleted before the machines", () => {
    const record = { urn: "record", type: "dns:index:Record", parent: "east", provider: "dns::1" };
    const links = {
      dependencies: ["east/set", "east/service"],
      propertyDependencies: { value: ["east/set"], name: null },
    };

    assert.deepEqual(withoutLocalContents([...local, { ...record, ...links }]).at(-1), {
      ...record,
      dependencies: ["east/ClusterHosts"],
      propertyDependencies: { value: ["east/ClusterHosts"], name: [] },
    });
  });

  it("is left as it is if something on a local cluster is protected", () => {
    const guarded = local.map((each) => (each.urn === "east/set" ? { ...each, protect: true } : each));

    assert.deepEqual(withoutLocalContents(guarded), guarded);
  });
});
