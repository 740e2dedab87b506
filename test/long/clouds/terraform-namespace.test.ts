import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipWithoutLocalClouds } from "../../support/local-clouds/local-cloud.ts";

const start = `
  import { startProvider } from "./test/support/terraform/provider-process.ts";
  await startProvider(process.argv[1], {});`;

// A script stands in for the provider, so that no real one runs if the guard is broken.
describeLong("the start of a Terraform provider", () => {
  let folder = "";

  beforeEach(async function () {
    skipWithoutLocalClouds(this);
    folder = await mkdtemp(join(tmpdir(), "keelson-namespace-"));
    await writeFile(join(folder, "provider"), '#!/bin/sh\nexport -p > "$0.env"\n', { mode: 0o755 });
  });
  afterEach(() => rm(folder, { recursive: true, force: true }));

  const startAfter = (setup: string): ReturnType<typeof runCommand> => {
    const node = [process.execPath, "--input-type=module", "--eval", start, join(folder, "provider")];
    const env = { AWS_PROFILE: "of-this-computer" };
    return runCommand("unshare", ["--net", "sh", "-c", `${setup} && exec "$@"`, "sh", ...node], { env });
  };

  it("is refused in a namespace with another interface, even one that is down", async () => {
    const { output } = await startAfter("ip link add uplink type bridge");

    assert.match(output, /must have only loopback, but has lo, uplink/);
    assert.equal(existsSync(join(folder, "provider.env")), false);
  });

  it("passes on none of this computer's variables in a namespace with only loopback", async () => {
    await startAfter("true");

    const variables = await readFile(join(folder, "provider.env"), "utf8");
    assert.match(variables, /TF_PLUGIN_MAGIC_COOKIE/);
    assert.doesNotMatch(variables, /AWS_PROFILE/);
  });
});
