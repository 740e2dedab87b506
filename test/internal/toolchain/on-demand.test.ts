import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { cachedOrCreated } from "../../../internal/toolchain/artifact-cache.ts";
import { linkPlugins } from "../../../internal/toolchain/pulumi.ts";
import { settings } from "../../../internal/toolchain/settings.ts";
import { toolArtifact } from "../../../internal/toolchain/tools.ts";
import { launcher, resolveOnDemand } from "../../../internal/toolchain/on-demand.ts";

const name = "pulumi-resource-kubernetes";

describe("a tool that is prepared when it is started", () => {
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "keelson when asked-"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("does not wait for a run that is building it", async () => {
    const options = { cache: join(directory, "cache"), env: {} };

    await cachedOrCreated(toolArtifact(name), { ...settings(options), origin: "build" }, async (draft) => {
      const { files } = await resolveOnDemand(name, options);
      assert.equal(await readFile(files[name]?.path ?? "", "utf8"), launcher);
      await writeFile(join(draft, name), "built");
    });
  });

  it("is built by its first start, becomes the tool, and is the tool itself from then on", async () => {
    const cache = join(directory, "cache");
    const go = `#!/bin/sh
[ "$1" = env ] && echo go1.26.8 && exit
while [ "$1" != -o ]; do shift; done
printf '#!/bin/sh\\necho "built, with $*"\\n' >"$2"`;
    await mkdir(join(directory, "bin"));
    await writeFile(join(directory, "bin/go"), go, { mode: 0o755 });
    const env = {
      ...process.env,
      PATH: `${join(directory, "bin")}:${process.env["PATH"]}`,
      KEELSON_SOURCES: "cache,build",
    };
    const plugin = await resolveOnDemand(name, { cache, env });
    await linkPlugins(join(directory, "home"), { plugins: [plugin] });

    const program = join(directory, "home/plugins", `resource-kubernetes-v${plugin.version}`, name);
    const { stdout, stderr } = await promisify(execFile)(program, ["127.0.0.1:1"], { env });
    assert.equal(stdout, "built, with 127.0.0.1:1\n");
    assert.match(stderr, /^Building pulumi-resource-kubernetes /m);

    const { files } = await resolveOnDemand(name, { cache, env });
    assert.match(await readFile(files[name]?.path ?? "", "utf8"), /built, with/);
  });
});
