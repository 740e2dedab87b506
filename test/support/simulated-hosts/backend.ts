import type { ProviderBackend } from "../../../stacks/provider/core/backend.ts";
import { realBackend as productionBackend } from "../../../stacks/provider/backend/real-backend.ts";
import { simulatedBootstrap } from "./bootstrap.ts";

/** Takes the place of stacks/provider/backend/real-backend.ts in the bundle. */
export function realBackend(): ProviderBackend {
  return {
    ...productionBackend(),
    bootstrap: simulatedBootstrap,
    // The tests run one command at a time, and an in-memory API server has no Leases.
    leases: { hold: () => Promise.resolve(new AbortController().signal), release: () => Promise.resolve() },
  };
}
