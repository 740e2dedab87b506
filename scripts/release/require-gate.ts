import { gateFiles } from "../testing/gate.ts";
import { gateInputs } from "../testing/inputs.ts";
import { knownResults } from "../testing/long-passes.ts";
import { pendingFiles } from "../testing/long-plan.ts";
import { passesFile } from "../testing/revision.ts";

/** The files of the gate that have no saved pass for this commit, or that have failed at it in this checkout. */
export async function findGateObstacles(root: string): Promise<readonly string[]> {
  const inputs = await gateInputs(root);
  if (inputs === undefined) return ["Cannot check the gate: the checkout has uncommitted changes"];
  const [files, results] = [gateFiles(root), await knownResults(root)];
  const pending = pendingFiles(files, results, [inputs]);
  return files
    .filter((file) => pending.includes(file) || results[file]?.saved?.inputs !== inputs)
    .map(
      (file) =>
        `${file}: Cannot release without a pass for this commit: run \`npm run test:gate -- --save\`, and commit ${passesFile}`,
    );
}
