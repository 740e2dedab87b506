import assert from "node:assert/strict";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { Hypervisor, loopbackGuests } from "../../support/clouds/hypervisor.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipBecause } from "../../support/harness/skip.ts";
import { SimulatedNodes } from "../../support/simulated-nodes/nodes.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

describeLong("a program's own machines, with the real Pulumi engine and simulated nodes", () => {
  let hypervisor: Hypervisor;
  let nodes: SimulatedNodes;
  let stack: CloudStack;
  let config: Record<string, string | number | boolean>;

  before(async function () {
    if (process.getuid?.() !== 0) skipBecause(this, "needs root, for port 22 of the loopback");
    hypervisor = new Hypervisor(loopbackGuests());
    nodes = new SimulatedNodes(
      (host) => hypervisor.vms.findLast(({ label }) => label.endsWith(host))!.address,
    );
    nodes.onEvent = (event, host) =>
      void hypervisor.events.push(`${event} ${host.replace(/-[\da-f]{5}$/, "")}`);
    config = await hypervisor.start();
    stack = await CloudStack.open("test/e2e/programs/own-provider", await nodes.start());
  });

  beforeEach(() => {
    hypervisor.events.length = 0;
  });

  after(async () => {
    nodes.stop();
    await hypervisor.stop();
    await stack.forget();
  });

  it("replaces a pool node by node, and a host with a fixed address after its node has left", async () => {
    succeed(await up({ count: 2 }));
    hypervisor.events.length = 0;
    hypervisor.quota = 5;

    succeed(await up({ size: "large", fixedSize: "large" }));

    assert.deepEqual(eventsOf("fixed"), ["leave fixed", "delete fixed", "create fixed", "join fixed"]);
    assert.deepEqual(
      eventsOf("general"),
      [1, 2].flatMap((n) => [
        `create lab-general-${n}`,
        `join general-${n}`,
        `leave general-${n}`,
        `delete lab-general-${n}`,
      ]),
    );
  });

  it("keeps a running host when createdBy is removed and added", async () => {
    succeed(await up({ namesResource: false }));
    succeed(await up({ namesResource: true }));

    assert.deepEqual(hypervisor.events, []);
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
    succeed(await stack.pulumi("destroy", "--yes"));
  });

  it("refuses to replace the only control plane host, but destroys it", async () => {
    succeed(await up({ isFixedControlPlane: true }));

    const { output } = await up(
      { fixedSize: "small" },
      skipPreview({ because: "the update must refuse by itself" }),
    );

    assert.match(output, /Cannot replace the only control plane machine/);
    assert.deepEqual(hypervisor.events, ["create fixed"]);
    succeed(await stack.pulumi("destroy", "--yes"));
    assert.deepEqual(hypervisor.vms, []);
  });

  function up(changes: typeof config, ...more: readonly string[]): ReturnType<CloudStack["pulumi"]> {
    config = { ...config, ...changes };
    const flags = Object.entries(config).map(([key, value]) => `--config=${key}=${String(value)}`);
    return stack.pulumi("up", "--yes", ...flags, ...more);
  }

  function eventsOf(name: string): readonly string[] {
    return hypervisor.events.filter((event) => event.includes(name));
  }
});
