import { readFile } from "node:fs/promises";
import type { Command } from "commander";
import { KeelsonError } from "../errors.ts";
import type { Connection } from "../remote/runner.ts";

/** How a command reaches a host that no stack describes. What is not set is as for `ssh <address>`. */
export interface HostLogin {
  readonly address: string;
  readonly user?: string;
  readonly port?: string;
  /** The file of a private key. */
  readonly key?: string;
}

export function loginOptions(command: Command): Command {
  return command
    .option("--user <name>", "SSH user (default: as for ssh)")
    .option("--port <number>", "SSH port (default: as for ssh)")
    .option("--key <file>", "SSH private key (default: as for ssh)");
}

/** @throws KeelsonError KEELSON_INVALID_INPUT for a port that is no number or a key that cannot be read */
export async function connectionOf({ address, user, port, key }: HostLogin): Promise<Connection> {
  return {
    ...{ address, sshConfig: true },
    ...(user !== undefined && { user }),
    ...(port !== undefined && { port: portOf(port) }),
    ...(key !== undefined && { privateKey: await readKey(key) }),
  };
}

function portOf(text: string): number {
  if (/^\d{1,5}$/.test(text)) return Number(text);
  const fix = "Give the number on which the host's SSH server listens";
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot reach the host: "${text}" is no port`, { fix });
}

function readKey(file: string): Promise<string> {
  return readFile(file, "utf8").catch((error: unknown) => {
    // Not the value itself: somebody may have passed the key's text.
    const { code = "unknown error" } = error as NodeJS.ErrnoException;
    throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot read the file that --key names: ${code}`, {
      fix: "Give the path of a private key",
    });
  });
}
