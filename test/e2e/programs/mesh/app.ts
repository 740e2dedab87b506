// Runs in the pods: `serve`, `call METHOD URL...` or `load URL`.
import { Agent, createServer, request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

/** A response, or the code of the error that came instead. */
export interface Answer {
  readonly status: number | string;
  readonly body: string;
}

const [command, ...args] = process.argv.slice(2);
const terminated = new AbortController();
process.on("SIGTERM", () => {
  terminated.abort();
});

if (command === "serve") serve();
else if (command === "load") await load(args[0] ?? "");
else {
  const [method = "", ...urls] = args;
  const answers: Answer[] = [];
  for (const url of urls) answers.push(await call(method, url, false));
  console.log(JSON.stringify(answers));
}

/**
 * Answers with the number of the attempt and the client's identity. For the first `times` attempts at a URL, it waits
 * for `delay` milliseconds and answers with `status`.
 */
function serve(): void {
  const attempts = new Map<string, number>();
  for (const port of [8080, 8081, 9090]) {
    const server = createServer(({ url = "", headers }, response) => {
      const attempt = (attempts.get(url) ?? 0) + 1;
      attempts.set(url, attempt);
      const query = new URL(url, "http://app").searchParams;
      const wanted = attempt <= Number(query.get("times") ?? Infinity) ? query : new URLSearchParams();
      const client = /URI=(\S+)/u.exec(String(headers["x-forwarded-client-cert"]))?.[1] ?? "plaintext";
      setTimeout(
        () => {
          response.writeHead(Number(wanted.get("status") ?? 200), {
            connection: terminated.signal.aborted ? "close" : "keep-alive",
          });
          response.end(`attempt ${attempt} from ${client}`);
        },
        Number(wanted.get("delay")),
      );
    }).listen(port);
    // Closing a connection that a client is about to reuse would fail a request, with or without a mesh.
    server.keepAliveTimeout = 0;
    terminated.signal.addEventListener("abort", () => setTimeout(() => server.close(), 2000));
  }
}

/** Sends POST requests, which nothing repeats, until SIGTERM. It prints each failure, and then a count by client identity. */
async function load(url: string): Promise<void> {
  const counts: Record<string, number> = {};
  const send = async (agent: Agent | false, delay: number): Promise<void> => {
    while (!terminated.signal.aborted) {
      const { status, body } = await call("POST", `${url}/?delay=${delay}`, agent);
      const client = body.split(" from ")[1] ?? "";
      if (status === 200) counts[client] = (counts[client] ?? 0) + 1;
      else console.log(`${new Date().toISOString()} ${status} ${body}`);
      await sleep(100);
    }
  };
  const pooled = new Agent({ keepAlive: true });
  await Promise.all([send(false, 0), send(pooled, 0), send(pooled, 1000)]);
  console.log(JSON.stringify(counts));
}

function call(method: string, url: string, agent: Agent | false): Promise<Answer> {
  return new Promise((resolve) => {
    const fail = ({ code, message }: NodeJS.ErrnoException): void => {
      resolve({ status: code ?? "error", body: message });
    };
    request(url, { method, agent, signal: AbortSignal.timeout(15_000) }, (response) => {
      response.toArray().then((chunks) => {
        resolve({ status: response.statusCode ?? 0, body: chunks.join("") });
      }, fail);
    })
      .on("error", fail)
      .end();
  });
}
