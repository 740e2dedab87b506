import { spawn } from "node:child_process";
import { once } from "node:events";
import { dirname, join } from "node:path";
import { KeelsonError, throwIfAborted } from "../../internal/errors.ts";
import { resolve } from "../../internal/toolchain/resolve.ts";
import { exitSoon } from "../exit-soon.ts";
import { accessTo } from "../stack/access.ts";
import { clusterChoiceError } from "../stack/clusters.ts";
import { openStack } from "../stack/open-stack.ts";
import { otherClustersIn } from "../stack/other-clusters.ts";
import { withPool } from "../stack/with-pool.ts";
import { withSecretFile } from "../stack/with-secret-file.ts";
import { printToStderr } from "../stdio.ts";
import type { KubectlArguments } from "./options.ts";
import { withTunnel } from "./tunnel.ts";

/** `keelson kubectl`: runs kubectl with the credentials that the stack records, and returns its exit code. */
export async function runKubectl(args: KubectlArguments, signal: AbortSignal): Promise<number> {
  const { clusters, exported } = await openStack(args, signal);
  const others = otherClustersIn(exported);
  const other = others.find(({ name }) => name === args.cluster);
  const own = clusters.find(({ cluster }) => cluster.name === args.cluster);
  const names = [...clusters.map(({ cluster }) => cluster.name), ...others.map(({ name }) => name)];
  if (!names.includes(args.cluster)) throw clusterChoiceError(names, args.cluster);
  const kubeconfig = own?.kubeconfig ?? (await other?.readKubeconfig(signal));
  if (kubeconfig === undefined) {
    const message = `Cannot connect to cluster "${args.cluster}": the stack has no kubeconfig for it`;
    throw new KeelsonError("KEELSON_API_UNAVAILABLE", message, {
      fix: "Run `pulumi up`, or run kubectl with a kubeconfig of your own",
    });
  }
  if (own === undefined || own.cluster.hosted) return kubectl(kubeconfig, args.command, signal);
  return withPool(async (pool) => {
    const exitCode = await withTunnel(pool, accessTo(own, kubeconfig), (flags) =>
      kubectl(kubeconfig, [...flags, ...args.command], signal),
    );
    exitSoon(exitCode);
    return exitCode;
  });
}

async function kubectl(kubeconfig: string, args: readonly string[], signal: AbortSignal): Promise<number> {
  const { directory } = await resolve("kubectl", { signal, onProgress: printToStderr });
  return withSecretFile(kubeconfig, async (path) => {
    // kubectl keeps a cache for each address, and a tunnel has a new port every time.
    const env = { ...process.env, KUBECONFIG: path, KUBECACHEDIR: dirname(path) };
    const child = spawn(join(directory, "kubectl"), args, { env, signal, stdio: "inherit" });
    // Closing the terminal would otherwise end this process before it has deleted the credentials.
    process.on("SIGHUP", () => child.kill("SIGHUP"));
    await once(child, "close").catch((error: unknown) => {
      throwIfAborted(signal, "run kubectl");
      throw error;
    });
    return child.exitCode ?? 1;
  });
}
