import { isDeepStrictEqual } from "node:util";
import { KeelsonError } from "../../../internal/errors.ts";
import { isValueRecord, type Value } from "../core/values.ts";
import { packageVersion, packageVersionKey } from "../version.ts";

/**
 * Returns a resource's inputs without the SDK's version.
 *
 * @throws KeelsonError KEELSON_PROVIDER_MISMATCH if the program uses another version of keelson
 */
export function checkSdkVersion(news: Value, olds: Value): Value {
  if (!isValueRecord(news)) return news;
  const { [packageVersionKey]: sent, ...inputs } = news;
  // With ignoreChanges: ["*"], Pulumi sends the stored inputs instead of the program's. An SDK before 0.4.0 that
  // changes nothing looks the same.
  if (sent === packageVersion || isDeepStrictEqual(news, olds)) return inputs;
  const used = typeof sent === "string" ? `"${sent}"` : "0.3.0 or earlier";
  throw new KeelsonError(
    "KEELSON_PROVIDER_MISMATCH",
    `Cannot run a program that uses keelson ${used}: the provider plugin has version "${packageVersion}"`,
  );
}
