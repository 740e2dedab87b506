import * as pulumi from "@pulumi/pulumi";

/**
 * Keeps secrets out of Pulumi's debug log, which `pulumi up --debug`, `--event-log` and the Automation API show. Pulumi's SDK
 * logs the response to every resource registration there, with secret outputs in plain text.
 */
export function maskDebugResponses(): void {
  const { debug } = pulumi.log;
  const masked: typeof debug = (message, ...rest) => debug(withoutResponse(message), ...rest);
  Object.assign(pulumi.log, { debug: masked });
}

/** Removes the RPC response from a debug line of Pulumi's SDK. */
export function withoutResponse(message: string): string {
  return message.replace(/^(.*RPC finished: .*?, resp: ).*$/s, "$1[hidden]");
}
