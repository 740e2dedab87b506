import type { BorrowedClient, KubeRequest } from "./request.ts";

/** The responses to reads, by their request. */
export type Responses = Map<string, unknown>;

/**
 * A client that sends equal reads only once, so that several checks see one state of a cluster. It must not be used to
 * wait for a change. Any other request clears the responses, because its conflict may have to be resolved by a new read.
 */
export function readingOnce(client: BorrowedClient, responses: Responses): BorrowedClient {
  const once = async <Answer>(key: readonly unknown[], read: () => Promise<Answer>): Promise<Answer> => {
    const text = JSON.stringify(key);
    if (!responses.has(text)) responses.set(text, await read());
    return responses.get(text) as Answer;
  };
  return {
    request: <Answer>(request: KubeRequest) => {
      const { method = "GET", path, query, accept, isText } = request;
      const send = (): Promise<Answer> => client.request(request);
      if (method === "GET") return once(["request", path, query, accept, isText], send);
      return send().finally(() => {
        responses.clear();
      });
    },
    find: (path, options) => once(["find", path, options?.accept], () => client.find(path, options)),
  };
}

/** The reads that several clients of one cluster share, by their path. */
export type SharedReads = Map<string, Promise<unknown>>;

/** A client that asks for these paths only if no other has. A failure is not shared, because it may be the other's own. */
export function sharingReads(client: BorrowedClient, paths: RegExp, shared: SharedReads): BorrowedClient {
  return {
    request: (request) => client.request(request),
    find: <Answer>(...[path, options]: Parameters<BorrowedClient["find"]>) => {
      const send = (): Promise<Answer | undefined> => client.find(path, options);
      if (options?.accept !== undefined || !paths.test(path)) return send();
      const known = shared.get(path) as Promise<Answer | undefined> | undefined;
      if (known !== undefined) return known.catch(send);
      const answer = send();
      shared.set(path, answer);
      answer.catch(() => shared.delete(path));
      return answer;
    },
  };
}
