import { execFile } from "node:child_process";
import { closeSync, constants, openSync } from "node:fs";
import { Socket } from "node:net";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";

/**
 * Creates a named pipe for `--event-log`, and returns what a command writes to it. A file would not do, because the
 * engine truncates it between the preview and the update.
 */
export async function withEventPipe<Result>(
  path: string,
  run: () => Promise<Result>,
): Promise<{ readonly result: Result; readonly events: string }> {
  await promisify(execFile)("mkfifo", ["-m", "600", path]);
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  // Without a writer of our own, the pipe would end with the preview.
  const writer = openSync(path, constants.O_WRONLY);
  const finished = run().finally(() => {
    closeSync(writer);
  });
  const [result, events] = await Promise.all([finished, text(new Socket({ fd, writable: false }))]);
  return { result, events };
}
