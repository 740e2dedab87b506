import { configureStore } from "../state/releases.ts";
import type { PulumiRunner } from "./runner.ts";
import { parseExport } from "../pulumi-internals/stack-export.ts";

/** Makes this process use the release store and the key in a stack's configuration, as its program does. */
export async function loadStoreConfig(
  pulumi: Pick<PulumiRunner, "read">,
  stack: string | undefined,
): Promise<void> {
  if (process.env["KEELSON_STORE"] && process.env["KEELSON_STORE_KEY"]) return;
  const flags = stack === undefined ? [] : ["--stack", stack];
  const read = async (...more: string[]): Promise<Partial<Record<string, { value?: string }>>> =>
    JSON.parse(await pulumi.read(["config", "--json", ...more, ...flags])) as Record<string, object>;
  const plain = await read();
  // Decrypting needs the stack's passphrase, and Pulumi Cloud records it in the audit log.
  const config =
    "keelson:store" in plain || "keelson:storeKey" in plain ? await read("--show-secrets") : plain;
  configureStore(() => ({
    store: config["keelson:store"]?.value,
    storeKey: config["keelson:storeKey"]?.value,
  }));
}

/** The same for a command that only reads: the provider's inputs in the state have the configuration of the last update. */
export function useRecordedStoreConfig(exported: string): void {
  const { inputs = {} } =
    parseExport(exported, "reveal").resources.find(
      ({ type, inputs }) =>
        type === "pulumi:providers:keelson" && (inputs?.["store"] ?? inputs?.["storeKey"]) !== undefined,
    ) ?? {};
  configureStore(() => inputs);
}
