import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { KeelsonError } from "../../../internal/errors.ts";
import { KubeError } from "../../../internal/kube/errors.ts";
import { retryCall } from "../../../internal/kube/retry-call.ts";

function refusal(status: number, cause?: string, reason = "InternalError", message = "no"): KubeError {
  const details = cause === undefined ? {} : { causes: [{ reason: cause }] };
  return new KubeError("change it", status, JSON.stringify({ message, reason, details }));
}

const noAddress = 'Service "web" is invalid: failed to allocate IP: etcdserver: request timed out';

const unserved = new KeelsonError("KEELSON_API_REFUSED", "Cannot find Widget: the cluster does not serve it");

const unreachable = new KeelsonError("KEELSON_API_UNAVAILABLE", "x");

describe("retryCall()", () => {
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
    ["an unreachable server that the caller waits for", unreachable, { waitsForServer: true }, true],
    ["a programming error", new Error("x"), expected, false],
  ] as const) {
    it(`${isRetried ? "retries" : "does not retry"} after ${title}`, async () => {
      let attempts = 0;
      const send = () => (attempts++ === 0 ? Promise.reject(error) : Promise.resolve("done"));

      const result = await retryCall({ what: "apply it", signal: undefined, send, ...options }).catch(
        (thrown: unknown) => thrown,
      );

      assert.equal(result, isRetried ? "done" : error);
    });
  }

  it("sends again until the refusal has passed, and says why it waits", async () => {
    const refusals = [refusal(409), refusal(500), refusal(409)];
    const waits: string[] = [];

    const answer = await retryCall({
      what: "apply it",
      signal: undefined,
      onWaiting: (why) => waits.push(why),
      send: () => {
        const next = refusals.shift();
        return next === undefined ? Promise.resolve("done") : Promise.reject(next);
      },
    });

    assert.equal(answer, "done");
    assert.deepEqual(waits, ["Cannot change it: no"]);
  });

  it("stops at the timeout, with the last error", async () => {
    const sending = retryCall({
      what: "apply it",
      signal: undefined,
      deadlineMs: 0,
      send: () => Promise.reject(refusal(500)),
    });

    await assert.rejects(sending, { code: "KEELSON_API_REFUSED", status: 500 });
  });

  it("tries once more if the server's own timeout outlasts the deadline, and then blames the server", async () => {
    let attempts = 0;
    const send = async () => {
      attempts += 1;
      await sleep(34);
      throw refusal(504, undefined, "Timeout");
    };

    const sending = retryCall({ what: "apply it", signal: undefined, deadlineMs: 30, send });

    await assert.rejects(sending, { status: 504, fix: /overloaded or down/ });
    assert.equal(attempts, 2);
  });

  for (const [title, status] of [
    ["a conflict", 409],
    ["a quick failure of the server", 502],
  ] as const) {
    it(`also tries once more if that timeout follows ${title}`, async () => {
      const refusals = [refusal(status), refusal(504, undefined, "Timeout")];
      const send = async () => {
        const next = refusals.shift();
        if (next === undefined) return "done";
        if (next.status === 504) await sleep(1040);
        throw next;
      };

      assert.equal(await retryCall({ what: "apply it", signal: undefined, deadlineMs: 1000, send }), "done");
    });
  }

  for (const [title, error, advice] of [
    ["an unreachable webhook", refusal(500), /overloaded or down/],
    ["an etcd error", refusal(422, "FieldValueInvalid", "Invalid", noAddress), /overloaded or down/],
    ["an overloaded server", refusal(429), /overloaded or down/],
    ["a missing RBAC permission", refusal(403), /RBAC/],
    ["rejected credentials", refusal(401), /Renew the credentials/],
  ] as const) {
    it(`ends with the advice for ${title}`, async () => {
      const send = () => Promise.reject(error);

      await assert.rejects(retryCall({ what: "apply it", signal: undefined, deadlineMs: 0, send }), {
        fix: advice,
      });
    });
  }

  it("stops when the run is aborted", async () => {
    const abort = new AbortController();
    const sending = retryCall({
      what: "apply it",
      signal: abort.signal,
      send: () => {
        abort.abort();
        return Promise.reject(refusal(500));
      },
    });

    await assert.rejects(sending, {
      code: "KEELSON_ABORTED",
      message: "Cannot apply it: the run was cancelled",
    });
  });
});
