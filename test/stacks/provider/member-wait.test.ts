import assert from "node:assert/strict";
import { Provider } from "../../../stacks/provider/provider.ts";
import { resources } from "../../../stacks/provider/resources/index.ts";
import type { ValueRecord } from "../../../stacks/provider/core/values.ts";
import { FakeCluster } from "../../support/kube/fake-cluster.ts";
import { FakeRunner, fakePool } from "../../support/ssh/fake-runner.ts";
import { FakeWorld } from "./support/fake-backend.ts";
import { urnOf } from "./support/harness.ts";
import { worker } from "./support/inputs.ts";

const target = { urn: urnOf("MemberWait"), timeout: 0 };
/** Longer than the test may take. */
const anHour = 3600;

describe("the wait for a load balancer's member", () => {
  let api: FakeCluster;
  let provider: Provider;
  let proxy: ValueRecord;

  beforeEach(async () => {
    api = await FakeCluster.start([]);
    const plane = Object.assign(new FakeRunner("cp1", []), { dialer: api.dial });
    const backend = Object.assign(new FakeWorld(), { openPool: () => fakePool(plane) });
    provider = new Provider({ resources, backend, engine: { log: () => Promise.resolve() } });
    const { cluster = {}, controlPlane = {} } = worker();
    proxy = { nodeName: "w1", cluster, controlPlane, kubeconfig: api.kubeconfig };
  });

  afterEach(async () => {
    await provider.close();
    await api.stop();
  });

  it("is repeated only for another member", () => {
    const inputs = { subject: "1", seconds: 9, proxy };
    const diff = (changes: ValueRecord): object =>
      provider.diff(target.urn, { id: "1", inputs, outputs: {} }, { ...inputs, ...changes });

    assert.deepEqual(provider.check(target.urn, inputs), []);
    assert.deepEqual(diff({ seconds: 20, proxy: { ...proxy, kubeconfig: "rotated" } }), {
      properties: [],
      replaces: [],
    });
    assert.partialDeepStrictEqual(diff({ subject: "2" }), { replaces: ["subject"] });
  });

  it("does not wait in a preview", async () => {
    await provider.create(target, { subject: "1", seconds: anHour }, true);
  });

  it("asks the cluster, and does not wait for a gateway that is not installed yet", async () => {
    const paths: string[] = [];
    api.answer = ({ path }) => void paths.push(path);

    await provider.create(target, { subject: "1", seconds: anHour, proxy }, false);

    assert.match(paths.join(), /keelson-gateway\/daemonsets/);
  });
});
