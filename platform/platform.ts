import type { Late } from "../constructs/index.ts";
import { certificates } from "./certificates/certificates.ts";
import { gateway } from "./gateway/gateway.ts";
import { imageName, overrideOf } from "./images.ts";
import { loadBalancer } from "./load-balancer/load-balancer.ts";
import { logs } from "./logs/logs.ts";
import { metrics } from "./metrics/metrics.ts";
import { monitoring } from "./monitoring/monitoring.ts";
import type { Part, Site } from "./part.ts";
import { rollouts } from "./rollouts/rollouts.ts";
import type { PartsSpec } from "./spec.ts";
import { storage } from "./storage/storage.ts";

/** What a cluster is to offer applications, beyond what Kubernetes itself does. */
export interface PlatformSpec extends PartsSpec<Late<string>> {
  /** Addresses that services of the type LoadBalancer get. @default - no load balancer */
  readonly addresses?: readonly (string | Late<string>)[] | undefined;
}

/** The parts that make a platform; each comes after those that it needs. */
export function partsOf(
  spec: PlatformSpec,
  around: Omit<Site, "isMonitored" | "isBalanced" | "gateway" | "image">,
): readonly Part[] {
  const { addresses, images } = spec;
  const { implementation = "traefik" } = typeof spec.gateway === "object" ? spec.gateway : {};
  const site: Site = {
    ...around,
    image: (image) => imageName(image, images),
    gateway: implementation,
    isMonitored: Boolean(spec.monitoring),
    isBalanced: addresses !== undefined,
  };
  const part = <Options extends object>(
    given: boolean | Options | undefined,
    recipe: (options: Partial<Options>, site: Site) => Part,
  ): readonly Part[] =>
    given === undefined || given === false ? [] : [recipe(given === true ? {} : given, site)];
  const parts = [
    ...(addresses === undefined ? [] : [loadBalancer({ addresses }, site)]),
    ...part(spec.gateway, gateway),
    ...part(spec.certificates, certificates),
    ...part(spec.storage, storage),
    ...part(spec.metrics, metrics),
    ...part(spec.monitoring, monitoring),
    ...part(spec.logs, logs),
    ...(spec.rollouts === true ? [rollouts(site)] : []),
  ];
  return parts.map((each) => ({
    ...each,
    images: each.images.filter((image) => overrideOf(image, images) === undefined),
  }));
}
