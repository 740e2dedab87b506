#!/usr/bin/env node
import { KeelsonError } from "../internal/errors.ts";
import { isDebugEnabled } from "./debug.ts";
import { formatError } from "./format-error.ts";
import { keelson } from "./program.ts";

const controller = new AbortController();
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.once(name, () => {
    controller.abort();
  });
}

// A closed pipe, as in `keelson up | head`, must not interrupt an update halfway.
for (const stream of [process.stdout, process.stderr]) {
  stream.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EPIPE") throw error;
  });
}

const program = keelson(controller.signal, (code) => {
  process.exitCode = code;
});
try {
  await program.parseAsync();
} catch (error) {
  const text = `${formatError(error, { debug: isDebugEnabled() })}\n`;
  if (KeelsonError.is(error)) {
    process.stderr.write(text);
    process.exitCode = error.code === "KEELSON_ABORTED" ? 130 : 1;
  } else {
    // An unexpected error can leave connections open that would keep the process alive.
    process.stderr.write(text, () => process.exit(1));
  }
}
