import { createHmac } from "node:crypto";
import { devNull } from "node:os";
import { join } from "node:path";
import type { SopsKeys } from "../../delivery/gitops/exported-app.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { execute } from "../../internal/toolchain/execute.ts";
import { resolveArtifact } from "../../internal/toolchain/resolve.ts";
import { settings } from "../../internal/toolchain/settings.ts";
import { sopsArtifact } from "../../internal/toolchain/tools.ts";
import { stableJson } from "../../internal/validation/stable-json.ts";
import { printToStderr } from "../stdio.ts";
import { fileText } from "./file-text.ts";

/** Encrypts Secrets with the sops binary, which it finds or downloads on first use. */
export class Sops {
  readonly #signal: AbortSignal;
  readonly #earlier: ReadonlyMap<string, readonly (readonly [path: string, text: string])[]>;
  #directory: string | undefined;

  /** `earlier` has the texts of the last export by their paths. */
  constructor(earlier: ReadonlyMap<string, string>, signal: AbortSignal) {
    this.#earlier = Map.groupBy(earlier, ([path]) => withoutStep(path));
    this.#signal = signal;
  }

  /**
   * The text of an encrypted Secret. Each encryption differs, so its earlier text is returned if it has the same
   * Secret for the same keys. A keyed digest in the first line shows that without the private key.
   *
   * @throws KeelsonError KEELSON_COMMAND_FAILED
   */
  async encrypt(secret: object, keys: SopsKeys, path: string): Promise<string> {
    const plain = stableJson([secret, keys.recipients.toSorted()]);
    const signed = (body: string): string =>
      `# Digest: ${createHmac("sha256", keys.digestKey).update(plain).update(body).digest("hex")}\n${body}`;
    const same = this.#earlier
      .get(withoutStep(path))
      ?.find(([, text]) => text === signed(text.slice(text.indexOf("\n") + 1)));
    return same?.[1] ?? signed(await this.#run(secret, keys.recipients, path));
  }

  async #run(secret: object, recipients: readonly string[], path: string): Promise<string> {
    const signal = this.#signal;
    this.#directory ??= (
      await resolveArtifact(sopsArtifact(), settings({ onProgress: printToStderr, signal }))
    ).directory;
    const args = [
      // A .sops.yaml or a SOPS_* variable could add keys, or leave values unencrypted.
      `--config=${devNull}`,
      "encrypt",
      `--age=${recipients.join(",")}`,
      "--encrypted-regex=^(data|stringData)$",
      "--filename-override=secret.json",
      "--output-type=json",
    ];
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("SOPS_")));
    const input = JSON.stringify(secret);
    const { code, stdout, tail } = await execute(join(this.#directory, "sops"), args, { input, env, signal });
    if (code === 0) return fileText(JSON.parse(stdout) as object);
    throw new KeelsonError("KEELSON_COMMAND_FAILED", `Cannot encrypt "${path}" with sops: ${tail}`, {
      fix: "Check the public keys in the workload's sops.age",
    });
  }
}

/** A Secret moves to the folder of another step when its app's order changes. */
function withoutStep(path: string): string {
  return path.replace(/\/step-\d+(?=\/[^/]+$)/u, "");
}
