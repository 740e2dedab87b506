import assert from "node:assert/strict";
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { randomUUID, sign, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { pullImage, pullWhole } from "../../../internal/toolchain/registry/pull.ts";
import { settings, type Toolchain } from "../../../internal/toolchain/settings.ts";
import { unpackDebianPackages } from "../../../internal/toolchain/source-build/debian.ts";
import { textImages } from "../../support/air-gap/image-server.ts";
import { newKeyPair, SampleBundles, sampleImage } from "../../support/air-gap/sample-bundle.ts";
import { type CommandResult, runCommand, succeed } from "../../support/harness/command.ts";
import { skipBecause } from "../../support/harness/skip.ts";
import { FileServer } from "../../internal/toolchain/support/file-server.ts";

describe("keelson bundle push, to Debian's docker-registry", () => {
  const samples = SampleBundles.use();
  const tokens = new FileServer({ isSecure: true });
  const auth = { username: "ops", password: `p${randomUUID()}` };
  const registries: ChildProcess[] = [];
  let file: string;
  let pinned: string;
  let root: string;

  before(async function () {
    if (!existsSync("/etc/debian_version")) skipBecause(this, "the registry comes from a Debian package");
    root = samples.newPath("root");
    await mkdir(root);
    await unpackDebianPackages(["docker-registry"], root, settings({ cache: samples.newPath("cache") }));
    const subject = "-subj /CN=registry -addext subjectAltName=IP:127.0.0.1";
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out ca.pem ${subject}`;
    execFileSync("openssl", request.split(" "), { cwd: root, stdio: "pipe" });
    await writeFile(join(root, "public.pem"), samples.keys.publicKey);
    await tokens.start();
    pinned = `docker.io/library/db@${await samples.server.publish("library/db:1", textImages("db"))}`;
    const images = [sampleImage, pinned].map((image) => ({ image, where: "test" }));
    ({ file } = await samples.create({ images, architectures: ["amd64", "arm64"] }));
  });

  after(async () => {
    await Promise.all(registries.map((registry) => (registry.kill(), once(registry, "close"))));
    if (root as string | undefined) await tokens.stop();
  });

  /** Starts an empty registry, and returns its address and the requests that it has logged. */
  async function startRegistry(
    more: { http?: object; auth?: object } = {},
  ): Promise<{ host: string; log: string[] }> {
    const config = samples.newPath("config.yml");
    const storage = { filesystem: { rootdirectory: samples.newPath("storage") } };
    await writeFile(
      config,
      JSON.stringify({ version: 0.1, storage, ...more, http: { addr: "127.0.0.1:0", ...more.http } }),
    );
    const registry = spawn(join(root, "usr/bin/docker-registry"), ["serve", config], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    registries.push(registry);
    const log: string[] = [];
    createInterface(registry.stdout).on("line", (line) => log.push(line));
    const host = await new Promise<string>((resolve, reject) => {
      registry.once("close", () => {
        reject(new Error("The registry has exited"));
      });
      createInterface(registry.stderr).on("line", (line) => {
        const [, listening] = /listening on ([\d.:]+)/.exec(line) ?? [];
        if (listening !== undefined) resolve(listening);
      });
    });
    return { host, log };
  }

  function push(args: string, bundle = file, password = auth.password): Promise<CommandResult> {
    const line = `printf '%s\\n' "$TEST_PASSWORD" | "$0" cli/main.ts bundle push ${bundle} --key ${root}/public.pem ${args}`;
    return runCommand("sh", ["-c", line, process.execPath], { env: { TEST_PASSWORD: password } });
  }

  /** Pulls as a node with that mirror does. The registry itself is one that has no image. */
  function mirrored(mirror: { url: string; auth?: typeof auth; ca?: string }): Toolchain {
    const places = { registry: `${samples.server.url}/nothing` };
    return settings({
      cache: samples.newPath("cache"),
      env: {},
      places,
      registries: { _default: { mirrors: [mirror] } },
    });
  }

  it("pushes tags and digests to where the printed mirror serves them, and uploads nothing twice", async () => {
    const { host, log } = await startRegistry();

    const { stdout } = succeed(await push(`http://${host}/edge`));

    const toolchain = mirrored({ url: /url: "(.*)"/.exec(stdout)![1]! });
    for (const arch of ["amd64", "arm64"] as const) {
      const { layers } = await pullImage(sampleImage, toolchain, arch);
      assert.equal(await readFile(layers[0]!.path, "utf8"), `web 1 for ${arch}`);
    }
    assert.equal((await pullWhole(pinned, toolchain)).length, 7);
    succeed(await push(`http://${host}/edge`));
    assert.equal(log.filter((line) => line.includes('"POST ')).length, 8);
    const manifests = log.flatMap((line) => /"PUT \S+\/manifests\/\S+/.exec(line) ?? []);
    assert.ok(manifests.length > 0);
    assert.deepEqual(manifests, [...new Set(manifests)]);
  });

  it("logs in at a token service over TLS, and names the fix for a wrong password or an unknown CA", async () => {
    const [key, ca] = [
      await readFile(join(root, "key.pem"), "utf8"),
      await readFile(join(root, "ca.pem"), "utf8"),
    ];
    tokens.intercept = ({ headers, url = "" }, response) => {
      const isKnown = headers.authorization === `Basic ${btoa(`${auth.username}:${auth.password}`)}`;
      const scope = new URL(url, tokens.url).searchParams.get("scope") ?? "";
      response
        .writeHead(isKnown ? 200 : 401)
        .end(JSON.stringify(isKnown ? { token: tokenFor(scope, key, ca) } : {}));
      return true;
    };
    const { host } = await startRegistry({
      http: { tls: { certificate: join(root, "ca.pem"), key: join(root, "key.pem") } },
      auth: {
        token: {
          realm: `${tokens.url}/token`,
          service: "test",
          issuer: "test",
          rootcertbundle: join(root, "ca.pem"),
        },
      },
    });
    await writeFile(join(root, "both.pem"), ca + tokens.certificate!);
    const login = `${host} --username ops --password-stdin`;

    const [untrusted, wrong] = [
      await push(login),
      await push(`${login} --ca ${root}/both.pem`, file, "not the password"),
    ];
    const { stdout } = succeed(await push(`${login} --ca ${root}/both.pem`));

    assert.ok(stdout.includes(`{ url: "https://${host}", auth, ca }`));
    assert.match(untrusted.output, /Cannot push image .* is not trusted.*--ca/s);
    assert.match(wrong.output, /Cannot push image .*401.*--password-stdin/s);
    assert.ok(!wrong.output.includes("not the password"));
    await pullImage(sampleImage, mirrored({ url: `https://${host}`, auth, ca: ca + tokens.certificate! }));
  });

  it("sends nothing from a bundle that is changed, has another signer, or has two images for one name", async () => {
    const { host, log } = await startRegistry();
    const changed = samples.newPath("changed.tar");
    await writeFile(
      changed,
      (await readFile(file, "latin1")).replace("web 1 for arm64", "web 2 for arm64"),
      "latin1",
    );
    await samples.server.publish("other/shop/web:1", textImages("other"));
    const mirrors = [{ url: `${samples.server.url}/v2/other` }];
    const clash = await samples.create({
      clusters: [
        { name: "edge", kubernetes: "1.35.4", extraImages: [], registries: { "quay.io": { mirrors } } },
      ],
      images: [sampleImage, "quay.io/shop/web:1"].map((image) => ({ image, where: "test" })),
    });
    const rows = [
      [changed, /does not match its digest/],
      [(await samples.create({}, newKeyPair())).file, /does not match the public key/],
      [clash.file, /a mirror would serve both as "shop\/web:1"/],
    ] as const;

    for (const [bundle, message] of rows)
      assert.match((await push(`http://${host}`, bundle)).output, message);

    assert.deepEqual(log, []);
  });
});

/** A JSON Web Token as distribution's docs/spec/auth/jwt.md describes it, which grants the scope that was asked for. */
function tokenFor(scope: string, key: string, certificate: string): string {
  const [type, name, actions = ""] = scope.split(":");
  const now = Math.floor(Date.now() / 1000);
  const head = { typ: "JWT", alg: "ES256", x5c: [new X509Certificate(certificate).raw.toString("base64")] };
  const claims = {
    iss: "test",
    aud: "test",
    nbf: now - 60,
    exp: now + 600,
    access: [{ type, name, actions: actions.split(",") }],
  };
  const signed = [head, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${signed}.${sign("sha256", Buffer.from(signed), { key, dsaEncoding: "ieee-p1363" }).toString("base64url")}`;
}
