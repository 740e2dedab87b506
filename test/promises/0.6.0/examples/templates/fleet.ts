import { Config } from "@pulumi/pulumi";
import { matching, rest, waves, where } from "keelson/clusters";
import { ExistingCluster, Workload } from "keelson/stacks";
import { shop } from "./shop.ts";

// The clusters and their labels. Set each kubeconfig with: pulumi config set --secret --path kubeconfigs.NAME <FILE
const fleet = {
  staging: { stage: "staging" },
  production: { stage: "production" },
};

const config = new Config();
const kubeconfigs = config.requireSecretObject<Record<string, string>>("kubeconfigs");
const clusters = Object.entries(fleet).map(([name, labels]) => {
  const kubeconfig = kubeconfigs.apply((all) => {
    if (all[name] === undefined) throw new Error(`The stack's configuration has no kubeconfigs.${name}`);
    return all[name];
  });
  return new ExistingCluster(name, { kubeconfig, labels, profile: { kubernetes: "1.35" } });
});

const stages = waves([matching(where({ stage: "staging" })), rest({ approval: true })], {
  soakSeconds: config.getNumber("soakSeconds") ?? 30,
});
// Each cluster keeps its release until `keelson fleet up` reaches its wave.
new Workload("shop", { clusters, set: { holdReleases: true, waves: stages }, app: shop });
