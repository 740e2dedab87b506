// One server that the internet cannot reach, with HTTPS and a DNS record for each app. See docs/guides/ingress.md.
import * as pulumi from "@pulumi/pulumi";
import { BareMetalCluster } from "keelson/stacks";
import { deployApps, deployExternalDns, platformFor, type Zone } from "./services.ts";

const config = new pulumi.Config();
const zone: Zone = {
  domain: config.require("domain"),
  server: config.require("dnsServer"),
  port: 53,
  keyName: config.require("tsigKeyName"),
  key: config.requireSecret("tsigKey"),
};

const home = new BareMetalCluster("home", {
  controlPlane: { hosts: { server: { address: config.require("address") } }, schedulable: true },
  platform: platformFor(zone, { email: config.require("email") }),
});

deployExternalDns(home, zone, {
  repo: "https://kubernetes-sigs.github.io/external-dns",
  chart: "external-dns",
  version: "1.20.0",
});
const podinfo = { repo: "https://stefanprodan.github.io/podinfo", chart: "podinfo", version: "6.9.2" };
// The forward-auth endpoint of a login service, such as Authelia or oauth2-proxy.
deployApps(home, zone, podinfo, config.require("authUrl"));

export const kubeconfig = home.kubeconfig;
export const url = `https://podinfo.${zone.domain}`;
