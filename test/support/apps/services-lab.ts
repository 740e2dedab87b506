import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { at, listAt } from "../../../constructs/values/manifest-fields.ts";
import { gatewayServiceName } from "../../../platform/gateway/entrance.ts";
import { resolve } from "../../../internal/toolchain/resolve.ts";
import type { CommandResult } from "../harness/command.ts";
import { type Reply, send } from "../platform/gateway-requests.ts";
import { PodLab } from "./pod-lab.ts";

/**
 * A cluster of the program `services`, with the scenarios of these names. If one scenario fails to deploy, the tests of
 * the others still run.
 */
export class ServicesLab extends PodLab {
  /** The address of the gateway. */
  address = "";

  constructor(scenarios: readonly string[]) {
    super("services", "test");
    const env = { TEST_SCENARIOS: scenarios.join(",") };
    let up: CommandResult;
    const open = async (): Promise<void> => {
      up = await this.pulumi(["up", "--yes", "--continue-on-error"], { env });
      if (up.exitCode !== 0) console.log(up.output);
      await this.connect();
      const services = await this.list("services", "--namespace=keelson-gateway");
      const gateway = services.find(({ metadata }) => metadata.name === gatewayServiceName);
      this.address = String(at(listAt(gateway, "status", "loadBalancer", "ingress")[0], "ip"));
    };
    before(async function () {
      this.timeout(3_600_000);
      await open();
    });
    it("deploys the add-ons and the apps", () => {
      assert.equal(up.exitCode, 0);
    });
  }

  /** Sends a request through the gateway: a POST if it has a body, and otherwise a GET. Never throws. */
  send(url: string, body?: string): Promise<Reply> {
    return send({ address: this.address, url, ...(body !== undefined && { body }) });
  }

  /** Runs `kubectl port-forward` to a target such as `svc/traces`, and passes its local URL to the work. */
  async portForward(
    namespace: string,
    target: string,
    port: number,
    work: (url: string) => Promise<void>,
  ): Promise<void> {
    const kubectl = join((await resolve("kubectl")).directory, "kubectl");
    const args = ["--kubeconfig", this.kubeconfigPath, "-n", namespace, "port-forward", target, `:${port}`];
    const child = spawn(kubectl, args, { stdio: ["ignore", "pipe", "inherit"] });
    try {
      const [line] = (await once(createInterface(child.stdout), "line", {
        signal: AbortSignal.timeout(60_000),
      })) as [string];
      await work(`http://${/127\.0\.0\.1:\d+/.exec(line)?.[0] ?? assert.fail(line)}`);
    } finally {
      child.kill();
    }
  }
}
