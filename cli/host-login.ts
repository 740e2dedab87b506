import type { Command } from "commander";
import { sizeLimits } from "../internal/validation/input-limits.ts";
import { KeelsonError } from "../internal/errors.ts";
import type { Connection } from "../internal/ssh/runner.ts";
import { readInput } from "../internal/toolchain/read-input.ts";

/** SSH settings for a host that is not in any stack. Unset values default as they do for `ssh <address>`. */
export interface HostLogin {
  readonly address: string;
  readonly user?: string;
  readonly port?: string;
  /** The path of a private key. */
  readonly key?: string;
}

export function loginOptions(command: Command): Command {
  return command
    .option("--user <name>", "SSH user (default: from your SSH configuration)")
    .option("--port <number>", "SSH port (default: from your SSH configuration)")
    .option("--key <file>", "SSH private key file (default: from your SSH configuration)");
}

/** @throws KeelsonError KEELSON_INVALID_INPUT if the port is not a number or the key cannot be read */
export function connectionOf({ address, user, port, key }: HostLogin): Connection {
  return {
    address,
    sshConfig: true,
    ...(user !== undefined && { user }),
    ...(port !== undefined && { port: portOf(port) }),
    ...(key !== undefined && { privateKey: readKey(key) }),
  };
}

function portOf(text: string): number {
  if (/^\d{1,5}$/.test(text)) return Number(text);
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot connect over SSH: --port "${text}" is not a port number`,
    {
      fix: "Set --port to the port that the host's SSH server listens on",
    },
  );
}

/** @throws KeelsonError KEELSON_INVALID_INPUT if the file of `--key` cannot be read */
export function readKey(file: string): string {
  try {
    return readInput(file, sizeLimits.credential, "the --key file").toString();
  } catch (error) {
    if (KeelsonError.is(error)) throw error;
    // The value is left out of the message, because the user may have passed the key itself instead of its path.
    const { code = "unknown error" } = error as NodeJS.ErrnoException;
    throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot read the --key file: ${code}`, {
      fix: "Set --key to the path of an SSH private key",
    });
  }
}
