import { Config } from "@pulumi/pulumi";
import { BareMetalCluster, Workload } from "keelson/stacks";
import { shop } from "./shop.ts";

const config = new Config();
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

// Only an encrypted SSH key needs this.
const passphrase = config.getSecret("sshKeyPassphrase");
// Only a user whose sudo asks for a password needs this: pulumi config set --secret sudoPassword
const sudoPassword = config.getSecret("sudoPassword");

const edge = new BareMetalCluster("edge", {
  kubernetes: "KUBERNETES_VERSION",
  ssh: {
    user: config.get("sshUser") ?? "root",
    privateKey: config.requireSecret("sshKey"),
    ...(passphrase && { passphrase }),
    ...(sudoPassword && { sudoPassword }),
  },
  // Encrypts Secrets and writes an audit log. To check the result, run: npx keelson doctor --cis
  hardening: "cis",
  controlPlane: {
    hosts: {
      cp1: { address: "10.0.0.11" },
      cp2: { address: "10.0.0.12" },
      cp3: { address: "10.0.0.13" },
    },
    // Each node load-balances across the API servers itself. For a single virtual IP, use { vip: "10.0.0.100" }.
    endpoint: "nodeLocal",
    backup: { every: "6h", keep: 28, ...(s3 && { to: { s3 } }) },
  },
  pools: {
    general: {
      hosts: {
        w1: { address: "10.0.0.21" },
        w2: { address: "10.0.0.22" },
      },
    },
  },
});
const app = new Workload("shop", { clusters: [edge], app: shop });

export const kubeconfig = edge.kubeconfig;
export const addresses = app.addresses;
