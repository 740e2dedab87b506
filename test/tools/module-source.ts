import { join } from "node:path";
import type { Artifact } from "../../internal/toolchain/artifact.ts";
import { execute } from "../../internal/toolchain/execute.ts";
import { moduleDirectory } from "../../internal/toolchain/go-module.ts";
import { cacheDirectory, settings } from "../../internal/toolchain/settings.ts";
import { goEnvironment } from "../../internal/toolchain/source-build/go-environment.ts";

/** The folder of a Go module that an artifact is built from, with its charts and CRDs. Go downloads and verifies it. */
export async function moduleSource(artifact: Artifact, upstream: string): Promise<string> {
  const options = {
    cwd: moduleDirectory(artifact.build.module),
    // The toolchain deletes its own module cache after a build, which a test may start while it uses this folder.
    env: {
      ...(await goEnvironment(artifact, settings())),
      GOMODCACHE: join(cacheDirectory(), "test-modules"),
    },
  };
  const { code, stdout, tail } = await execute("go", ["mod", "download", "-json", upstream], options);
  if (code !== 0) throw new Error(`Cannot download ${upstream}: ${tail}`);
  return (JSON.parse(stdout) as { Dir: string }).Dir;
}
