import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { objectPath, ResourcePaths } from "../../../internal/kube/resource-paths.ts";
import type { RealApiServer } from "../kube/real-api-server.ts";

const atOnce = 8;

/** The API server's response to an object. */
export interface DryRunResult {
  /** Empty if the object was accepted. */
  readonly refusal: string;
  readonly warnings: readonly string[];
}

/**
 * Applies each object as a server-side dry run with strict field validation. Returns the results in the objects' order.
 */
export async function dryRun(
  { access, client }: Pick<RealApiServer, "access" | "client">,
  objects: readonly KubeObject[],
): Promise<readonly DryRunResult[]> {
  const agent = new Agent({ ca: access.certificate, keepAlive: true, maxSockets: atOnce });
  const paths = new ResourcePaths(client);
  const verdicts: DryRunResult[] = [];
  const waiting = objects.entries();
  const lane = async (): Promise<void> => {
    for (const [index, object] of waiting) {
      const path = await paths.resourceOf(object).then(
        (kind) => objectPath(kind, object.metadata),
        (error: unknown) => error as Error,
      );
      verdicts[index] =
        path instanceof Error
          ? { refusal: path.message, warnings: [] }
          : await ask(`${access.url}${path}`, object, { agent, token: access.token });
    }
  };
  try {
    await Promise.all(Array.from({ length: atOnce }, lane));
    return verdicts;
  } finally {
    agent.destroy();
  }
}

// keelson's client does not expose warnings, which are part of the result.
async function ask(
  url: string,
  object: KubeObject,
  { agent, token }: { readonly agent: Agent; readonly token: string },
): Promise<DryRunResult> {
  const query = "dryRun=All&fieldValidation=Strict&fieldManager=keelson-test&force=true";
  const headers = { Authorization: `Bearer ${token}`, "Content-Type": "application/apply-patch+yaml" };
  const outgoing = request(`${url}?${query}`, { agent, method: "PATCH", headers });
  outgoing.end(JSON.stringify(object));
  const [answer] = (await once(outgoing, "response")) as [IncomingMessage];
  const text = Buffer.concat((await answer.toArray()) as Buffer[]).toString();
  const isRefused = (answer.statusCode ?? 0) >= 400;
  return {
    refusal: isRefused ? (JSON.parse(text) as { readonly message: string }).message : "",
    warnings: [answer.headers["warning"] ?? []].flat().map(String),
  };
}
