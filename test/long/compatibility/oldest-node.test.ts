import assert from "node:assert/strict";
import { join } from "node:path";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { installedNode, oldestNode } from "../../support/package/laptop.ts";

// Sockets and streams differ between Node's major versions, and all other tests run on the newest.
describe(`the network code on Node ${oldestNode}`, function () {
  this.timeout(900_000);

  for (const folder of ["kube", "ssh", "waiting", "toolchain/download", "toolchain/registry"].map(
    (name) => `internal/${name}`,
  )) {
    it(`passes the unit tests of ${folder}`, async () => {
      const node = join(await installedNode(), `node-linux-${process.arch}/bin/node`);

      const result = await runCommand(node, ["node_modules/mocha/bin/mocha.js", `test/${folder}/*.test.ts`], {
        env: { CI: "" },
      });

      assert.match(succeed(result).output, /[1-9]\d* passed, 0 failed/);
    });
  }
});
