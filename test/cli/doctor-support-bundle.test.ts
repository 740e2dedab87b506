import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtemp, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redactor } from "../../cli/doctor/redactor.ts";
import { SupportBundle } from "../../cli/doctor/support-bundle.ts";
import { shorten } from "../../internal/validation/shorten.ts";
import { ExaminedCluster } from "../support/doctor/examined-cluster.ts";
import { unitJournals } from "../support/doctor/unit-journals.ts";
import { findSecret } from "../support/secrets/secret-search.ts";

const secretOf = (value: unknown): object => ({
  "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
  plaintext: JSON.stringify(value),
});

describe("The support bundle of keelson doctor", () => {
  const [inState, inKubeconfig, inCluster] = [
    "marker of the state",
    "marker0of0a0kubeconfig",
    "marker of a Secret",
  ];
  let cluster: ExaminedCluster;
  let folder: string;

  beforeEach(async () => {
    cluster = await ExaminedCluster.start();
    folder = await mkdtemp(join(tmpdir(), "keelson-support-"));
    const inputs = {
      name: "worker-one",
      host: secretOf({ name: "worker-one", inState, file: `users:\n- token: ${inKubeconfig}` }),
    };
    cluster.resources.push({
      urn: "urn:pulumi:prod::shop::other:index:Thing::a",
      type: "other:index:Thing",
      inputs,
    });
    const journal = [[8, `E0105 worker-one has ${inState} and ${inKubeconfig}`]] as const;
    cluster.outputs.set("w1 unit-journals.sh", unitJournals({ "kubelet.service": { journal } }));
    const common = { apiVersion: "v1", metadata: { name: "db", namespace: "shop" } };
    const event = {
      type: "Warning",
      reason: "Unhealthy",
      involvedObject: { kind: "Pod", name: "db" },
      message: `the probe printed ${inCluster}`,
    };
    cluster.memory.objects
      .set("/api/v1/namespaces/shop/secrets/db", {
        ...common,
        kind: "Secret",
        data: { url: btoa(inCluster) },
      })
      .set("/api/v1/namespaces/shop/events/db", { ...common, kind: "Event", ...event });
  });
  afterEach(async () => {
    await cluster.stop();
    await rm(folder, { recursive: true });
  });

  async function save(): Promise<SupportBundle> {
    const support = new SupportBundle(cluster.exported);
    await cluster.doctor(support);
    await support.save(join(folder, "support.tar.gz"));
    execFileSync("tar", ["-xzf", "support.tar.gz"], { cwd: folder });
    return support;
  }

  const read = (path: string): Promise<string> =>
    readFile(join(folder, "keelson-support/edge", path), "utf8");

  it("has the facts, plans, events and journals, and no secret of the stack or the cluster", async () => {
    cluster.host("w1").changeMachine({ sysctls: {} });

    assert.ok((await save()).knowsSecretsOf("edge"));

    assert.match(await read("hosts/cp1/facts.json"), /"kernel": "6\.1\.0/);
    assert.match(await read("hosts/w1/plan.json"), /set sysctls/);
    assert.match(await read("hosts/w1/kubelet.service.log"), /worker-one has \[secret\] and \[secret\]/);
    assert.match(await read("events.log"), /shop\/Pod\/db Unhealthy: the probe printed \[secret\]/);
    for (const secret of [inState, inKubeconfig, inCluster])
      assert.deepEqual(await findSecret(secret, [join(folder, "keelson-support")]), []);
    assert.equal((await stat(join(folder, "support.tar.gz"))).mode & 0o777, 0o600);
  });

  it("has the hosts' journals and no events while the API server is down", async () => {
    cluster.isApiUp = false;

    assert.ok(!(await save()).knowsSecretsOf("edge"));

    assert.match(await read("hosts/w1/kubelet.service.log"), /has \[secret\] and \[secret\]/);
    await assert.rejects(read("events.log"), { code: "ENOENT" });
  });
});

describe("Redactor", () => {
  for (const [what, value] of Object.entries({
    "a private key":
      "1.0 a[1]: -----BEGIN EC PRIVATE KEY-----\n1.0 a[1]: marker\n1.0 a[1]: -----END EC PRIVATE KEY-----",
    "a ServiceAccount's token": "using eyJhbGciOi.marker.marker",
    "a bootstrap token": "using marker.0123456789marker",
    "a password in a URL": "proxy http://user:marker@proxy.test:3128",
    "a header": "Authorization: Bearer marker123",
    "a signed URL": "GET https://bucket.test/a?X-Amz-Signature=marker&b=c",
    "a quoted field": String.raw`err="cannot parse {\"password\":\"marker\"}"`,
    "a flag among the facts": { args: { "oidc-client-secret": ["marker"] } },
    "what is left of a secret in a shortened message": shorten(`the ${"marker".repeat(20)} failed`, 50),
  })) {
    it(`masks ${what} that it was not told of`, () => {
      assert.doesNotMatch(JSON.stringify(new Redactor("{}").redact(value)), /marker/);
    });
  }

  for (const [what, known, text] of [
    [
      "a token",
      "kube-system",
      `using eyJhbGciOi.${Buffer.from('{"ns":"kube-system"}').toString("base64url")}.marker`,
    ],
    ["a header", "admin", `Authorization: Basic ${btoa("admin:")}marker`],
    ["a field", "password", "password=marker"],
  ] as const) {
    it(`masks ${what} that contains the value of a Secret`, () => {
      const redactor = new Redactor("{}");
      redactor.addSecrets([
        { apiVersion: "v1", kind: "Secret", metadata: { name: "a" }, stringData: { known } },
      ]);

      assert.doesNotMatch(String(redactor.redact(text)), /marker/);
    });
  }

  it("keeps the cause of an error that only speaks of a token", () => {
    const line = "failed to fetch token: Post https://10.0.0.11:6443/api: connection refused";

    assert.equal(new Redactor("{}").redact(line), line);
  });
});
