import * as pulumi from "@pulumi/pulumi";
import { HelmChart } from "../../../../constructs/index.ts";
import {
  deployApps,
  deployExternalDns,
  platformFor,
  type Zone,
} from "../../../../examples/home-server/services.ts";
import { LocalCluster, Workload } from "../../../../stacks/index.ts";

/** What replaces the internet. The servers listen on the machine's network, so the first run has none. */
export interface Settings {
  readonly images: Readonly<Record<string, string>>;
  readonly charts: { readonly externalDns: string; readonly podinfo: string };
  readonly servers?: {
    readonly zone: Omit<Zone, "key">;
    readonly acme: Parameters<typeof platformFor>[1];
    readonly authUrl: string;
  };
  readonly withoutApps?: boolean;
  /** Adds Ingresses that order their own certificates. */
  readonly annotated?: boolean;
}

const { images, charts, servers, withoutApps, annotated } = JSON.parse(
  process.env["TEST_SETTINGS"] ?? "",
) as Settings;
const zone = servers && { ...servers.zone, key: pulumi.secret(process.env["TEST_TSIG_KEY"] ?? "") };

const home = new LocalCluster("home", {
  workers: 0,
  controlPlane: { schedulable: true },
  extraImages: ["traefik", "cert-manager"],
  ...(zone && { platform: platformFor(zone, servers.acme) }),
});
for (const [name, archive] of Object.entries(images)) home.loadImage(name, { archive });

if (zone) {
  deployExternalDns(home, zone, { chart: charts.externalDns });
  if (withoutApps !== true) deployApps(home, zone, { chart: charts.podinfo }, servers.authUrl);
}

if (zone && annotated === true) {
  const byRelease = {
    "tls-acme": { "kubernetes.io/tls-acme": "true" },
    "cluster-issuer": { "cert-manager.io/cluster-issuer": home.profile.certificates?.issuer },
  };
  new Workload("annotated", {
    clusters: [home],
    namespace: { name: "annotated", podSecurity: "baseline" },
    app: (chart) => {
      for (const [name, annotations] of Object.entries(byRelease)) {
        // The wildcard certificate does not cover this name.
        const host = `${name}.own.${zone.domain}`;
        const hosts = [{ host, paths: [{ path: "/", pathType: "Prefix" }] }];
        const ingress = { enabled: true, annotations, hosts, tls: [{ secretName: name, hosts: [host] }] };
        new HelmChart(chart, name, { chart: charts.podinfo, values: { ingress } });
      }
    },
  });
}

export const kubeconfig = home.kubeconfig;
export const address = home.nodeAddresses["cp1"];
