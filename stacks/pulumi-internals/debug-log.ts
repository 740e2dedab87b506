import * as pulumi from "@pulumi/pulumi";

/**
 * Keeps secrets out of Pulumi's debug log, which `pulumi up --debug`, `--event-log` and the Automation API show. Pulumi's SDK
 * logs the response to every resource registration and the arguments of every function there, with secrets in plain text.
 */
export function maskDebugResponses(): void {
  const { debug } = pulumi.log;
  const masked: typeof debug = (message, ...rest) => debug(withoutResponse(message), ...rest);
  Object.assign(pulumi.log, { debug: masked });
}

/** Removes the RPC arguments or response from a debug line of Pulumi's SDK. */
export function withoutResponse(message: string): string {
  return message.replace(/^(, obj=|.*RPC finished: .*?, resp: ).*$/s, "$1[hidden]");
}
