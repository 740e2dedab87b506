import * as pulumi from "@pulumi/pulumi";
import { hetzner } from "../../../../stacks/clouds/hetzner/index.ts";
import { CloudCluster } from "../../../../stacks/index.ts";

const config = new pulumi.Config();
const count = config.getNumber("count") ?? 1;

/** As on Azure and OpenStack. */
const deleteFirst: pulumi.ResourceTransformation = ({ type, props, opts }) =>
  type === "hcloud:index/server:Server" ? { props, opts: { ...opts, deleteBeforeReplace: true } } : undefined;

new CloudCluster(
  "edge",
  { controlPlane: { hosts: hetzner({ size: "cx23", count, sshFrom: ["127.0.0.0/8"] }) } },
  { transformations: config.getBoolean("deleteFirst") === true ? [deleteFirst] : [] },
);
