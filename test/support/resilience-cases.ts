import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { at, listAt } from "../../constructs/values/manifest-fields.ts";
import { succeed } from "./command.ts";
import { during, eventually, send } from "./gateway-requests.ts";
import type { ServicesLab } from "./services-lab.ts";

const inNamespace = "--namespace=resilience";
const urlOf = (client: string, path = "/"): string => `http://${client}.resilience.example.com${path}`;

/** The tests of test/e2e/programs/services/resilience.ts. */
export function describeResilience(lab: ServicesLab): void {
  /** What a client got from one of its services, as JSON. */
  async function answerOf(client: string, service: string): Promise<string> {
    const { status, text } = await lab.send(urlOf(client));
    assert.equal(status, 200, text);
    return JSON.stringify(at(JSON.parse(text), "uses", service));
  }

  const answers = (client: string, service: string, expected: RegExp): Promise<void> =>
    eventually(async () => {
      assert.match(await answerOf(client, service), expected);
    }, 90);

  const apiPods = () => lab.list("pods", inNamespace, "--selector=app.kubernetes.io/name=api");
  const statusOf = (pod: unknown): unknown => listAt(pod, "status", "containerStatuses")[0];

  /** Waits until `api` has two ready pods, and returns them. */
  async function readyPods(): ReturnType<typeof apiPods> {
    await eventually(async () => {
      assert.deepEqual(
        (await apiPods()).map((pod) => at(statusOf(pod), "ready")),
        [true, true],
      );
    });
    return await apiPods();
  }

  /** Calls `api` through `steady` five times a second while one of its pods is killed, and until there are two again. */
  async function assertNoRequestIsLost(kill: (pod: string) => Promise<void>): Promise<void> {
    const [victim] = await readyPods();
    await answers("steady", "api", /"delay":1/);

    const work = async (): Promise<void> => {
      // When this request returns, the ones after it are in flight.
      await answerOf("steady", "api");
      await kill(victim?.metadata.name ?? "");
      await readyPods();
    };
    const replies = await during({ address: lab.address, url: urlOf("steady") }, work, 200);

    const lost = replies.filter(({ text }) => !text.includes('"delay":1'));
    const repeated = replies.filter(({ began, ended }) => ended - began > 1150);
    console.log(`      ${lost.length} of ${replies.length} requests failed; ${repeated.length} took longer`);
    assert.deepEqual(lost, []);
  }

  describe("resilience between services, through the gateway", () => {
    it("refuses a client without uses, at the gateway's port and at the Service", async () => {
      await answers("steady", "api", /"delay":1/);
      await answers("stranger", "flaky", /"pod":"flaky-/);

      assert.match(await answerOf("stranger", "api"), /internal\.keelson-gateway:9001.*(timeout|deadline)/i);
      assert.match(await answerOf("stranger", "direct"), /api\.resilience.*(timeout|deadline)/i);
    });

    it("does not serve the service at the gateway's external address", async () => {
      const byName = await send({ address: lab.address, url: "http://internal.keelson-gateway/" });
      const socket = connect(9001, lab.address);

      assert.equal(byName.status, 404);
      await assert.rejects(once(socket, "connect", { signal: AbortSignal.timeout(3000) }));
      socket.destroy();
    });

    it("opens the circuit breaker while a service fails, and closes it afterwards", async () => {
      await answers("fused", "flaky", /"pod":"flaky-/);

      await eventually(async () => {
        for (let sent = 0; sent < 10; sent += 1) await lab.send(urlOf("fused", "/entries"));
        assert.match(await answerOf("fused", "flaky"), /answered 503/);
      }, 60);

      await eventually(async () => {
        for (let sent = 0; sent < 30; sent += 1)
          assert.match(await answerOf("fused", "flaky"), /"pod":"flaky-/);
      }, 90);
    });

    it("loses no GET request when a pod crashes", async () => {
      await assertNoRequestIsLost(async (pod) => {
        await lab.portForward("resilience", `pod/${pod}`, 9898, async (url) => {
          // podinfo exits without answering.
          await fetch(`${url}/panic`, { signal: AbortSignal.timeout(10_000) }).catch(() => undefined);
        });
        await eventually(async () => {
          const crashed = (await apiPods()).find(({ metadata }) => metadata.name === pod);
          assert.equal(at(statusOf(crashed), "restartCount"), 1);
        });
      });
    });

    it("loses no GET request when a pod is deleted by force", async () => {
      await assertNoRequestIsLost(async (pod) => {
        succeed(await lab.kubectl("delete", "pod", pod, inNamespace, "--force", "--grace-period=0"));
      });
    });
  });
}
