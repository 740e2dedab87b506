/** Passes a chart's values files to helm unparsed, because every other YAML parser reads some of them differently. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { KeelsonError } from "../../../internal/errors.ts";
import type { Draft } from "../../core/draft.ts";
import { readSettings } from "../../core/files.ts";
import { withTemporaryFolder } from "./run-helm.ts";

/** A values file. It is read once, so that all renders of a chart agree. */
export interface ValuesFile {
  readonly path: string;
  readonly text: string;
}

/** @throws KeelsonError KEELSON_INVALID_INPUT if the file is missing, is not text, or is encrypted */
export function readValuesFile(draft: Draft, path: string): ValuesFile {
  const text = readSettings(draft, "valuesFiles", path);
  // Helm would deploy the ciphertext.
  if (!/^[ \t]*"?mac"?: "?ENC\[AES256_GCM,/mu.test(text)) return { path, text };
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot read "${path}": it is encrypted with SOPS`, {
    fix: "Keep the secrets in Pulumi's configuration, and pass them in the chart's values with lateSecret()",
  });
}

/**
 * Runs helm with a flag for each file. It gets private copies, because it cannot read UTF-16, splits paths at commas and
 * parses them as URLs.
 */
export function withValuesFlags(
  files: readonly ValuesFile[],
  run: (flags: readonly string[]) => string,
): string {
  if (files.length === 0) return run([]);
  return withTemporaryFolder((folder) => {
    const copies = files.map((file, index) => ({ ...file, copy: join(folder, `${index}.yaml`) }));
    // Helm 4 ignores a last line without a line feed if its length is a multiple of 4096 bytes.
    for (const { copy, text } of copies)
      writeFileSync(copy, text.endsWith("\n") ? text : `${text}\n`, { mode: 0o600 });
    try {
      return run(copies.map(({ copy }) => `--values=${copy}`));
    } catch (error) {
      if (!KeelsonError.is(error)) throw error;
      const file = copies.find(({ copy }) => error.message.includes(copy));
      throw file === undefined ? error : unparsable(file.path, error.message);
    }
  });
}

/** Some of helm's messages go on to quote the file, which may hold a password. */
function unparsable(path: string, message: string): KeelsonError {
  const [, line, problem] =
    /(?: yaml: (?:line (\d+): )?|(?=invalid Yaml document separator))([^:\n]+)/u.exec(message) ?? [];
  const cause = message.includes("error unmarshaling JSON")
    ? "it is not a map of keys and values"
    : (problem ?? "it is not YAML that Helm accepts");
  return new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot read the values file "${path}"${line === undefined ? "" : `, line ${line}`}: ${cause}`,
    {
      fix: "Correct the YAML, which allows neither tabs nor non-breaking spaces as separators. `helm template CHART --values FILE` shows Helm's own message",
    },
  );
}
