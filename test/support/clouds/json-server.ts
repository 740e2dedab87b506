import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

export type Values = Readonly<Record<string, unknown>>;
export type Answer = readonly [status: number, body?: unknown, headers?: Record<string, string>];

export interface JsonServer {
  readonly url: string;
  stop(): void;
}

/** An error response of an API. */
export class Refusal extends Error {
  readonly answer: Answer;

  constructor(...answer: Answer) {
    super(JSON.stringify(answer[1]));
    this.answer = answer;
  }
}

/** Serves JSON. Any thrown error but a `Refusal` becomes status 500. */
export async function serveJson(
  answer: (method: string, url: URL, body: Values) => Answer | Promise<Answer>,
  host = "127.0.0.1",
): Promise<JsonServer> {
  const server = createServer((request, response) => {
    void text(request)
      .then((sent) =>
        answer(request.method ?? "", new URL(request.url ?? "", url), JSON.parse(sent || "{}") as Values),
      )
      .catch((error: unknown): Answer =>
        error instanceof Refusal ? error.answer : [500, { message: String(error) }],
      )
      .then(([status, body, headers]) => {
        response
          .writeHead(status, { "content-type": "application/json", ...headers })
          .end(JSON.stringify(body));
      });
  });
  await once(server.listen(0, host), "listening");
  const url = `http://${host}:${(server.address() as AddressInfo).port}`;
  return {
    url,
    stop() {
      server.close().closeAllConnections();
    },
  };
}
