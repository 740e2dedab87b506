import { createHash } from "node:crypto";
import { homedir } from "node:os";
import { join } from "node:path";
import { cacheDirectory } from "../toolchain/settings.ts";

/** Where a driver keeps things on this computer. */
export interface Layout {
  /** Fleets and machines; removed with them. */
  readonly state: string;
  /** Root images and packages; may be removed at any time that no machine runs. */
  readonly cache: string;
}

/** The folders that KEELSON_STATE and KEELSON_CACHE name, else the user's own by the XDG rules. */
export function defaultLayout(environment: NodeJS.ProcessEnv = process.env): Layout {
  const home = environment["HOME"] || homedir();
  const state =
    environment["KEELSON_STATE"] ||
    join(environment["XDG_STATE_HOME"] || join(home, ".local/state"), "keelson");
  return { state: join(state, "machines"), cache: cacheDirectory(environment) };
}

/** A short, stable ID for a path, used to name network links, cgroups and containers. */
export function shortId(path: string): string {
  return `kl${createHash("sha256").update(path).digest("hex").slice(0, 8)}`;
}
