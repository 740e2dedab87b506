import type { Readable } from "node:stream";

/** How many seconds a host may send nothing. */
const limits = {
  /** Right after it has accepted the key: sshd answers nothing while PAM opens the session, for up to two minutes. */
  login: 150,
  later: 20,
};

/**
 * Calls `onTimeout` once if an authenticated connection receives nothing for too long, and returns a function that
 * stops watching. Any byte counts, because a keepalive reply may be queued far behind on a slow link.
 */
export function watchIdleTimeout(stream: Readable, onTimeout: (seconds: number) => void): () => void {
  let [limit, seconds] = [limits.login, 0];
  const hear = (): void => {
    [limit, seconds] = [limits.later, 0];
  };
  // Count ticks rather than time: while this process was busy or suspended, it could not receive anything.
  const timer = setInterval(() => {
    seconds += 1;
    if (seconds <= limit) return;
    stop();
    onTimeout(limit);
  }, 1000).unref();
  const stop = (): void => {
    clearInterval(timer);
    stream.off("data", hear);
  };
  stream.on("data", hear);
  return stop;
}
