import { openOperation } from "../../bootstrap/index.ts";
import { errorCodes, type Problem } from "../../internal/errors.ts";
import { cacheDirectory } from "../../internal/toolchain/settings.ts";
import { noClusterFix } from "../backup/no-cluster.ts";
import { chooseCluster } from "../stack/clusters.ts";
import { openStack } from "../stack/open-stack.ts";
import { withPool } from "../stack/with-pool.ts";
import { print, printToStderr } from "../stdio.ts";
import { examineClouds } from "./clouds.ts";
import { checkCluster } from "./cluster.ts";
import { checkLocalMachine } from "./local-machine.ts";
import type { DoctorArguments } from "./options.ts";
import { cacheOrigins, clusterOrigin } from "./origins.ts";

/** `keelson doctor`: returns 0 if it finds no problems, and 2 otherwise. */
export async function runDoctor(args: DoctorArguments, signal: AbortSignal): Promise<number> {
  if (args.cis) return (await import("../cis/command.ts")).runCis(args, signal);
  return checkHealth(args, signal);
}

async function checkHealth(args: DoctorArguments, signal: AbortSignal): Promise<number> {
  let count = 0;
  const report = (what: string, problems: readonly Problem[]): void => {
    count += problems.length;
    if (args.json) for (const problem of problems) print(JSON.stringify({ of: what, ...problem }));
    else
      print(
        [`${what}: ${problems.length === 0 ? "healthy" : ""}`.trimEnd(), ...problems.map(describe)].join(
          "\n",
        ),
      );
  };
  // With --json, stdout has only problems, so notes go to stderr.
  const note = (lines: readonly string[]): void => {
    for (const line of lines) (args.json ? printToStderr : print)(`  ${line}`);
  };
  report("this computer", await checkLocalMachine());
  note(await cacheOrigins(cacheDirectory()));
  const { clusters, exported, openPulumi, stackFlags } = await openStack(args, signal);
  const chosen = args.cluster === undefined ? clusters : [chooseCluster(clusters, args.cluster)];
  const stack = async (): Promise<string> =>
    (await openPulumi().read(["stack", "--show-name", "--fully-qualify-stack-names", ...stackFlags])).trim();
  const clouds =
    args.cluster === undefined
      ? await examineClouds({ exported, stack, signal, directory: args.directory })
      : [];
  for (const { cloud, problems, unasked } of clouds) {
    if (unasked !== undefined)
      process.stderr.write(`cloud ${cloud}: skipped the search for orphaned resources: ${unasked}\n`);
    if (unasked === undefined || problems.length > 0) report(`cloud ${cloud}`, problems);
  }
  if (clusters.length === 0) {
    (args.json ? process.stderr : process.stdout).write(
      `No cluster was checked: the stack has no cluster whose hosts keelson manages. ${noClusterFix}\n`,
    );
  }
  await withPool(async (pool) => {
    for (const each of chosen) {
      report(`cluster ${each.cluster.name}`, await checkCluster(openOperation({ pool, signal }), each));
      note(clusterOrigin(each));
    }
  });
  return count === 0 ? 0 : 2;
}

function describe({ code, where, message, fix }: Problem): string {
  return `  ${where}: ${message} [${code}]\n    ${fix ?? errorCodes[code]}`;
}
