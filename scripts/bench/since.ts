import { rm } from "node:fs/promises";
import { parseArgs } from "node:util";
import { sourcesOf } from "../../test/support/package/commit-sources.ts";
import { describeCost, pulumiCost } from "./support/command-cost.ts";
import { describe, inTurns, type Samples } from "./support/in-turns.ts";
import { node, print } from "./support/rivals.ts";

/**
 * `npm run bench -- since COMMIT [--rounds 3] [--ha]`: one program with the sources of an earlier commit and with those of HEAD, in
 * turns. Each commit installs the versions that it pins, so the first round may have to download or build them.
 */
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: "string", default: "3" }, ha: { type: "boolean", default: false } },
});
const [earlier = "HEAD~1"] = positionals;
// Earlier commits have this program in another folder.
const shared = ["scripts/bench/program"];
const config = values.ha ? ["--config=controlPlanes=3", "--config=workers=2"] : [];
const [then, today] = [await sourcesOf(earlier, shared), await sourcesOf("HEAD", shared)];
try {
  // Whoever installs keelson gets the provider built.
  for (const sources of [then, today]) node(["stacks/provider/build.ts"], sources);
  const rows = await inTurns(
    Number(values.rounds),
    () => measure(then),
    () => measure(today),
  );
  print(
    [`pulumi with ${values.ha ? "3+2" : "two clusters"} and an app, seconds`, earlier, "HEAD", "ratio"],
    rows,
  );
  const floor = Object.entries(await measure(today, "scripts/bench/floor-program"));
  print(
    ["pulumi with an empty program", "seconds"],
    floor.map(([what, seconds]) => [what, describe(seconds)]),
  );
} finally {
  for (const sources of [then, today]) await rm(sources, { recursive: true });
}

async function measure(sources: string, program = "scripts/bench/program"): Promise<Samples> {
  const run = async (...words: readonly string[]): Promise<number> => {
    const cost = await pulumiCost(sources, [...words, "--stack=since", "-C", program]);
    process.stderr.write(`${words[0] ?? ""}: ${describeCost(cost)}\n`);
    return cost.seconds;
  };
  const up = (): Promise<number> => run("up", "--yes", "--skip-preview", ...config);
  const preview = (): Promise<number> => run("preview");
  await run("stack", "init");
  try {
    return {
      "up from nothing": [await up()],
      "up without a change": [await up(), await up(), await up()],
      "preview without a change": [await preview(), await preview(), await preview()],
    };
  } finally {
    await run("destroy", "--yes", "--skip-preview", "--remove");
  }
}
