import { tryParseJson } from "../../validation/try-parse-json.ts";
import { DownloadError } from "../download/download-error.ts";
import type { Authorizer, DownloadOptions } from "../download/downloader.ts";
import type { Endpoint } from "./endpoints.ts";
import type { Toolchain } from "../settings.ts";

/**
 * The options for requests to one repository of an endpoint. Its credentials are sent as Basic authentication, as hosts
 * send them. If it asks for a token instead, they go to the token service that it names, whenever a token has expired.
 */
export function repositoryAccess(
  endpoint: Endpoint,
  repository: string,
  toolchain: Toolchain,
): DownloadOptions {
  const { auth, ca } = endpoint;
  const { downloader, signal, progress } = toolchain;
  const encoded = auth && Buffer.from(`${auth.username}:${auth.password}`).toString("base64");
  const basic = encoded && `Basic ${encoded}`;
  const options = { ca, signal, progress, secrets: auth && encoded ? [encoded, auth.password] : [] };
  let header = basic;
  const authorizer: Authorizer = {
    header: () => header,
    renew: async (challenge) => {
      const url = tokenUrl(challenge, repository);
      if (url === undefined) return false;
      const service = `${url.origin}${url.pathname}`;
      if (basic && url.protocol !== "https:" && endpoint.base.startsWith("https:"))
        throw noToken(service, "keelson does not send registry credentials to a token service without TLS");
      const headers = basic ? { authorization: basic } : {};
      const { bytes } = await downloader.bytes(url.href, { ...options, headers }).catch((error: unknown) => {
        // The registry itself answered, so this failure never counts as an unreachable registry.
        throw error instanceof DownloadError ? noToken(service, error.state, error.fix) : error;
      });
      const token = tokenIn(bytes);
      if (token === undefined) throw noToken(service, "the response contains no token");
      header = `Bearer ${token}`;
      return true;
    },
  };
  return { ...options, authorizer };
}

function tokenUrl(challenge: string, repository: string): URL | undefined {
  if (!/(^|,)\s*Bearer\s/i.test(challenge)) return undefined;
  const parameters = challenge.slice(challenge.search(/Bearer\s/i));
  const field = (name: string): string | undefined => {
    const [, quoted, bare] = new RegExp(`[\\s,]${name}=(?:"([^"]*)"|([^\\s,]+))`, "i").exec(parameters) ?? [];
    return quoted ?? bare;
  };
  const url = URL.parse(field("realm") ?? "");
  if (url === null || !/^https?:$/.test(url.protocol)) return undefined;
  const service = field("service");
  if (service !== undefined) url.searchParams.set("service", service);
  // Below a mirror's own path the repository has another name, which only the challenge knows.
  url.searchParams.set("scope", field("scope") ?? `repository:${repository}:pull`);
  return url;
}

function tokenIn(bytes: Buffer): string | undefined {
  const body = (tryParseJson(bytes.toString()) ?? {}) as { token?: string; access_token?: string };
  return body.token || body.access_token || undefined;
}

function noToken(service: string, state: string, fix?: string): DownloadError {
  return new DownloadError("log in to the registry", `no token from "${service}": ${state}`, { fix });
}
