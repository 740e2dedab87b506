import type { BorrowedClient } from "./client.ts";
import { KubeError } from "./errors.ts";

/**
 * Sends a GET request on behalf of another client, such as helm, and returns the response for it, even if that is a
 * refusal.
 *
 * @throws what `KubeClient.request` throws if there is no response, or if the server rejects the credentials
 */
export async function relayGet(
  client: BorrowedClient,
  path: string,
): Promise<{ readonly status: number; readonly body: object }> {
  try {
    return { status: 200, body: await client.request<object>({ path }) };
  } catch (error) {
    if (!(error instanceof KubeError) || error.status === 401) throw error;
    const { status, reason, serverMessage: message } = error;
    return {
      status,
      body: { apiVersion: "v1", kind: "Status", status: "Failure", code: status, reason, message },
    };
  }
}
