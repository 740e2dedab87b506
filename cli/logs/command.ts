import { openSession } from "../../delivery/api/session.ts";
import { KeelsonError, throwIfAborted } from "../../internal/errors.ts";
import type { KubeClient } from "../../internal/kube/client.ts";
import { Limiter } from "../../internal/waiting/limiter.ts";
import { exitSoon } from "../exit-soon.ts";
import { showJournal } from "../nodes/command.ts";
import { openStack } from "../stack/open-stack.ts";
import { withPool } from "../stack/with-pool.ts";
import { closedOutput, print, printToStderr } from "../stdio.ts";
import { chooseSubject, tailOf } from "./choose-subject.ts";
import { ClusterLogs } from "./cluster-logs.ts";
import { connectToApp } from "./connect.ts";
import type { LogsArguments } from "./options.ts";

/** `keelson logs`: prints the logs of an app's pods, or a host's journal. Returns 1 if some logs could not be read. */
export async function runLogs(args: LogsArguments, interrupted: AbortSignal): Promise<number> {
  const stack = await openStack(args, interrupted);
  const apps = chooseSubject(stack, args, printToStderr);
  const signal = AbortSignal.any([interrupted, closedOutput()]);
  if (apps === "host") {
    await showJournal(stack.clusters, args, signal);
    if (!args.follow) throwIfAborted(interrupted, "read the logs");
    return 0;
  }
  const options = { tailLines: tailOf(args), follow: args.follow, print, note: printToStderr };
  const limiter = new Limiter(args.follow ? apps.length : 32);
  const results = await withPool((pool) =>
    Promise.all(
      apps.map(async (app) => {
        const leave = await limiter.enter();
        let client: KubeClient | undefined;
        try {
          client = await connectToApp(stack, app, { pool, signal });
          const session = openSession({ name: app.cluster, client }, [], { secrets: app.secrets, signal });
          return await new ClusterLogs(session, app, options).run();
        } catch (error) {
          if (!KeelsonError.is(error)) throw error;
          if (!signal.aborted)
            printToStderr(`${app.cluster}: ${error.message}\n${error.fix} [${error.code}]`);
          return false;
        } finally {
          client?.close();
          leave();
        }
      }),
    ),
  );
  // Ctrl-C is the normal way to stop --follow.
  if (!args.follow) throwIfAborted(interrupted, "read the logs");
  const exitCode = signal.aborted || results.every(Boolean) ? 0 : 1;
  exitSoon(exitCode);
  return exitCode;
}
