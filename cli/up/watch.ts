import { existsSync, type FSWatcher, readdirSync, statSync, watch } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { KeelsonError } from "../../internal/errors.ts";
import { pause } from "../../internal/waiting/pause.ts";
import { printToStderr } from "../stdio.ts";

/** An editor saves a file in several steps, and a checkout changes many files. */
const settleMs = 200;

/** Dependencies, and hidden folders such as .git and .pulumi, which an update may write itself. */
const ignoredFolder = /^(node_modules$|\.)/;
const editorFile = /(~|\.sw[px])$/;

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
  for (;;) {
    const changed = Promise.withResolvers<Error | undefined>();
    const wake = (): void => {
      changed.resolve(undefined);
    };
    // Each round watches the folders that exist then.
    const watchers = paths.flatMap((path) => watchPath(path, wake));
    for (const watcher of watchers) watcher.on("error", changed.resolve);
    signal.addEventListener("abort", wake);
    try {
      const exitCode = await run();
      if (!signal.aborted) printToStderr("Waiting for changes. Press Ctrl-C to stop");
      const failure = await changed.promise;
      if (failure !== undefined) throw failure;
      await pause(settleMs, signal);
      if (signal.aborted) return exitCode;
    } finally {
      signal.removeEventListener("abort", wake);
      for (const watcher of watchers) watcher.close();
    }
  }
}

/**
 * Watches folders and never files, because an editor replaces a file when it saves. For that reason Node's recursive
 * watcher loses files on Linux.
 */
function watchPath(path: string, onChange: () => void): readonly FSWatcher[] {
  const watchFolder = (folder: string, matters: (name: string) => boolean): FSWatcher =>
    watch(folder, (_event, name) => {
      if (name === null || matters(name)) onChange();
    });
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true)
    return [watchFolder(dirname(path), (name) => name === basename(path))];
  return foldersIn(path).map((folder) => watchFolder(folder, (name) => !editorFile.test(name)));
}

function foldersIn(folder: string): readonly string[] {
  const inner = readdirSync(folder, { withFileTypes: true }).filter(
    (entry) => entry.isDirectory() && !ignoredFolder.test(entry.name),
  );
  return [folder, ...inner.flatMap(({ name }) => foldersIn(join(folder, name)))];
}
