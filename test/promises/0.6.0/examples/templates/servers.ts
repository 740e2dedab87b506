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
    // The servers run the apps too, so the cluster needs no workers.
    schedulable: true,
    backup: { every: "6h", keep: 28, ...(s3 && { to: { s3 } }) },
  },
  platform: {
    // An unused address in the servers' subnet. If the server that holds it fails, another one takes it over.
    loadBalancer: { addresses: [config.require("gatewayAddress")] },
    // `ingress` also serves the Ingresses of Helm charts. One server needs no loadBalancer if you add hostPorts: true.
    gateway: { ingress: true },
    // Volumes are folders on the server that runs their pod. They are not replicated.
    storage: true,
  },
});
const app = new Workload("shop", { clusters: [edge], app: shop });

export const kubeconfig = edge.kubeconfig;
export const gatewayAddress = edge.gatewayAddress;
export const addresses = app.addresses;
