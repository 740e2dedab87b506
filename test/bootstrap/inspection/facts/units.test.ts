import assert from "node:assert/strict";
import { HostTree } from "../../../support/bootstrap/host-tree.ts";

describe("a unit on a busy host", () => {
  let tree: HostTree;

  /** The host has booted at 1900, and the unit's process has started at 1950. */
  const isStale = (changedAt: number): boolean | undefined => {
    tree.run(`touch -d @${String(changedAt)} /etc/one.conf; echo '100.00 1' >/proc/uptime`);
    return tree.gatherFacts({ units: { "one.service": ["/etc/one.conf"] } }).units["one.service"]?.stale;
  };

  beforeEach(() => {
    tree = new HostTree().write(["/etc/one.conf", "/proc/7/stat"]);
    tree.run(`echo '7 (one) S ${"0 ".repeat(18)}5000 9 9' >/proc/7/stat`);
    tree.stub("systemctl", String.raw`printf 'Id=one.service\nActiveState=active\nMainPID=7\n'`);
    // The shell gets its next turn three seconds after date has read the clock.
    tree.stub("date", "echo 2000.0; echo '103.00 1' >/proc/uptime");
  });
  afterEach(() => {
    tree.close();
  });

  it("is not stale if it was started right after its file was written", () => {
    assert.equal(isStale(1949.9), false);
  });

  it("is stale if its file was written later", () => {
    assert.equal(isStale(1950.1), true);
  });
});
