// The only request that doctor sends to an app: the one that its readiness probe declares.
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import type { Duplex } from "node:stream";
import { checkServerIdentity, connect, type TLSSocket } from "node:tls";
import { itemsAt, text, valueAt } from "../../../internal/kube/model/fields.ts";
import { selects } from "../../../internal/kube/model/label-selector.ts";
import { listAt } from "../../../internal/kube/model/manifest-fields.ts";
import { podTemplateIn } from "../../../internal/kube/model/pod-template.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import type { Listener } from "./routes.ts";
import type { Scene } from "./scene.ts";
import { probedEndpoints, type Target } from "./services.ts";
import { workloadsIn } from "./snapshot.ts";

/** What a server has answered. It is empty if the server has closed the connection. */
export interface Response {
  /** "none" if it has accepted the connection and not answered in time. */
  readonly status?: number | "none";
  /** Why browsers refuse its certificate, whoever has issued it. */
  readonly certificate?: string;
}

/** The path of the readiness probe, if all pods behind a port declare the same one on that port. Pure. */
export function healthPathOf(scene: Scene, target: Target): string | undefined {
  const { metadata, spec } = target.service;
  const [endpoint] = probedEndpoints(scene, target);
  const paths = workloadsIn(scene.members).flatMap(({ object }) => {
    const template = podTemplateIn(object);
    const isSelected =
      object.metadata.namespace === metadata.namespace &&
      selects({ matchLabels: spec?.selector }, template?.labels);
    return isSelected
      ? [
          listAt(template?.spec, "containers")
            .map((each) => pathOn(each, endpoint?.port))
            .find(Boolean),
        ]
      : [];
  });
  return endpoint && new Set(paths).size === 1 ? paths[0] : undefined;
}

/**
 * Connects through a host's SSH server, reads the certificate, and sends the request if there is a path. Undefined if
 * there is no connection, as when that server forbids forwarding.
 */
export async function ask(
  runner: Runner,
  to: Listener,
  path: string | undefined,
  timeoutMs: number,
): Promise<Response | undefined> {
  const [dialed] = await Promise.allSettled([runner.dial(to.address, to.port)]);
  if (dialed.status === "rejected") return undefined;
  const stream = dialed.value;
  const signal = AbortSignal.timeout(timeoutMs);
  const socket = to.isTls
    ? connect({ socket: stream, servername: to.host, rejectUnauthorized: false })
    : stream;
  const [outcome] = await Promise.allSettled([exchange(socket, to, path, signal)]);
  for (const each of [socket, stream]) each.on("error", () => undefined).destroy();
  // A proxy that wants a client certificate or a PROXY header closes the connection.
  return outcome.status === "fulfilled" ? outcome.value : signal.aborted ? { status: "none" } : {};
}

function pathOn(container: unknown, port: number | undefined): string | undefined {
  const probe = valueAt(container, "readinessProbe.httpGet");
  const wanted = valueAt(probe, "port");
  const named = itemsAt(container, "ports").find((each) => text(each, "name") === wanted);
  const path = text(probe, "path") || "/";
  const isSame =
    text(probe, "scheme") !== "HTTPS" &&
    text(probe, "host") === "" &&
    itemsAt(probe, "httpHeaders").length === 0;
  return port !== undefined &&
    (valueAt(named, "containerPort") ?? wanted) === port &&
    isSame &&
    /^\/[!-~]*$/u.test(path)
    ? path
    : undefined;
}

async function exchange(
  socket: Duplex,
  { host, isTls }: Listener,
  path: string | undefined,
  signal: AbortSignal,
): Promise<Response> {
  if (isTls) await once(socket, "secureConnect", { signal });
  const certificate = isTls ? certificateFault(socket as TLSSocket, host) : undefined;
  if (certificate !== undefined) return { certificate };
  if (path === undefined) return {};
  const headers = { host, "user-agent": "keelson-doctor", connection: "close" };
  const sent = request({ path, headers, createConnection: () => socket }).on("error", () => undefined);
  const [{ statusCode = 0 }] = (await once(sent.end(), "response", { signal })) as [IncomingMessage];
  return { status: statusCode };
}

function certificateFault(socket: TLSSocket, host: string): string | undefined {
  const certificate = socket.getPeerCertificate();
  const [from, to] = [new Date(certificate.valid_from), new Date(certificate.valid_to)];
  if (to.getTime() < Date.now()) return `expired on ${to.toISOString()}`;
  if (from.getTime() > Date.now() + 300_000) return `is not valid before ${from.toISOString()}`;
  return (
    checkServerIdentity(host, certificate) && "is for another name, as the gateway's default certificate is"
  );
}
