import * as pulumi from "@pulumi/pulumi";
import { poolCount } from "../../../../stacks/clouds/pool-count.ts";

const parent = new pulumi.ComponentResource("test:index:Cluster", "edge");
const range = { min: 1, max: new pulumi.Config().getNumber("max") ?? 5 };

export const count = poolCount({ cluster: "edge", name: "general", parent }, range, {
  size: "cx23",
  labels: {},
});
