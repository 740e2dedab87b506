import assert from "node:assert/strict";
import { sendObject, type SendOptions } from "../../../delivery/api/send.ts";
import { type DeliveryEvent, openSession } from "../../../delivery/api/session.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { KubeError } from "../../../internal/kube/errors.ts";
import { pause } from "../../../internal/waiting/pause.ts";
import { configMap, secret } from "../../support/delivery/objects.ts";
import { skipPauses } from "../../support/harness/skip-pauses.ts";
import { MemoryCluster } from "../../support/kube/memory-cluster.ts";

function refusal(status: number, cause?: string, reason = "InternalError", message = "no"): KubeError {
  const details = cause === undefined ? {} : { causes: [{ reason: cause }] };
  return new KubeError("change it", status, JSON.stringify({ message, reason, details }));
}

const noAddress = 'Service "web" is invalid: failed to allocate IP: etcdserver: request timed out';

const unserved = new KeelsonError("KEELSON_API_REFUSED", "Cannot find Widget: the cluster does not serve it");

const unreachable = new KeelsonError("KEELSON_API_UNAVAILABLE", "x");

describe("The retries of an apply", () => {
  skipPauses();

  const expected = { isExpected: true };
  for (const [title, error, options, isRetried] of [
    ["a field that another manager owns", refusal(409, "FieldManagerConflict"), expected, false],
    ["a conflicting write", refusal(409), {}, true],
    ["an unreachable webhook", refusal(500), {}, true],
    ["a malformed object", refusal(500, undefined, ""), expected, false],
    ["an overloaded server", refusal(429), {}, true],
    ["an eviction that a PodDisruptionBudget refuses", refusal(429, "DisruptionBudget"), {}, false],
    ["a bad gateway", refusal(502, undefined, ""), {}, true],
    ["a terminating namespace", refusal(403, "NamespaceTerminating"), {}, true],
    ["a missing RBAC permission", refusal(403), {}, false],
    [
      "a cluster IP that etcd did not store",
      refusal(422, "FieldValueInvalid", "Invalid", noAddress),
      {},
      true,
    ],
    ["an invalid object", refusal(422), expected, false],
    ["a missing namespace that the run creates", refusal(404), expected, true],
    ["another missing namespace", refusal(404), {}, false],
    ["a missing kind that the run defines", unserved, expected, true],
    ["another missing kind", unserved, {}, false],
    ["an unreachable server", unreachable, expected, false],
    ["a programming error", new Error("x"), expected, false],
  ] as const) {
    it(`${isRetried ? "continue" : "stop"} after ${title}`, async () => {
      const { stored } = await applyAfter([error], options);

      assert.deepEqual(stored, isRetried ? ["settings"] : []);
    });
  }

  it("continue briefly while an API server may still have the previous schema, but not in a dry run", async () => {
    const object = { ...configMap("one"), apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy" };
    const stale = [refusal(500, undefined, ""), refusal(422)];
    const isRefused = async (errors: Error[], dryRun = false): Promise<boolean> =>
      KeelsonError.is((await applyAfter(errors, { dryRun }, object)).result);

    assert.equal(await isRefused([...stale]), false);
    assert.equal(await isRefused([...stale], true), true);
    assert.equal(await isRefused([...stale, ...stale, ...stale]), true);
  });

  it("report why they wait, without the value of a Secret", async () => {
    const { events } = await applyAfter([
      refusal(409),
      refusal(500, undefined, "InternalError", `bad ${token}`),
    ]);

    assert.deepEqual(
      events.map(({ type }) => type),
      ["waiting"],
    );
    assert.match(JSON.stringify(events), /Cannot change it: bad/u);
    assert.ok(!JSON.stringify(events).includes(token));
  });

  it("continue once if the server's own timeout outlasts the deadline", async () => {
    const timeout = refusal(504, undefined, "Timeout");

    assert.deepEqual((await applyAfter([refusal(409), refusal(502), timeout])).stored, ["settings"]);
    assert.deepEqual((await applyAfter([timeout, timeout])).stored, []);
  });

  for (const [title, failure, advice] of [
    ["an unreachable webhook", refusal(500), /overloaded or down/],
    ["an etcd error", refusal(422, "FieldValueInvalid", "Invalid", noAddress), /overloaded or down/],
    ["an overloaded server", refusal(429), /overloaded or down/],
    ["a missing RBAC permission", refusal(403), /RBAC/],
    ["rejected credentials", refusal(401), /Renew the credentials/],
  ] as const) {
    it(`end with the advice for ${title}`, async () => {
      const { result } = await applyAfter(Array.from({ length: 100 }, () => failure));

      assert.ok(KeelsonError.is(result));
      assert.match(result.fix, advice);
    });
  }
});

const token = "a-token-of-a-hook";

/** Applies a ConfigMap to a server whose first writes fail with these errors. */
async function applyAfter(
  errors: Error[],
  options: Partial<SendOptions> = {},
  object = configMap("settings"),
) {
  const server = new MemoryCluster();
  const events: DeliveryEvent[] = [];
  const request: typeof server.client.request = async (wanted) => {
    const error = errors.shift();
    if (error === undefined) return server.client.request(wanted);
    if (error instanceof KubeError && error.status === 504) await pause(34_000);
    throw error;
  };
  const cluster = { name: "edge", client: { ...server.client, request } };
  const session = openSession(cluster, [], { onEvent: (event) => void events.push(event) });
  session.addSecrets([secret("hook", { token })]);
  const sending = sendObject(session, object, { manager: "test", force: false, ...options });
  const result = await sending.catch((error: unknown) => error);
  return { result, events, stored: server.names("configmaps") };
}
