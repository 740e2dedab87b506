import { realpath } from "node:fs/promises";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { sizeLimits } from "../../internal/validation/input-limits.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { decodeText } from "../../internal/kube/kubeconfig-text.ts";
import { oidcLogin, toOidcKubeconfig } from "../../internal/kube/oidc-kubeconfig.ts";
import { writeAtomically } from "../../internal/machines/records.ts";
import { readInputIfPresent } from "../../internal/toolchain/read-input.ts";
import { chooseCluster } from "../stack/clusters.ts";
import { openStack } from "../stack/open-stack.ts";
import { mergeKubeconfig } from "./merge.ts";
import type { KubeconfigArguments } from "./options.ts";

/** `keelson kubeconfig`: prints a cluster's kubeconfig, or merges it into the user's. */
export async function runKubeconfig(args: KubeconfigArguments, signal: AbortSignal): Promise<void> {
  const { clusters } = await openStack(args, signal);
  const { cluster, kubeconfig: admin } = chooseCluster(clusters, args.cluster);
  if (admin === undefined) {
    throw new KeelsonError(
      "KEELSON_API_UNAVAILABLE",
      `Cannot get the kubeconfig of cluster "${cluster.name}": the cluster has not been created yet`,
      {
        fix: "Run `pulumi up` to create it",
      },
    );
  }
  const login = args.oidc || args.ci !== undefined ? oidcLogin(cluster, args.ci) : undefined;
  const kubeconfig = login === undefined ? admin : toOidcKubeconfig(admin, login);
  if (!args.merge) {
    process.stdout.write(kubeconfig);
    return;
  }
  const path = await userKubeconfigPath();
  const before = readExisting(path);
  const options = { name: args.context ?? login?.context ?? cluster.name, path, use: args.setCurrentContext };
  const { text, context } = mergeKubeconfig(before, kubeconfig, options);
  await writeAtomically(path, text);
  const example = login === undefined ? "get nodes" : "auth whoami";
  process.stdout.write(
    `Merged context "${context}" into ${path}. Try: kubectl --context ${context} ${example}\n`,
  );
}

/**
 * The file that kubectl writes: the first in KUBECONFIG, or ~/.kube/config. Symlinks are resolved so that they survive.
 */
async function userKubeconfigPath(): Promise<string> {
  const [first] = (process.env["KUBECONFIG"] ?? "").split(delimiter).filter((path) => path !== "");
  const path = first ?? join(homedir(), ".kube/config");
  return realpath(path).catch(() => path);
}

/** Only a missing file counts as empty: one that cannot be read would be replaced and lost. */
function readExisting(path: string): string {
  try {
    const bytes = readInputIfPresent(path, sizeLimits.kubeconfig, `the kubeconfig "${path}"`);
    return bytes === undefined ? "" : decodeText(bytes);
  } catch (error) {
    if (KeelsonError.is(error)) throw error;
    const { code = "unknown error" } = error as NodeJS.ErrnoException;
    throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot read the kubeconfig "${path}": ${code}`, {
      fix: "Make the file readable, or set KUBECONFIG to another file",
    });
  }
}
