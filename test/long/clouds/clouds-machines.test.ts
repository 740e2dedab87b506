import assert from "node:assert/strict";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { diagnostics } from "../../../stacks/clouds/hetzner/doctor.ts";
import { succeed } from "../../support/harness/command.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { HetznerApi } from "../../support/clouds/hetzner-api.ts";
import { LoopbackMachines } from "../../support/clouds/loopback-machines.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipBecause } from "../../support/harness/skip.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const names = ["general-1", "general-2", "general-3"];

describeLong("a pool of Hetzner Cloud machines, with the real Pulumi engine", () => {
  let api: HetznerApi;
  let stack: CloudStack;

  before(async function () {
    if (process.getuid?.() !== 0) skipBecause(this, "needs root, for port 22 of the loopback");
    api = await HetznerApi.start(new LoopbackMachines());
    stack = await CloudStack.open("test/e2e/programs/cloud-machines", api.env);
    await stack.set({ size: "cx23", count: 3, port: 2220 });
  });

  after(async () => {
    await stack.forget();
    await api.stop();
  });

  it("is ready once each machine has booted and presents its assigned host key, and then has no changes", async () => {
    await stack.up();

    assert.deepEqual(Object.keys(await stack.output<object>("addresses")), names);
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("is listed by the hcloud command of keelson doctor", async () => {
    const list = async (args: readonly string[]) =>
      JSON.parse(await api.hcloud(...args)) as { name: string; labels: Record<string, string> }[];
    const [any] = await list(["server", "list", "--output", "json"]);
    const scope = { types: [], regions: [], projects: [], subscriptions: [] };
    const [servers] = diagnostics.listings({ ...scope, tag: any!.labels["keelson.dev/stack"]! });

    const found = await list(servers!.args);

    assert.deepEqual(found.map(({ name }) => name.slice(5, -8)).toSorted(), names);
  });

  it("refuses another SSH port before the firewall changes", async () => {
    const { output } = await stack.pulumi(
      "up",
      "--yes",
      skipPreview({ because: "the update must refuse by itself" }),
      "--config",
      "port=22",
    );

    await stack.set({ port: 2220 });
    assert.match(output, /Set ssh\.port back to 2220/);
    assert.match(await api.hcloud("firewall", "list", "--output", "json"), /"port": ?"2220"/);
  });

  it("keeps its machines when their image is withdrawn, and refuses another one in the preview", async () => {
    api.withdrawn = "debian-12";

    succeed(await stack.pulumi("preview", "--expect-no-changes"));
    const { exitCode, output } = await stack.pulumi("preview", "--config", "count=4");

    api.withdrawn = undefined;
    await stack.set({ count: 3 });
    assert.notEqual(exitCode, 0);
    assert.match(output, /Cannot use the image "debian-12" for a new machine.*hcloud image list/s);
  });

  it("gets through an exhausted rate limit", async () => {
    api.requestsLeft = -Infinity;
    const previewed = stack.pulumi("preview", "--expect-no-changes");

    await waitFor({
      what: "a request that the rate limit refuses",
      deadlineMs: 300_000,
      probe: () => Promise.resolve(api.throttled > 0 || undefined),
    }).finally(() => (api.requestsLeft = 3600));

    succeed(await previewed);
  });

  it("keeps its machines when their size is sold out, and refuses another one in the preview", async () => {
    api.soldOut = "fsn1";

    succeed(await stack.pulumi("preview", "--expect-no-changes"));
    const { exitCode, output } = await stack.pulumi("preview", "--config", "count=4");

    api.soldOut = undefined;
    await stack.set({ count: 3 });
    assert.notEqual(exitCode, 0);
    assert.match(output, /size "cx23" .* not available in "fsn1".*"nbg1"/s);
  });

  it("replaces a machine that the cloud has lost", async () => {
    const { id } = api.server("edge-general-1");
    await api.lose("edge-general-1");

    await stack.up("--refresh");

    assert.notEqual(api.server("edge-general-1").id, id);
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("replaces its machines when the size changes, and shrinks with the count", async () => {
    const { id } = api.server("edge-general-2");
    await stack.set({ size: "cx33", count: 2 });

    await stack.up();

    assert.notEqual(api.server("edge-general-2").id, id);
    assert.equal(api.list().filter((name) => name.startsWith("servers/")).length, 2);
  });

  it("is replaced with one spare machine, step by step", async () => {
    const sizes = (): readonly string[] =>
      ["1", "2"].map((number) => api.server(`edge-general-${number}`).size);
    api.peak = 0;

    await stack.up("--config", "next=1");
    assert.deepEqual(sizes(), ["cx23", "cx33"]);
    await stack.up("--config", "next=2");

    assert.equal(api.peak, 3);
    await stack.set({ size: "cx23", next: 0 });
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("moves to arm64 with the same image name", async () => {
    await stack.up("--config", "size=cax21");

    assert.equal(api.server("edge-general-1").size, "cax21");
  });

  it("resizes control plane hosts in place and in order, and refuses a smaller disk before powering off", async () => {
    await stack.set({ group: "controlPlane", size: "cx33", count: 2 });
    await stack.up();
    const stops: string[] = [];
    api.onPowerOff = (name) => void stops.push(`${name.slice(5, 8)} with cp1 ${api.server("edge-cp1").size}`);

    const { output } = await stack.pulumi(
      "up",
      "--yes",
      skipPreview({ because: "the update must refuse by itself" }),
      "--config",
      "size=cx23",
    );
    await stack.up("--config", "size=cx43");

    assert.match(output, /Hetzner cannot shrink a disk/);
    assert.deepEqual(stops, ["cp1 with cp1 cx33", "cp2 with cp1 cx43"]);
  });

  it("refuses to move the control plane, also without a preview", async () => {
    const before = api.list();

    const { output } = await stack.pulumi(
      "up",
      "--yes",
      skipPreview({ because: "the update must refuse by itself" }),
      "--config",
      "location=ash",
    );

    assert.match(output, /Cannot move the control plane .* cp1 is in "fsn1", cp2 is in "fsn1"/);
    assert.deepEqual(api.list(), before);
  });

  it("spreads the control plane over more locations, and replaces the machine of a lost one elsewhere", async () => {
    const places = (): string[] => ["1", "2", "3"].map((number) => api.server(`edge-cp${number}`).location);
    await stack.up("--config", "locations=fsn1,hel1,nbg1", "--config", "count=3");
    assert.deepEqual(places(), ["fsn1", "fsn1", "hel1"]);
    await api.lose("edge-cp3");
    api.soldOut = "hel1";

    succeed(await stack.pulumi("refresh", "--yes"));
    succeed(await stack.pulumi("up", "--yes", "--config", "locations=fsn1,nbg1"));

    assert.deepEqual(places(), ["fsn1", "fsn1", "nbg1"]);
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("leaves nothing behind that costs money", async () => {
    succeed(await stack.pulumi("destroy", "--yes"));

    assert.deepEqual(api.list(), []);
  });
});
