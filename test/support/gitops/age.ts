import { join } from "node:path";
import { resolveArtifact } from "../../../internal/toolchain/resolve.ts";
import { settings } from "../../../internal/toolchain/settings.ts";
import { unpackDebianPackages } from "../../../internal/toolchain/source-build/debian.ts";
import { sopsArtifact } from "../../../internal/toolchain/tools.ts";
import { runCommand, succeed } from "../harness/command.ts";

export interface AgeKey {
  readonly recipient: string;
  /** The file with the private key. */
  readonly path: string;
  /** Decrypts a file with sops, which also verifies its MAC. */
  readonly decrypt: (file: string) => Promise<unknown>;
}

/** Creates a key in an empty folder, with Debian's age. */
export async function createAgeKey(folder: string): Promise<AgeKey> {
  await unpackDebianPackages(["age"], folder, settings({}));
  const [keygen, path] = [join(folder, "usr/bin/age-keygen"), join(folder, "key")];
  succeed(await runCommand(keygen, ["-o", path]));
  const sops = join((await resolveArtifact(sopsArtifact(), settings({}))).directory, "sops");
  return {
    recipient: succeed(await runCommand(keygen, ["-y", path])).stdout.trim(),
    path,
    decrypt: async (file) => {
      const env = { SOPS_AGE_KEY_FILE: path };
      return JSON.parse(
        succeed(await runCommand(sops, ["decrypt", "--output-type=json", file], { env })).stdout,
      ) as unknown;
    },
  };
}
