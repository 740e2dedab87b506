import assert from "node:assert/strict";
import { ChartStack } from "../../support/charts/chart-stack.ts";
import { type ChartProgram, dataTemplate, hookTemplate, writeChart } from "../../support/charts/charts.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";

const files = {
  "templates/settings.yaml": dataTemplate("ConfigMap", "db", "data", "host: one"),
  "templates/hooks.yaml": hookTemplate("wipe", "pre-delete") + hookTemplate("wipe", "post-delete"),
};

describeLong("The delete hooks of a HelmChart, with Pulumi and a real API server", () => {
  const stack = new ChartStack();
  const { up, destroy } = stack;
  let program: ChartProgram;

  beforeEach(async () => {
    program = { engine: "set", chart: writeChart(stack.folder, files) };
    const { output } = succeed(await up(program));
    assert.doesNotMatch(output, /hook-skipped/u);
  });

  it("run in `pulumi destroy`, which stops at a failing one and resumes", async () => {
    const failed = await destroy({ failing: "wipe" });
    assert.match(failed.output, /DeleteHooks edge\/shop\/default\/db/u);
    assert.match(failed.output, /pre-delete hook Job default\/wipe failed[^]*KEELSON_SKIP_DELETE_HOOKS=db/u);
    assert.deepEqual(stack.ran.splice(0), ["wipe one"]);

    succeed(await destroy());

    assert.deepEqual(stack.ran, ["wipe one", "wipe"]);
  });

  it("do not run if KEELSON_SKIP_DELETE_HOOKS names the release", async () => {
    succeed(await destroy({ env: { KEELSON_SKIP_DELETE_HOOKS: "other,db" } }));

    assert.deepEqual(stack.ran, []);
    assert.equal(await stack.settings(), undefined);
  });

  for (const [title, workloads] of [
    ["its Workload is removed", {}],
    ["it is taken out of its Workload", { shop: { hasChart: false } }],
  ] as const) {
    it(`are previewed and run when ${title}`, async () => {
      const { preview } = succeed(await up({ ...program, workloads }));

      assert.match(preview, /default\/wipe \(?runs as a pre-delete hook/u);
      assert.deepEqual(stack.ran, ["wipe one", "wipe"]);
    });
  }

  it("are not announced for a Workload that a failing program did not reach", async () => {
    const { output } = await up({ ...program, workloads: { Invalid: {}, shop: {} } });

    assert.match(output, /must be a DNS label/u);
    assert.doesNotMatch(output, /runs as a pre-delete hook/u);
  });

  it("do not run while the chart moves to a Workload that needs lookup to render it", async () => {
    const needed = '{{ $_ := required "no cluster" (lookup "v1" "Namespace" "" "default").metadata }}';
    const chart = writeChart(stack.folder, { ...files, "templates/check.yaml": needed });
    const workloads = { shop: { hasChart: false }, store: { namespace: "kube-public" } };

    const { output } = succeed(await up({ ...program, chart, workloads }));

    assert.deepEqual(stack.ran, [], output);
    assert.notEqual(await stack.settings("kube-public"), undefined);
  });

  it("do not run while the chart moves between Workloads and namespaces", async () => {
    const moves: readonly NonNullable<ChartProgram["workloads"]>[] = [
      { store: {} },
      { store: { namespace: "kube-public" } },
      { depot: {} },
      { depot: { hasChart: false }, shop: { namespace: "kube-public" } },
    ];

    for (const workloads of moves) {
      const { preview, output } = succeed(await up({ ...program, workloads }));
      assert.deepEqual(stack.ran, [], output);
      assert.doesNotMatch(preview + output, /runs as a pre-delete hook/u);
      assert.match(preview + output, /delete hooks of Helm release "db" .* do not run/u);
    }
    succeed(await destroy());

    assert.deepEqual(stack.ran, ["wipe one", "wipe"]);
  });
});
