import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { Moto } from "./moto.ts";

export interface ClassicElb {
  readonly url: string;
  stop(): void;
}

/**
 * moto's API for Classic Load Balancers, with one correction. AWS gives each new load balancer a TCP health check, and
 * AWS's controller relies on that. moto leaves it without one.
 */
export async function serveClassicElb(moto: Moto): Promise<ClassicElb> {
  const server = createServer((request, response) => {
    void forward(moto, request)
      .catch((error: unknown) => [502, String(error)] as const)
      .then(([status, body]) => response.writeHead(status, { "content-type": "text/xml" }).end(body));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stop() {
      server.close().closeAllConnections();
    },
  };
}

async function forward(moto: Moto, request: IncomingMessage): Promise<readonly [number, string]> {
  const body = new URLSearchParams(await text(request));
  const headers = { authorization: request.headers.authorization ?? "" };
  const answer = await fetch(moto.url, { method: "POST", headers, body });
  const xml = await answer.text();
  if (answer.ok && body.get("Action") === "CreateLoadBalancer") {
    await moto.call("elb", "ConfigureHealthCheck", {
      LoadBalancerName: body.get("LoadBalancerName"),
      "HealthCheck.Target": `TCP:${body.get("Listeners.member.1.InstancePort") ?? ""}`,
      "HealthCheck.Interval": 30,
      "HealthCheck.Timeout": 5,
      "HealthCheck.UnhealthyThreshold": 2,
      "HealthCheck.HealthyThreshold": 10,
    });
  }
  return [answer.status, xml];
}
