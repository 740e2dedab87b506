import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import type { NewUser } from "../harness/new-user.ts";

/** The project has the package of the commit that the user installed from. */
export async function assertCommit(user: NewUser): Promise<void> {
  assert.equal(
    await user.type(`node -p 'require("keelson/package.json").gitHead'`),
    await user.type("git -C ~/origin rev-parse main"),
  );
}

/** The project has no needless package, and loads keelson by `require` and by `import`. */
export async function assertRenders(user: NewUser, project: string): Promise<void> {
  assert.equal(await user.type("ls node_modules"), "cdk8s\nconstructs\nkeelson\n");
  await user.write(
    `${project}/main.cjs`,
    await readFile(new URL("../../../examples/cdk8s-app/main.cjs", import.meta.url)),
  );
  assert.match(await user.type("node main.cjs; cat dist/shop.k8s.yaml"), /kind: Deployment/);
  await user.type(`node --input-type=module -e 'import { defineCluster } from "keelson/clusters"'`);
}
