import { parseArgs } from "node:util";

import { endToEndFiles } from "./testing/e2e.ts";
import { isInGate } from "./testing/gate.ts";
import { gateInputs } from "./testing/inputs.ts";
import {
  classifyFailures,
  formatUnclassified,
  knownFailures,
  saveFailures,
} from "./testing/long-failures.ts";
import { selectFiles, shardOf, UsageError } from "./testing/long-plan.ts";
import { runCommand, runSuite, sharedOptions, sharedUsage } from "./testing/long-run.ts";
import { prepareTools } from "./testing/prepare-computer.ts";
import { currentRevision, revisionsSince } from "./testing/revision.ts";

const usage = `Usage: npm run test:long -- [options] [file or name…]
       npm run test:long -- --cause product|test|load --note TEXT [--save] ID…

Runs the files of test/e2e and test/long that have not passed at this commit, the one with the oldest pass first.
It leaves out those of npm run test:gate. Files that you name always run.
With --cause, it runs nothing, and sets the cause of recorded failures, also of the gate's.

  --shard 2/4      only the second of four parts
  --except a,b     leave out these files
  --since COMMIT   also accept passes from this commit on
${sharedUsage}`;

await runCommand(usage, async (run) => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      ...sharedOptions,
      shard: { type: "string", default: "1/1" },
      except: { type: "string" },
      since: { type: "string" },
      cause: { type: "string" },
      note: { type: "string" },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return true;
  }
  if (values.cause !== undefined || values.note !== undefined) {
    await classifyFailures(positionals, values);
    if (values.save) await saveFailures();
    process.stdout.write(formatUnclassified(await knownFailures()) || "Every failure has a cause\n");
    return true;
  }
  const hasNames = positionals.length > 0;
  const selected = selectFiles(await endToEndFiles(), positionals, values.except?.split(","));
  const files = shardOf(hasNames ? selected : selected.filter((file) => !isInGate(file)), values.shard);
  if (files.length === 0) throw new UsageError("--shard and --except leave none of the files");
  const revision = await currentRevision();
  const inputs = await gateInputs();
  const suite = {
    files,
    named: hasNames ? files : undefined,
    accepted: [revision, ...(inputs === undefined ? [] : [inputs]), ...(await commitsSince(values.since))],
    when: values.since === undefined ? `at ${revision}` : `since ${values.since}`,
    setUp: () => prepareTools(run.children),
  };
  await runSuite(suite, values, run);
  // Files that had no turn are no failure.
  return true;
});

async function commitsSince(first: string | undefined): Promise<readonly string[]> {
  if (first === undefined) return [];
  return await revisionsSince(first).catch(() => {
    throw new UsageError(`--since takes a commit of this clone, not "${first}"`);
  });
}
