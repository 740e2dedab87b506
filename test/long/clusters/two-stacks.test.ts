import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { succeed } from "../../support/harness/command.ts";
import { FleetStack } from "../../support/fleet/fleet-stack.ts";
import { describeLong } from "../../support/harness/long.ts";

// Both have one cluster of the same name with an app of the same name, as dev and prod do.
describeLong("Two stacks of one project and one computer", () => {
  const stacks: FleetStack[] = [];

  before(async () => {
    for (const name of ["two-dev", "two-prod"]) stacks.push(await FleetStack.open(name, "eu1"));
  });

  after(async () => {
    for (const stack of stacks) await stack.close();
  });

  it("share a release store, and destroying one does not affect the other", async () => {
    const [dev, prod] = stacks as [FleetStack, FleetStack];
    const shared = { store: pathToFileURL(dev.store).href };
    succeed(await dev.up(shared));
    succeed(await prod.up(shared));

    succeed(await dev.pulumi(["destroy", "--yes"], shared));

    assert.equal(await dev.image("eu1"), undefined);
    assert.equal(await prod.image("eu1"), "ghcr.io/acme/web:1");
    succeed(await prod.pulumi(["preview", "--expect-no-changes"], shared));
  });
});
