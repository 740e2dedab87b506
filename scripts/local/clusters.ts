import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { KeelsonError } from "../../internal/errors.ts";
import { resolve } from "../../internal/toolchain/index.ts";
import type { LocalOutputs } from "./stack.ts";

const answerDeadlineMs = 60_000;
const requestDeadlineMs = 3_000;
const retryMs = 250;

/** Writes one kubeconfig file per cluster with mode 0600, and returns their paths. */
export async function writeKubeconfigs(
  folder: string,
  kubeconfigs: LocalOutputs["kubeconfigs"],
): Promise<Readonly<Record<string, string>>> {
  const written = Object.entries(kubeconfigs).map(async ([cluster, kubeconfig]) => {
    const path = join(folder, `${cluster}.kubeconfig`);
    await writeFile(path, kubeconfig, { mode: 0o600 });
    return [cluster, path] as const;
  });
  return Object.fromEntries(await Promise.all(written));
}

/** The nodes of each cluster as kubectl prints them. */
export async function listNodes(
  kubeconfigs: Readonly<Record<string, string>>,
): Promise<readonly (readonly [cluster: string, table: string])[]> {
  const { directory } = await resolve("kubectl");
  const kubectl = join(directory, "kubectl");
  const tables = Object.entries(kubeconfigs).map(async ([cluster, path]) => {
    const args = ["--kubeconfig", path, "get", "nodes", "--request-timeout", "20s"];
    const { stdout } = await promisify(execFile)(kubectl, args);
    return [cluster, stdout.trimEnd()] as const;
  });
  return Promise.all(tables);
}

/**
 * Waits until every URL responds to a request from outside the machines.
 *
 * @throws KeelsonError KEELSON_TIMEOUT with the last response or error
 */
export async function waitForApp(urls: readonly string[]): Promise<void> {
  await Promise.all(urls.map(waitForAnswer));
}

async function waitForAnswer(url: string): Promise<void> {
  const deadline = Date.now() + answerDeadlineMs;
  for (;;) {
    const seen = await ask(url);
    if (seen === undefined) return;
    if (Date.now() > deadline) {
      throw new KeelsonError(
        "KEELSON_TIMEOUT",
        `Cannot reach ${url}: ${seen} after ${answerDeadlineMs / 1000} s`,
        {
          fix: "Run npm start again. If a warning above reports an unreachable cluster, the app is deployed to it then",
        },
      );
    }
    await pause(retryMs);
  }
}

/** Requests the URL, and returns the failure if there is one. */
async function ask(url: string): Promise<string | undefined> {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(requestDeadlineMs) });
    await response.text();
    return response.ok ? undefined : `status ${String(response.status)}`;
  } catch (error) {
    const { cause, message } = error as Error;
    return cause instanceof Error ? cause.message : message;
  }
}
