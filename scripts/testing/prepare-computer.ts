import { existsSync, globSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";

import { KeelsonError } from "../../internal/errors.ts";
import { ensureTools, hasTool, missingRequirements } from "../../internal/machines/nspawn/requirements.ts";
import { execute } from "../../internal/toolchain/execute.ts";
import { cacheDirectory, settings } from "../../internal/toolchain/settings.ts";
import { requireDebianPackages } from "../../internal/toolchain/source-build/debian.ts";
import { isAtLeast } from "../../internal/toolchain/source-build/go-environment.ts";
import type { Children } from "./children.ts";

/** What the tests run besides the tools of local machines. */
const debianPackages = ["curl", "openssl", "python3"];

const onProgress = (line: string): void => void process.stdout.write(`${line}\n`);

/**
 * Installs what the end-to-end tests need: Debian packages, Go, the cloud SDKs and the toolchain.
 *
 * @throws KeelsonError if this computer cannot run them
 */
export async function prepareComputer(children: Children): Promise<void> {
  const problems = await missingRequirements();
  if (problems.length > 0) {
    throw new KeelsonError(
      "KEELSON_NOT_SUPPORTED",
      `Cannot run the end-to-end tests: ${problems.map(({ message }) => message).join("; ")}`,
      { fix: "Run them as root on Debian or Ubuntu. `npm test` needs neither" },
    );
  }
  if (!(await hasTool("go"))) await installGo();
  await ensureTools({ onProgress });
  await requireDebianPackages(debianPackages, settings({ onProgress }));
  await prepareTools(children);
}

/** Installs only the cloud SDKs and the toolchain, which needs no root. */
export async function prepareTools(children: Children): Promise<void> {
  for (const script of ["scripts/cloud-sdks.ts", "scripts/toolchain.ts"]) {
    const { exitCode } = await children.node([script]);
    if (exitCode === 0 || children.interrupted) continue;
    throw new KeelsonError("KEELSON_TOOL_MISSING", `Cannot run the end-to-end tests: ${script} failed`, {
      fix: "Correct the error above, and run the same command again",
    });
  }
}

/** The tests build third-party checkers and read Kubernetes' Go modules, even where all binaries are downloaded. */
async function installGo(): Promise<void> {
  const prefix = join(cacheDirectory(), "test-go");
  const go = join(prefix, "bin/go");
  if (!existsSync(go)) {
    if (!(await hasTool("micromamba"))) throw cannotInstallGo("micromamba is not on the PATH");
    onProgress("Installing Go from conda-forge");
    const from = ["--override-channels", "--channel=conda-forge"];
    await outputOf("micromamba", ["create", "--yes", "--prefix", prefix, ...from, "go-nocgo"]);
  }
  // conda-forge can be some patches behind, so its Go only downloads the release that the builds need.
  const goRoot = await outputOf(go, ["env", "GOROOT"], { GOTOOLCHAIN: `go${newestGo()}` });
  process.env["PATH"] = [join(goRoot, "bin"), process.env["PATH"]].join(delimiter);
}

/** The highest version that a module of the toolchain asks for. */
function newestGo(): string {
  return globSync("internal/toolchain/modules/**/go.mod")
    .map((path) => /^go (\d+\.\d+\.\d+)$/m.exec(readFileSync(path, "utf8"))?.[1] ?? "0")
    .reduce((newest, each) => (isAtLeast(newest, each) ? newest : each));
}

async function outputOf(program: string, args: readonly string[], env = {}): Promise<string> {
  const { code, tail, stdout } = await execute(program, args, { env: { ...process.env, ...env } });
  if (code !== 0) throw cannotInstallGo(tail);
  return stdout.trim();
}

function cannotInstallGo(cause: string): KeelsonError {
  return new KeelsonError("KEELSON_TOOL_MISSING", `Cannot install Go for the end-to-end tests: ${cause}`, {
    fix: "Install Go, or micromamba, with which the tests get Go from conda-forge",
  });
}
