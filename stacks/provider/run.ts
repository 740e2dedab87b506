import { SharedSubjects } from "./core/declared-subjects.ts";
import { EngineConnection } from "./protocol/engine-client.ts";
import { Provider } from "./provider.ts";
import { realBackend } from "./backend/real-backend.ts";
import { isDrivenByFleet } from "./backend/watched-clusters.ts";
import type { EngineLog } from "./core/progress.ts";
import type { AnyResource } from "./core/resource.ts";
import { serve } from "./protocol/server.ts";

const orphanCheckMs = 2000;

/** Serves the resources to the Pulumi engine that started this process, until the run is over. */
export async function runProvider(resources: readonly AnyResource[]): Promise<void> {
  const parent = process.ppid;
  const engine = new EngineConnection();
  // The address comes last, after options that may have values.
  const address = process.argv.slice(2).findLast((argument) => !argument.startsWith("-"));
  if (address !== undefined) engine.attach(address);
  const subjects = new SharedSubjects(address ?? String(parent));
  process.on("exit", () => {
    subjects.close();
  });
  const provider = new Provider({ resources, backend: realBackend(), engine: visibleLog(engine), subjects });
  const { port, server } = await serve(provider, engine);
  // The engine reads the port as the first line; nothing else may come before it.
  process.stdout.write(`${String(port)}\n`);

  let isEnding = false;
  const end = async (): Promise<void> => {
    if (isEnding) return;
    isEnding = true;
    await provider.close();
    server.forceShutdown();
    process.exit(0);
  };
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => void end());
  // An engine that was killed sends no signal, and its provider must not go on changing hosts.
  setInterval(() => {
    if (process.ppid !== parent) void end();
  }, orphanCheckMs).unref();
}

/** `keelson fleet` does not show Pulumi's rows, and each of their status lines would cost a call to the engine. */
function visibleLog(engine: EngineLog): EngineLog {
  if (!isDrivenByFleet()) return engine;
  return { log: (line) => (line.ephemeral ? Promise.resolve() : engine.log(line)) };
}
