#!/usr/bin/env node
import { KeelsonError } from "../errors.ts";
import { keelson } from "./program.ts";

/** `keelson`: what `pulumi` has no word for. */
const controller = new AbortController();
for (const name of ["SIGINT", "SIGTERM"] as const) {
  process.once(name, () => {
    controller.abort();
  });
}

// A reader that has seen enough, such as `head`, is no reason to leave an update half done.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE") throw error;
});

const program = keelson(controller.signal, (code) => {
  process.exitCode = code;
});
try {
  await program.parseAsync();
} catch (error) {
  if (!KeelsonError.is(error)) throw error;
  process.stderr.write(`${error.message}\n${error.fix} [${error.code}]\n`);
  process.exitCode = error.code === "KEELSON_ABORTED" ? 130 : 1;
}
