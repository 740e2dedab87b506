import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { type ModuleHooks, registerHooks } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { waitFor } from "../../internal/waiting/wait.ts";
import { mockedClouds } from "../support/clouds/mocked-clouds.ts";
import { releasesWith } from "./recording-engine.ts";

/** The examples of each version; `npm run types` compiles them, too. */
for (const version of releasesWith("examples")) {
  const examples = join(import.meta.dirname, version, "examples");

  describe(`the examples of ${version}`, () => {
    for (const name of ["guestbook", "podinfo", "shop"]) {
      it(`render with this package: ${name}`, async () => {
        const folder = await mkdtemp(join(tmpdir(), "keelson-example-"));
        const env = { ...process.env, CDK8S_OUTDIR: folder };

        await run(join(examples, `${name}.ts`), [], env);

        assert.notDeepEqual(await readdir(folder), []);
        await rm(folder, { recursive: true });
      });
    }

    it("declare their clusters and apps with Pulumi: two-clusters", async () => {
      const { stdout } = await run(join(import.meta.dirname, "run-mocked.ts"), [
        join(examples, "two-clusters.ts"),
      ]);

      assert.match(stdout, /^keelson:index:LocalCluster edge$/m);
      assert.match(stdout, /^keelson:index:LocalCluster cloud$/m);
      assert.match(stdout, /^keelson:index:Workload shop$/m);
    });
  });
}

describe("the cloud examples", () => {
  const { all } = mockedClouds();
  const { env } = process;
  let store: string;
  let hooks: ModuleHooks;

  before(async () => {
    store = await mkdtemp(join(tmpdir(), "keelson-examples-"));
    process.env = { ...env, KEELSON_STATE: store, KEELSON_STORE: "" };
    hooks = registerHooks({
      resolve: (name, context, next) =>
        next(name, name.startsWith("keelson/") ? { ...context, conditions: ["keelson-source"] } : context),
    });
  });

  after(async () => {
    process.env = env;
    await rm(store, { recursive: true });
    hooks.deregister();
    pulumi.runtime.setAllConfig({});
  });

  for (const version of ["0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0"]) {
    for (const cloud of ["hetzner", "openstack", "aws", "gcp", "azure", "eks", "gke", "aks"]) {
      it(`of ${version} declare their cluster and app: ${cloud}`, async () => {
        pulumi.runtime.setAllConfig({
          "keelson:defaults": "compatible",
          "project:sshFrom": "203.0.113.7/32",
          "project:image": "ghcr.io/acme/web:1.4.2",
        });

        await import(`./${version}/examples/${cloud}.ts`);

        await waitFor({
          what: "the app",
          deadlineMs: 30_000,
          probe: () => Promise.resolve(all("Deployment")[0] ?? all("AppliedSet")[0]),
        });
      });
    }
  }
});

function run(
  program: string,
  args: readonly string[],
  env = process.env,
): Promise<{ readonly stdout: string }> {
  return promisify(execFile)(process.execPath, ["--conditions=keelson-source", program, ...args], { env });
}
