import { describeLong } from "../../support/harness/long.ts";
import { describeResilience } from "../../support/apps/resilience-cases.ts";
import { ServicesLab } from "../../support/apps/services-lab.ts";
import { describeSlo } from "../../support/platform/slo-cases.ts";
import { describeTraces } from "../../support/platform/traces-cases.ts";

/** The tests of each scenario in test/e2e/programs/services/. TEST_SCENARIOS=a,b selects some of them. */
const suites: Readonly<Record<string, (lab: ServicesLab) => void>> = {
  traces: describeTraces,
  resilience: describeResilience,
  slo: describeSlo,
};

describeLong("Services behind one gateway", function () {
  // The scenarios are independent, so one failure must not skip the others.
  this.bail(false);
  const names = process.env["TEST_SCENARIOS"]?.split(",") ?? Object.keys(suites);
  const lab = new ServicesLab(names);
  for (const name of names) suites[name]?.(lab);
});
