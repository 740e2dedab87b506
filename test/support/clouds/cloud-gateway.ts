import assert from "node:assert/strict";
import { once } from "node:events";
import { cp, readFile, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { CloudMachines } from "./cloud-machines.ts";
import { CloudStack } from "./cloud-stack.ts";
import { HetznerApi } from "./hetzner-api.ts";
import { OpenstackApi } from "./openstack-api.ts";
import { openstackPlugin } from "./openstack-plugin.ts";
import { succeed } from "../harness/command.ts";
import { during, eventually, type GatewayRequest, type Reply, send } from "../platform/gateway-requests.ts";
import { describeLong } from "../harness/long.ts";
import { skipWithoutLocalMachines } from "../harness/skip.ts";

const root = join(import.meta.dirname, "../../..");
const host = "shop.example.com";
const forged = "192.0.2.66";

/** The tests of a cloud's example, which serves HTTPS and releases canaries. */
export function describeCloudGateway(cloud: "hetzner" | "openstack"): void {
  describeLong(`the example for ${cloud}, with a gateway behind the pool's load balancer`, () => {
    const machines = new CloudMachines(`gw-${cloud.slice(0, 3)}`);
    let api: HetznerApi | OpenstackApi;
    let stack: CloudStack;
    let lost: readonly Reply[];
    let shop: GatewayRequest & { readonly ca: string };

    const run = (server: string, command: string): Promise<string> =>
      machines.run(String(api.server(server).id), command);
    const kubectl = (words: string): Promise<string> =>
      run("edge-cp1", `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);
    const failed = (replies: readonly Reply[]): readonly Reply[] =>
      replies.filter(({ status }) => status !== 200);

    before(async function () {
      skipWithoutLocalMachines(this);
      api = await (cloud === "hetzner" ? HetznerApi : OpenstackApi).start(machines);
      const plugin = cloud === "openstack" && { PATH: await openstackPlugin() };
      stack = await CloudStack.open(await copyExample(cloud), { ...api.env, ...plugin });
      // The range of this computer's addresses on the machines' networks.
      await stack.set({ sshFrom: "10.128.0.0/10", workers: 1 });
    });

    afterEach(async function () {
      if (this.currentTest?.state !== "failed") return;
      for (const words of [
        "get pods,canaries,gateways -A -o wide",
        "get events -A --field-selector type=Warning",
        "-n keelson-gateway logs daemonset/traefik --tail 30",
      ])
        console.log(await Promise.resolve(words).then(kubectl).catch(String));
    });

    after(async () => {
      await stack.forget();
      await api.stop();
    });

    it("serves HTTPS after one command", async function () {
      // With an empty cache, the run builds the images of all add-ons.
      this.timeout(3_600_000);

      await stack.up();

      const ca = await kubectl("-n keelson-certificates get secret authority -o 'jsonpath={.data.ca\\.crt}'");
      shop = { address: await stack.output("gatewayAddress"), url: `https://${host}/healthz`, ca: atob(ca) };
      await eventually(async () => {
        assert.deepEqual(failed([await send(shop)]), []);
      });
      assert.equal(
        await kubectl("-n keelson-gateway get gateway gateway -o 'jsonpath={.status.addresses[*].value}'"),
        shop.address,
      );
    });

    it("tells the app the client's address, whatever the client claims", async () => {
      const socket = connectTls({ host: shop.address, port: 443, servername: host, ca: shop.ca });
      await once(socket, "secureConnect");
      const client = socket.localAddress;

      socket.write(request("/headers", `X-Forwarded-For: ${forged}\r\nX-Real-Ip: ${forged}\r\n`));

      const answer = Buffer.concat((await socket.toArray()) as Buffer[]).toString();
      assert.equal(/"X-Forwarded-For": \[\s*"(.*)"\s*\]/.exec(answer)?.[1], client, answer);
      assert.ok(!answer.includes(forged), answer);
    });

    it("rejects a client's own PROXY header", async () => {
      const socket = connect(80, shop.address);

      socket.write(`PROXY TCP4 ${forged} ${shop.address} 40000 80\r\n${request("/headers")}`);

      assert.match(Buffer.concat((await socket.toArray()) as Buffer[]).toString(), /^HTTP\/1\.1 400/);
    });

    it("is reachable at its public address from a pod", async () => {
      const ask = `exec 3<>/dev/tcp/${shop.address}/80; printf "GET / HTTP/1.0\\r\\nHost: ${host}\\r\\n\\r\\n" >&3; head -1 <&3`;

      const answer = await run(
        "edge-general-1",
        `timeout 20 nsenter --net --target "$(pgrep -ox flagger)" bash -c '${ask}'`,
      );

      assert.match(answer, /^HTTP\/1\.\d 30[18]/);
    });

    it("rolls back a broken canary", async () => {
      await stack.set({ broken: "true" });

      const replies = await during(
        shop,
        async () => {
          const { exitCode, output } = await stack.pulumi("up", "--yes");
          assert.notEqual(exitCode, 0, output);
          assert.equal(
            await kubectl("-n shop get canary web-release -o 'jsonpath={.status.phase}'"),
            "Failed",
            output,
          );
        },
        250,
      );

      console.log(`      ${failed(replies).length} of ${replies.length} requests met the broken version`);
      assert.match(await kubectl("-n shop get events"), /error-percent [\d.]+ > 1/);
      await eventually(async () => {
        assert.deepEqual(failed(await Promise.all(Array.from({ length: 20 }, () => send(shop)))), []);
      });
    });

    it("promotes a good canary, and gains, drains and loses a worker", async () => {
      // Another spelling of false makes a new, healthy version, which is promoted meanwhile.
      await stack.set({ broken: "0" });
      const up = async (workers: number): Promise<void> => {
        await stack.set({ workers });
        await stack.up();
      };

      const replies = await during(
        shop,
        async () => {
          await up(2);
          assert.equal(
            await kubectl("-n keelson-gateway get daemonset traefik -o 'jsonpath={.status.numberReady}'"),
            "2",
          );
          const node = /general-2\S*/.exec(await kubectl("get nodes"))?.[0] ?? "";
          await kubectl(`drain ${node} --ignore-daemonsets --delete-emptydir-data`);
          await up(1);
        },
        250,
      );

      console.log(`      ${failed(replies).length} of ${replies.length} requests failed`);
      lost = failed(replies);
      assert.throws(() => api.server("edge-general-2"));
    });

    it("leaves the API empty", async () => {
      succeed(await stack.pulumi("destroy", "--yes"));

      assert.deepEqual(api.list(), []);
    });

    it("has lost no request while the pool changed", () => {
      assert.deepEqual(lost, []);
    });
  });
}

function request(path: string, headers = ""): string {
  return `GET ${path} HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n${headers}\r\n`;
}

/** Test machines reach no registry, so the copy preloads the app's image. It is as deep as the example, for Pulumi.yaml. */
async function copyExample(name: string): Promise<string> {
  const copy = `.keelson/example-${name}`;
  const program = join(root, copy, "index.ts");
  await cp(join(root, "examples", name), join(root, copy), { recursive: true });
  const text = await readFile(program, "utf8");
  await writeFile(
    program,
    text.replace("  pools:", '  extraImages: ["podinfo"],\n  timeoutScale: 2,\n  pools:'),
  );
  return copy;
}
