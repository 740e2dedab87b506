import { clustersIn, type StackCluster } from "../../../cli/stack/clusters.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";
import type { Connection } from "../../../internal/ssh/runner.ts";
import { parseExport } from "../../../stacks/pulumi-internals/stack-export.ts";
import type { CloudStack } from "../clouds/cloud-stack.ts";
import { succeed } from "../harness/command.ts";

/** A decrypted copy of a test stack's state, with its only cluster. */
export interface StateCopy extends StackCluster {
  /** Every PEM or OpenSSH private key and every age identity, wherever the state has it. */
  readonly privateKeys: readonly string[];
}

export async function copyState(stack: CloudStack): Promise<StateCopy> {
  const { stdout } = succeed(await stack.pulumi("stack", "export", "--show-secrets"));
  const [cluster] = clustersIn(stdout);
  if (cluster === undefined) throw new Error("The stack has no cluster");
  const keys = textsIn(parseExport(stdout, "reveal")).filter((text) =>
    /^(-----BEGIN [A-Z ]*PRIVATE KEY|AGE-SECRET-KEY)/.test(text),
  );
  return { ...cluster, privateKeys: [...new Set(keys)] };
}

/** All strings in a value. */
export function textsIn(value: unknown): readonly string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(textsIn) : [];
}

/** Runs a command over a new connection. Returns its output, or the code of the error. */
export async function overSsh(connection: Connection | undefined, command = "echo in"): Promise<string> {
  if (connection === undefined) throw new Error("The host has no connection");
  const pool = new SshPool();
  try {
    return (await pool.get("host", connection).run(command)).stdout.trim();
  } catch (error) {
    if (!KeelsonError.is(error)) throw error;
    return error.code;
  } finally {
    await pool.close();
  }
}
