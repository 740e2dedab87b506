// Traefik's flags that keep clients from bypassing the authentication that charts bring.
import { compareVersions } from "../../clusters/kubernetes-versions.ts";
import type { Late } from "../../constructs/index.ts";
import { publicEntryPoints } from "../../internal/names/gateway-ports.ts";
import type { PlatformContext } from "../add-on.ts";

const flags = [
  // By default, `X_Auth_User` passes a forwardAuth, and PHP and WSGI apps read it as `X-Auth-User`.
  ...publicEntryPoints(true).map((name) => `--entrypoints.${name}.http.aliasheadersstrategy=delete`),
  // By default, a host no longer asks for client certificates if two of its routes name different TLS options.
  "--core.stricttlsoptions=true",
];

/** The first release that knows all of these flags. Traefik exits on an unknown one. */
const firstRelease = "3.7.12";

/** Traefik would ignore all arguments after an empty one, so a flag that it already has stands for none. */
const noFlag = "--ping=true";

/**
 * Variables that each hold one flag. A built image has an older Traefik under the official name, and a cluster's origin
 * is known only after its add-ons are rendered.
 */
export function safeguardVariables({
  hasIngress,
  image,
  byOrigin = ({ upstream }) => upstream,
}: PlatformContext): Readonly<Record<string, string | Late<string>>> {
  // Gateways of earlier releases have no `ingress`, and their apps may rely on headers with underscores.
  if (!hasIngress) return {};
  const [, release] = /:v?(\d+\.\d+\.\d+)[^/]*$/.exec(image("traefik")) ?? [];
  if (release === undefined || compareVersions(release, firstRelease) < 0) return {};
  return Object.fromEntries(
    flags.map((flag, index) => [`SAFEGUARD_${index}`, byOrigin({ upstream: flag, build: noFlag })]),
  );
}
