// AWS's SDK is large, so this module is imported on demand and bundled into a file of its own.
import { defaultProvider } from "@aws-sdk/credential-provider-node";
import { loadConfig, NODE_REGION_CONFIG_FILE_OPTIONS, NODE_REGION_CONFIG_OPTIONS } from "@smithy/core/config";
import type { Credentials } from "./s3-blobs.ts";

/** AWS's default credential chain. It caches credentials, and refreshes them before they expire. */
export function credentialChain(): () => Promise<Credentials> {
  return defaultProvider();
}

/** The region of the selected AWS profile, or "" if it has none. */
export function profileRegion(): Promise<string> {
  const selectors = { ...NODE_REGION_CONFIG_OPTIONS, environmentVariableSelector: () => undefined };
  return loadConfig({ ...selectors, default: "" }, NODE_REGION_CONFIG_FILE_OPTIONS)();
}
