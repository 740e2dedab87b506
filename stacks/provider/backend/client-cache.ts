import type { Delivery } from "../core/backend.ts";
import type { KubeClient } from "../../../delivery/index.ts";

/** How long an unused client keeps its connections. */
const defaultIdleMs = 30_000;

interface CachedClient {
  readonly client: Promise<KubeClient>;
  users: number;
  end?: NodeJS.Timeout;
}

/**
 * Caches clients by their settings, and keeps them connected for a while after `close`. A run reads a set and applies it a
 * moment later, and a new connection costs as much as ten requests.
 */
export function cacheClients(open: Delivery["connect"], idleMs: number = defaultIdleMs): Delivery["connect"] {
  const all = new Map<string, CachedClient>();
  return async (access) => {
    const key = JSON.stringify([access.kubeconfig, access.ssh, access.timeoutScale]);
    const used: CachedClient = all.get(key) ?? { client: open(access), users: 0 };
    all.set(key, used);
    used.users += 1;
    clearTimeout(used.end);
    const client = await used.client.catch((error: unknown) => {
      all.delete(key);
      throw error;
    });
    let isClosed = false;
    const close = (): void => {
      if (isClosed) return;
      isClosed = true;
      used.users -= 1;
      if (used.users > 0) return;
      used.end = setTimeout(() => {
        all.delete(key);
        client.close();
      }, idleMs).unref();
    };
    return { ...client, close };
  };
}
