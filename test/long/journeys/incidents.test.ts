// The gate's part of test/long/clusters/all-incidents.test.ts.
import { crashingApp } from "../../support/incidents/app-incidents.ts";
import { deadWorker } from "../../support/incidents/host-incidents.ts";
import { goThrough } from "../../support/incidents/story.ts";

describe("a cluster in the most common incidents", () => {
  goThrough("incidents", [deadWorker, crashingApp]);
});
