import * as pulumi from "@pulumi/pulumi";

import { LocalCluster, Workload } from "keelson/stacks";
import { addDemo } from "./app.ts";

const config = new pulumi.Config();
const controlPlanes = config.getNumber("controlPlanes") ?? 1;
const workers = config.getNumber("workers") ?? 1;
const east = new LocalCluster("east", { controlPlanes, workers, extraImages: ["demo"] });
// One with several control planes is measured alone.
const others = controlPlanes > 1 ? [] : [new LocalCluster("west", { extraImages: ["demo"] })];

const demo = new Workload("demo", { clusters: [east, ...others], app: addDemo });

export const addresses = demo.addresses;
