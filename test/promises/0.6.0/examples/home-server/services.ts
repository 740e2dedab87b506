import type * as pulumi from "@pulumi/pulumi";
import { HelmChart, type HelmChartProps, jsonPatch, RawObject, Route, Secret } from "keelson/constructs";
import { type Cluster, lateSecret, type PlatformArgs, Workload } from "keelson/stacks";

/** A DNS zone that accepts updates (RFC 2136) and zone transfers with a TSIG key of the algorithm HMAC-SHA256. */
export interface Zone {
  readonly domain: string;
  readonly server: string;
  readonly port: number;
  readonly keyName: string;
  readonly key: pulumi.Input<string>;
}

type ChartSource = Pick<HelmChartProps, "repo" | "chart" | "version">;

/** A gateway on the server's own ports, with one certificate for all names in the zone. */
export function platformFor(
  zone: Zone,
  account: { readonly email: string; readonly server?: string; readonly caCertificate?: string },
): PlatformArgs {
  const nameserver = `${zone.server}:${zone.port}`;
  const rfc2136 = {
    nameserver,
    tsigKeyName: zone.keyName,
    tsigAlgorithm: "HMACSHA256",
    tsigSecretSecretRef: { name: "tsig", key: "secret" },
  };
  const accessLog = jsonPatch({
    op: "add",
    path: "/spec/template/spec/containers/0/args/-",
    value: "--accesslog",
  });
  return {
    gateway: {
      hostPorts: true,
      ingress: true,
      tls: { hosts: [`*.${zone.domain}`] },
      patch: { "DaemonSet/traefik": accessLog },
    },
    certificates: {
      acme: {
        ...account,
        solvers: [{ dns01: { rfc2136 } }],
        secrets: { tsig: { secret: zone.key } },
        resolvers: [nameserver],
      },
    },
  };
}

/** external-dns keeps a record for each host name of an Ingress or a route. */
export function deployExternalDns(cluster: Cluster, zone: Zone, source: ChartSource): Workload {
  return new Workload("external-dns", {
    clusters: [cluster],
    app: (chart) => {
      const tsig = new Secret(chart, "tsig", { data: { secret: lateSecret(zone.key) } });
      const secretKeyRef = { name: tsig.objectName, key: "secret" };
      new HelmChart(chart, "external-dns", {
        ...source,
        values: {
          image: { tag: "v0.21.0" },
          sources: ["ingress", "gateway-httproute"],
          triggerLoopOnEvent: true,
          domainFilters: [zone.domain],
          // It deletes the records of removed apps, but only those that it has marked with this owner.
          policy: "sync",
          txtOwnerId: cluster.name,
          provider: { name: "rfc2136" },
          extraArgs: [
            `--rfc2136-host=${zone.server}`,
            `--rfc2136-port=${zone.port}`,
            `--rfc2136-zone=${zone.domain}`,
            `--rfc2136-tsig-keyname=${zone.keyName}`,
            "--rfc2136-tsig-secret-alg=hmac-sha256",
            "--rfc2136-tsig-axfr",
          ],
          env: [{ name: "EXTERNAL_DNS_RFC2136_TSIG_SECRET", valueFrom: { secretKeyRef } }],
          // A new key restarts the pod.
          podAnnotations: { "checksum/tsig": tsig.revision },
          resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "128Mi" } },
        },
      });
    },
  });
}

/** Two releases of podinfo's chart: `podinfo` for everybody, and `admin` only for requests that `authUrl` accepts. */
export function deployApps(
  cluster: Cluster,
  { domain }: Zone,
  source: ChartSource,
  authUrl: string,
): Workload {
  const ingress = (name: string): object => ({
    enabled: true,
    hosts: [{ host: `${name}.${domain}`, paths: [{ path: "/", pathType: "Prefix" }] }],
  });
  return new Workload("apps", {
    clusters: [cluster],
    // The chart's pods have no security context.
    namespace: { name: "apps", podSecurity: "baseline" },
    app: (chart) => {
      new HelmChart(chart, "podinfo", { ...source, values: { ingress: ingress("podinfo") } });
      // A Route uses the same certificate.
      new Route(chart, "www", { host: `www.${domain}`, tls: true, to: { service: "podinfo", port: 9898 } });

      const allow = [{ code: "unchecked-kind", reason: "its CRD comes with the gateway" }] as const;
      new RawObject(
        chart,
        "login",
        {
          apiVersion: "traefik.io/v1alpha1",
          kind: "Middleware",
          spec: {
            forwardAuth: { address: authUrl, trustForwardHeader: false, maxResponseBodySize: 1_000_000 },
          },
        },
        { allow },
      );
      const annotations = { "traefik.ingress.kubernetes.io/router.middlewares": "apps-login@kubernetescrd" };
      new HelmChart(chart, "admin", {
        ...source,
        values: { ui: { message: "for admins" }, ingress: { ...ingress("admin"), annotations } },
      });
    },
  });
}
