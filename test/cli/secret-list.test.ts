import assert from "node:assert/strict";
import { secretsIn } from "../../cli/secret/inventory.ts";
import { packManifests } from "../../stacks/state/manifests.ts";

/** As `pulumi stack export --show-secrets` writes it. */
const secret = (value: unknown): object => ({
  "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
  plaintext: JSON.stringify(value),
});

const resource = (types: string, name: string, inputs: object, outputs: object = {}): object => ({
  urn: `urn:pulumi:prod::shop::${types}::${name}`,
  type: types.split("$").at(-1),
  inputs,
  outputs,
});

describe("keelson secret list", () => {
  const cluster = "keelson:index:BareMetalCluster";
  const app = {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { namespace: "shop", name: "db" },
    data: { a: "hidden" },
  };
  const kept = {
    basis: "sum",
    fields: { "Secret/db:data.password": { value: "hidden" }, checksum: { value: "sum" } },
  };
  const resources = [
    resource("pulumi:pulumi:Stack", "shop-prod", {}, { kubeconfig: secret("hidden") }),
    resource("pulumi:providers:hcloud", "default", { token: secret("hidden"), version: "1" }),
    resource(
      `${cluster}$keelson:index:SshKey`,
      "edge-login",
      { secretGeneration: 2 },
      { privateKey: secret("generated") },
    ),
    resource(`${cluster}$hcloud:index/server:Server`, "edge-w1", { userData: secret("hidden") }),
    resource(`${cluster}$keelson:index:ClusterIdentity`, "edge", {}, { identity: secret({}) }),
    resource(`${cluster}$keelson:index:ControlPlane`, "edge", {
      identity: secret({}),
      cluster: {
        controlPlane: { backup: { to: [{ s3: { bucket: "b", secretAccessKey: secret("hidden") } }] } },
      },
      hosts: { cp1: { connection: { privateKey: secret("hidden"), sudoPassword: secret("hidden") } } },
    }),
    resource(`${cluster}$keelson:index:WorkerNode`, "edge-w1", {
      kubeconfig: secret("hidden"),
      host: { connection: { privateKey: secret("generated"), bastion: { privateKey: secret("hidden") } } },
    }),
    resource("keelson:index:Workload$keelson:index:AppliedSet", "edge/shop", {
      manifests: secret(packManifests([app]).manifests),
      secretValues: secret(packManifests([app]).secretValues),
    }),
    resource(
      "keelson:index:Workload$keelson:index:GeneratedSecrets",
      "edge/db",
      {},
      { kept: secret(JSON.stringify(kept)) },
    ),
    resource("random:index:RandomPassword", "admin", {}, { result: secret("hidden") }),
  ];
  const listed = secretsIn(JSON.stringify({ deployment: { resources } }));

  it("shows the generation of what keelson rotates", () => {
    assert.deepEqual(
      listed.flatMap(({ changedBy, owner, action }) =>
        changedBy === "keelson" ? `${owner}: ${action}` : [],
      ),
      ["edge-login: secretGeneration is 2", "edge: secretGeneration is not set"],
    );
  });

  it("names each secret that the user supplied, and no copy of a generated one", () => {
    assert.deepEqual(
      listed.flatMap((each) =>
        each.changedBy === "user" && each.owner !== "(stack)" ? `${each.owner}: ${each.secret}` : [],
      ),
      [
        "default: pulumi:providers:hcloud.token",
        "edge: cluster.controlPlane.backup.to.0.s3.secretAccessKey",
        "edge: hosts.cp1.connection.privateKey",
        "edge: hosts.cp1.connection.sudoPassword",
        "edge-w1: host.connection.bastion.privateKey",
        "edge/shop: Secret shop/db",
        "edge/db: generated value Secret/db:data.password",
        "admin: random:index:RandomPassword.result",
      ],
    );
  });

  it("shows no value", () => {
    assert.doesNotMatch(JSON.stringify(listed), /hidden/);
  });
});
