import { existsSync, statSync, watch } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { KeelsonError } from "../../internal/errors.ts";
import { pause } from "../../internal/waiting/pause.ts";
import { printToStderr } from "../stdio.ts";

/** An editor saves a file in several steps, and a checkout changes many files. */
const settleMs = 200;

/** Dependencies, an editor's backups, and hidden folders such as .git and .pulumi, which an update may write itself. */
const ignored = /(^|\/)(node_modules(\/|$)|\.[^/]+\/|\.(git|pulumi|keelson)$)|(~|\.sw[px])$/;

/**
 * Returns the absolute paths.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if one does not exist
 */
export function requireWatchable(paths: readonly string[]): readonly string[] {
  const absolute = paths.map((path) => resolve(path));
  const missing = absolute.find((path) => !existsSync(path));
  if (missing === undefined) return absolute;
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot watch "${missing}": it does not exist`, {
    fix: "Pass --watch the folder with your app's sources",
  });
}

/**
 * Runs an update now and after each change of the paths, also after a failure and for changes during an update. When the
 * signal fires, returns the exit code of the last one.
 */
export async function repeatOnChange(
  paths: readonly string[],
  run: () => Promise<number>,
  signal: AbortSignal,
): Promise<number> {
  let changed = Promise.withResolvers<Error | undefined>();
  const wake = (): void => {
    changed.resolve(undefined);
  };
  const watchers = paths.map((path) => {
    // An editor replaces a file when it saves, which would end a watch of the file itself.
    const recursive = statSync(path).isDirectory();
    return watch(recursive ? path : dirname(path), { recursive }, (_event, name) => {
      if (recursive ? !ignored.test(name ?? "") : name === basename(path)) wake();
    }).on("error", (error) => {
      changed.resolve(error);
    });
  });
  signal.addEventListener("abort", wake, { once: true });
  try {
    for (;;) {
      const exitCode = await run();
      if (!signal.aborted) printToStderr("Waiting for changes. Press Ctrl-C to stop");
      const failure = await changed.promise;
      if (failure !== undefined) throw failure;
      await pause(settleMs, signal);
      if (signal.aborted) return exitCode;
      changed = Promise.withResolvers();
    }
  } finally {
    for (const watcher of watchers) watcher.close();
  }
}
