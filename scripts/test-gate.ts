import { parseArgs } from "node:util";

import { KeelsonError } from "../internal/errors.ts";
import { gateFiles } from "./testing/gate.ts";
import { gateInputs } from "./testing/inputs.ts";
import { selectFiles } from "./testing/long-plan.ts";
import { runCommand, runSuite, sharedOptions, sharedUsage } from "./testing/long-run.ts";
import { prepareComputer } from "./testing/prepare-computer.ts";
import { currentCommit } from "./testing/revision.ts";

const usage = `Usage: npm run test:gate -- [options] [file or name…]

Runs the main journeys that have not passed at this commit, on real clusters. Needs Linux and root.
Files that you name run even if they have passed. The exit code is 0 only if the whole gate has passed.

${sharedUsage}`;

await runCommand(usage, async (run) => {
  const { values, positionals } = parseArgs({ allowPositionals: true, options: sharedOptions });
  if (values.help) {
    process.stdout.write(usage);
    return true;
  }
  const [files, inputs] = [gateFiles(), await gateInputs()];
  if (inputs === undefined) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      "Cannot run the gate: the checkout has uncommitted changes",
      {
        fix: "Commit them, or try a single file with `npm run test:long -- NAME`",
      },
    );
  }
  const suite = {
    files,
    named: positionals.length > 0 ? selectFiles(files, positionals) : undefined,
    accepted: [inputs],
    when: `for ${await currentCommit()}`,
    setUp: () => prepareComputer(run.children),
  };
  return await runSuite(suite, values, run);
});
