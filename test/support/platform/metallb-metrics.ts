import assert from "node:assert/strict";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { resolve } from "../../../internal/toolchain/index.ts";
import { runCommand, succeed } from "../harness/command.ts";

/** Checks that a speaker serves its metrics only to a service account that may read them. */
export async function assertMetalLbMetrics(kubeconfigFile: string): Promise<void> {
  const binary = join((await resolve("kubectl")).directory, "kubectl");
  const kubectl = async (words: string): Promise<string> =>
    succeed(await runCommand(binary, ["--kubeconfig", kubeconfigFile, ...words.split(" ")])).stdout.trim();
  await kubectl("create serviceaccount scraper");
  await kubectl(
    "create clusterrolebinding scraper --clusterrole=system:monitoring --serviceaccount=default:scraper",
  );
  const host = await kubectl(
    "get pods -n keelson-load-balancer -l app.kubernetes.io/name=speaker -o jsonpath={.items[0].status.hostIP}",
  );
  const scrapeAs = async (account: string): Promise<string> => {
    const headers = { authorization: `Bearer ${await kubectl(`create token ${account}`)}` };
    // MetalLB signs its own certificate.
    const request = get({
      host,
      port: 7472,
      path: "/metrics",
      headers,
      rejectUnauthorized: false,
      agent: false,
    });
    const [response] = (await once(request, "response")) as [IncomingMessage];
    return `${String(response.statusCode)} ${await text(response)}`;
  };

  assert.match(await scrapeAs("scraper"), /^200 .*metallb_/s);
  assert.match(await scrapeAs("default"), /^403 /);
}
