import { Config } from "@pulumi/pulumi";
import { LocalCluster, Workload } from "keelson/stacks";
import { shop } from "./shop.ts";

const workers = new Config().getNumber("workers") ?? 1;
// keelson preloads the sample's image. For your own, use lab.loadImage("web", { build: "web" }).
const lab = new LocalCluster("lab", { kubernetes: "KUBERNETES_VERSION", workers, extraImages: ["podinfo"] });
const app = new Workload("shop", { clusters: [lab], app: shop });

export const kubeconfig = lab.kubeconfig;
export const addresses = app.addresses;
