import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import type { Duplex } from "node:stream";
import { KeelsonError, messageOf } from "../../../internal/errors.ts";
import { Masker } from "../../../internal/ssh/mask.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { ShellRunner } from "../../../internal/ssh/shell-runner.ts";
import type { HostProcess, ProcessEnd, Transport } from "../../../internal/ssh/transport.ts";
import { Uplink } from "../../../internal/ssh/uplink.ts";

/** A runner for this machine: commands run in a shell of their own process group. */
export function localRunner(options: { host?: string; masker?: Masker; sudoPassword?: string } = {}): Runner {
  const { host = "localhost", masker = new Masker(), sudoPassword } = options;
  masker.add(sudoPassword);
  const isRoot = process.getuid?.() === 0;
  return new ShellRunner({
    host,
    transport: new LocalTransport(),
    masker,
    uplink: new Uplink(),
    isRoot,
    sudoPassword,
  });
}

class LocalTransport implements Transport {
  start(line: string, options: { signal?: AbortSignal | undefined } = {}): Promise<HostProcess> {
    options.signal?.throwIfAborted();
    // Detached into its own process group, so that killing the command never kills this process.
    const child = spawn("sh", ["-c", line], { detached: true, stdio: "pipe", cwd: "/" });
    const ended = new Promise<ProcessEnd>((resolve) => {
      child.once("error", (error) => {
        resolve({ how: "lost", cause: error.message });
      });
      child.once("close", (code, signal) => {
        resolve(code === null ? { how: "signalled", signal: signal ?? "unknown" } : { how: "exited", code });
      });
    });
    const exited = new Promise<void>((resolve) => {
      child.once("exit", () => {
        resolve();
      });
    });
    const { stdin, stdout, stderr } = child;
    const abandon = (): void => {
      for (const stream of [stdin, stdout, stderr]) stream.destroy();
    };
    return Promise.resolve({ stdin, stdout, stderr, exited, ended, abandon });
  }

  async dial(address: string, port: number): Promise<Duplex> {
    const socket = connect(port, address);
    try {
      await once(socket, "connect");
      return socket;
    } catch (error) {
      socket.destroy();
      const reason = messageOf(error);
      throw new KeelsonError("KEELSON_HOST_UNREACHABLE", `Cannot reach ${address}:${port}: ${reason}`);
    }
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
