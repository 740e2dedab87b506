import * as pulumi from "@pulumi/pulumi";

import { LocalCluster, Workload } from "../../stacks/library.ts";
import { addDemo } from "./app.ts";

const workers = new pulumi.Config().getNumber("workers") ?? 1;
const east = new LocalCluster("east", { workers, extraImages: ["demo"] });
const west = new LocalCluster("west", { extraImages: ["demo"] });

const demo = new Workload("demo", { clusters: [east, west], app: addDemo });

export const addresses = demo.addresses;
