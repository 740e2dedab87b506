import { connect, type Socket } from "node:net";

/** Nothing answered at the host's address, not even with a refusal: the host is off, or its packets are dropped. */
export class NoAnswer extends Error {}

const unansweredCodes: ReadonlySet<unknown> = new Set(["EHOSTUNREACH", "EHOSTDOWN", "ETIMEDOUT"]);

/**
 * Opens a TCP connection. The time for resolving the host's name does not count.
 *
 * @throws NoAnswer, or the socket's error
 */
export function openPort(host: string, port: number, timeoutMs: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port });
    socket.once("connectionAttempt", () => socket.setTimeout(timeoutMs));
    socket.once("timeout", () => {
      // A busy process runs its timers before it learns that a connection was accepted.
      setImmediate(() => {
        if (socket.connecting) socket.destroy(new NoAnswer("connection timed out"));
      });
    });
    socket.once("error", (error: NodeJS.ErrnoException) => {
      const [first = error] = error instanceof AggregateError ? (error.errors as Error[]) : [];
      reject(unansweredCodes.has(error.code) ? new NoAnswer(first.message, { cause: error }) : error);
    });
    socket.once("connect", () => {
      resolve(socket.setTimeout(0));
    });
  });
}
