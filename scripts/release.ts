// Checks, packs and tags a release in this clone. With --check, it only checks. See docs/development/releasing.md.
import { join } from "node:path";
import { defaultKubernetes } from "../clusters/kubernetes-versions.ts";
import { findSupportObstacles } from "./kubernetes/support-left.ts";
import { findPatchObstacles } from "./pins/newer-patches.ts";
import { findObstacles, prepareRelease } from "./release/prepare-release.ts";
import { findGateObstacles } from "./release/require-gate.ts";
import { earlyReleases } from "./release/tags.ts";

const [option, ...rest] = process.argv.slice(2);
if ((option !== undefined && option !== "--check") || rest.length > 0) {
  process.stderr.write(`Usage: npm run release             check, pack and tag this version; nothing is pushed
       npm run release -- --check  only check
`);
  process.exit(option === "--help" ? 0 : 2);
}
const root = process.cwd();
const output = ".keelson/release";

const obstacles = [
  ...findObstacles(root),
  ...(await findGateObstacles(root)),
  ...findSupportObstacles(defaultKubernetes, new Date()),
  ...(await findPatchObstacles()),
];
for (const obstacle of obstacles) process.stderr.write(`${obstacle}\n`);
if (obstacles.length > 0) {
  process.exitCode = 1;
} else if (option === "--check") {
  process.stdout.write("This commit can be released.\n");
} else {
  const tag = prepareRelease(root, join(root, output), earlyReleases);
  process.stdout.write(`Tagged ${tag}. Its tarball and notes are in ${output}/. Nothing was pushed.\n`);
}
