import { crashingApp, degradedDependency } from "../../support/incidents/app-incidents.ts";
import {
  cordonedNode,
  deadControlPlane,
  deadWorker,
  fullDisk,
} from "../../support/incidents/host-incidents.ts";
import { blockedDrain, deadWebhook, rejectedProbes } from "../../support/incidents/policy-incidents.ts";
import { goThrough } from "../../support/incidents/story.ts";

describe("a cluster in one incident after another", () => {
  goThrough("all-incidents", [
    deadWorker,
    crashingApp,
    deadControlPlane,
    fullDisk,
    deadWebhook,
    blockedDrain,
    degradedDependency,
    rejectedProbes,
    cordonedNode,
  ]);
});
