import type { ReachableHost } from "../../bootstrap/index.ts";
import { KeelsonError } from "../../internal/errors.ts";
import type { SshPool } from "../../internal/ssh/pool.ts";
import { command as line, quote } from "../../internal/shell/quote.ts";
import type { Connection } from "../../internal/ssh/runner.ts";
import { defaultUnits, type LogsArguments } from "../logs/options.ts";
import { chooseHost, type StackCluster } from "../stack/clusters.ts";
import { openStack } from "../stack/open-stack.ts";
import { withPool } from "../stack/with-pool.ts";
import { print } from "../stdio.ts";
import type { SshArguments } from "./options.ts";
import { attach, terminalOf } from "./terminal.ts";

/** `keelson ssh`: opens a shell or runs a command with the stack's SSH settings. Returns the remote exit code. */
export async function runSsh(args: SshArguments, signal: AbortSignal): Promise<number> {
  const terminal = terminalOf(process.stdin, process.stdout);
  // As with ssh, the arguments are joined and interpreted by the host's shell.
  const wanted = args.command.length === 0 ? 'exec "${SHELL:-/bin/sh}" -l' : args.command.join(" ");
  const { clusters } = await openStack(args, signal);
  return withHost(clusters, args.host, async (pool, { connection }) =>
    attach(await pool.start(connection, wanted, { signal, ...(terminal && { terminal }) }), signal),
  );
}

/** `keelson logs <host>`: prints a host's journal for the given units, until it ends or the signal aborts. */
export function showJournal(
  clusters: readonly StackCluster[],
  args: LogsArguments,
  signal: AbortSignal,
): Promise<void> {
  const units = (args.units.length === 0 ? defaultUnits : args.units).flatMap((unit) => ["-u", unit]);
  const wanted = line`journalctl --no-pager -n ${args.lines} ${[...units, ...(args.follow ? ["-f"] : [])]}`;
  return withHost(clusters, args.name, async (pool, { name, connection }) => {
    await pool
      .get(name, connection)
      .run(wanted, { onLine: print, signal })
      .catch((error: unknown) => {
        if (!KeelsonError.is(error) || error.code !== "KEELSON_ABORTED") throw error;
      });
  });
}

async function withHost<Result>(
  clusters: readonly StackCluster[],
  wanted: string,
  work: (pool: SshPool, host: { readonly name: string; readonly connection: Connection }) => Promise<Result>,
): Promise<Result> {
  const { name, connection }: ReachableHost = chooseHost(clusters, wanted);
  if (connection === undefined) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot connect to host ${quote(name)}: it has no address yet`,
      {
        fix: "Run `pulumi up` to create its machine",
      },
    );
  }
  return withPool((pool) => work(pool, { name, connection }));
}
