// The sudo password of a host that is in no stack, and so has no configuration to read it from.
import { isCancel, password } from "@clack/prompts";
import { KeelsonError } from "../internal/errors.ts";
import { SudoPasswordMissing } from "../internal/ssh/become-root.ts";
import type { Connection, RunnerPool } from "../internal/ssh/runner.ts";

export type AskPassword = (message: string, signal: AbortSignal) => Promise<string>;

/**
 * Becomes root on a host, and returns the connection that did so. It asks for a password only if sudo needs one.
 *
 * @throws KeelsonError KEELSON_HOST_SUDO_FAILED if sudo refuses, or if nobody can be asked
 */
export async function withSudoPassword(
  { pool, signal }: { readonly pool: RunnerPool; readonly signal: AbortSignal },
  connection: Connection,
  ask: AskPassword | undefined,
): Promise<Connection> {
  const { address } = connection;
  const becomeRoot = async (login: Connection): Promise<Connection> => {
    await pool.get(address, login).run("true", { signal });
    return login;
  };
  try {
    return await becomeRoot(connection).catch(async (error: unknown) => {
      if (!(error instanceof SudoPasswordMissing) || ask === undefined) throw error;
      return becomeRoot({ ...connection, sudoPassword: await ask(`sudo password on ${address}`, signal) });
    });
  } catch (error) {
    if (!KeelsonError.is(error) || error.code !== "KEELSON_HOST_SUDO_FAILED") throw error;
    // The usual fix is a stack's setting, which this login does not read.
    throw new KeelsonError(error.code, error.message, {
      fix: "Run the command in a terminal and enter the password that sudo asks for, or set --user to root or a user who may run sudo or doas",
      cause: error,
    });
  }
}

/** Undefined without a terminal. The prompt goes to stderr, because stdout may be redirected to a file. */
export function passwordPrompt(): AskPassword | undefined {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return undefined;
  return async (message, signal) => {
    const answer = await password({ message, signal, output: process.stderr });
    if (!isCancel(answer)) return answer;
    throw new KeelsonError("KEELSON_ABORTED", "Cannot become root: the password prompt was cancelled");
  };
}
