import { Config } from "@pulumi/pulumi";
import { hetzner } from "keelson/clouds/hetzner";
import { Route } from "keelson/constructs";
import { CloudCluster, Workload } from "keelson/stacks";
import { shop } from "./shop.ts";

const config = new Config();
// By default, the firewall allows SSH only from the machine that runs Pulumi. For a team or a pipeline, list the
// ranges:
// pulumi config set sshFrom 203.0.113.0/24,198.51.100.7/32
const sshFrom = config.get("sshFrom")?.split(",");
const servers = { size: config.get("size") ?? "cx23", ...(sshFrom && { sshFrom }) };
const workers = { count: config.getNumber("workers") ?? 2, maxSurge: 1, loadBalancer: true };

// etcd snapshots are lost with their hosts, unless you configure a bucket:
// pulumi config set backupBucket NAME, and likewise backupRegion, backupKeyId and, with --secret, backupKey
const bucket = config.get("backupBucket");
const endpoint = config.get("backupEndpoint");
const s3 = bucket && {
  bucket,
  region: config.require("backupRegion"),
  accessKeyId: config.require("backupKeyId"),
  secretAccessKey: config.requireSecret("backupKey"),
  ...(endpoint && { endpoint }),
};

const edge = new CloudCluster("edge", {
  kubernetes: "KUBERNETES_VERSION",
  // Encrypts Secrets and writes an audit log. To check the result, run: npx keelson doctor --cis
  hardening: "cis",
  controlPlane: { hosts: hetzner(servers), backup: { every: "6h", keep: 28, ...(s3 && { to: { s3 } }) } },
  pools: { general: { hosts: hetzner({ ...servers, ...workers }) } },
  // For certificates from Let's Encrypt, set certificates: { acme: { email: "ops@example.com" } }.
  platform: { gateway: { ingress: true }, certificates: true },
});

const host = config.get("host") ?? "shop.example.com";
new Workload("shop", {
  clusters: [edge],
  app: (chart) => {
    shop(chart);
    new Route(chart, "front", { host, tls: true, to: { name: "web", namespace: "shop", port: 80 } });
  },
});

// Point the DNS record of the host here. Until then, test with: curl -k --resolve HOST:443:ADDRESS https://HOST/
export const { gatewayAddress } = edge;
