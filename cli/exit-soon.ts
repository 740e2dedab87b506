/**
 * Ends the process unless it ends by itself in a moment. Call it when a command has its result: a connection to a host
 * that drops packets would keep the process alive until it times out.
 */
export function exitSoon(exitCode: number): void {
  setTimeout(() => process.stdout.write("", () => process.exit(exitCode)), 500).unref();
}
