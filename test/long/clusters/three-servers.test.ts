import assert from "node:assert/strict";
import type { Event } from "../../../internal/kube/model/types/cluster.ts";
import { runLocal } from "../../../internal/machines/command.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import {
  configureBird,
  installBird,
  nextHops,
  nodesAsn,
  requestFrom,
  routerAsn,
} from "../../support/clusters/bgp-router.ts";
import { askApp } from "../../support/clusters/failover.ts";
import { enableFirewall } from "../../support/clusters/firewalls.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { packageVersion, publishPackage } from "../../support/clusters/package-updates.ts";
import { succeed } from "../../support/harness/command.ts";
import { defaultKubernetes } from "../../../clusters/kubernetes-versions.ts";
import { previousKubernetes } from "../../support/clusters/previous-kubernetes.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { describeFailures, secondsUntilRemoval } from "../../support/platform/failed-requests.ts";
import { during, eventually, send } from "../../support/platform/gateway-requests.ts";

const servers = ["s1", "s2", "s3"];
const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
const note = "/var/lib/keelson-storage/*/note";

for (const firewall of ["firewalld", "ufw"] as const) {
  describe(`three servers behind ${firewall} that run the gateway, storage and an app`, function () {
    this.timeout(900_000);
    let stack: MetalStack;
    let settings: Settings;
    let gateway: string;
    /** The server that has the volume. */
    let keeper: string;

    before(async function () {
      skipWithoutLocalMachines(this);
      stack = await MetalStack.open(`three-${firewall}`);
      await stack.boot(...servers);
      await Promise.all(servers.map((name) => enableFirewall(runOn(name), firewall)));
      gateway = stack.machine("s1").address.replace(/\d+$/, "210");
      settings = {
        kubernetes: previousKubernetes,
        controlPlane: { hosts: stack.hosts(...servers), schedulable: true },
        platform: { loadBalancer: { addresses: [gateway] }, gateway: true, storage: true },
        release: "1",
        hasRoutes: true,
      };
    });

    after(async () => {
      await stack.close();
    });

    const runOn = (name: string) => (command: string) => stack.run(name, command);
    const onEach = (command: string) => Promise.all(servers.map((name) => stack.run(name, command)));
    const bootIds = () => onEach("cat /proc/sys/kernel/random/boot_id");
    const ask = (words: string, on = "s1") => stack.run(on, `${kubectl} ${words}`);
    const route = (host: string) => ({ address: gateway, url: `http://${host}/` });

    /** Declares a test that shows nothing new behind the second firewall. */
    function itOnce(title: string, body: Mocha.AsyncFunc): void {
      if (firewall === "firewalld") it(title, body);
    }

    async function assertAnswers(host: string): Promise<void> {
      const { status, text } = await send(route(host));
      assert.equal(status, 200, text);
    }

    /** The server that answers for the gateway's address. MetalLB's own status of it can be out of date. */
    async function findAnnouncer(): Promise<string> {
      await assertAnswers("demo.test");
      const entry = await runLocal("ip", ["neighbor", "show", gateway]);
      const links = await onEach("cat /sys/class/net/host0/address");
      return servers[links.findIndex((link) => entry.includes(link.trim()))] ?? assert.fail(entry);
    }

    /** Both routes answer, the node port answers on every server, and the volume has its data. */
    async function assertServes(): Promise<void> {
      await assertAnswers("demo.test");
      await assertAnswers("notes.test");
      // The app has two pods, so at least one server forwards every request to another.
      for (const name of servers)
        for (let count = 0; count < 10; count += 1)
          await askApp(stack.machine(name).address, AbortSignal.timeout(10_000));
      assert.equal(await stack.run(keeper, `cat ${note}`), "kept\n");
      assert.doesNotMatch(await ask("get nodes --no-headers"), /NotReady|SchedulingDisabled/);
    }

    /** Sends ten requests a second through the gateway while the work runs. */
    async function assertNoRequestFails(work: () => Promise<unknown>): Promise<void> {
      const replies = await during(route("demo.test"), work);
      const slowest = Math.max(...replies.map(({ began, ended }) => ended - began));
      const { items: events } = JSON.parse(await ask("get events -A -o json")) as { items: Event[] };
      console.log(`      ${String(replies.length)} requests, the slowest in ${String(slowest)} ms`);
      console.log(
        `      stopping pods got requests for ${secondsUntilRemoval(replies, events).join(", ")} s`,
      );
      assert.ok(replies.length > 100);
      assert.ok(
        replies.every(({ status }) => status === 200),
        describeFailures(replies, events),
      );
    }

    it("are created, and serve the app through the gateway and through every node", async () => {
      const { stdout } = await stack.up(settings);

      console.log(`      ${/NetworkCheck.*created.*/.exec(stdout)?.[0] ?? ""}`);
      keeper = await ask("-n demo get pods -l app.kubernetes.io/name=notes -o jsonpath={..nodeName}");
      await stack.run(keeper, `cd ${note.replace("/note", "")} && echo kept >note`);
      await eventually(assertServes, 15);
    });

    if (firewall === "ufw")
      it("open the ports between nodes only to each other", async () => {
        const rules = await stack.run("s1", "ufw status");

        assert.match(rules, new RegExp(`^8472/udp +ALLOW +${stack.machine("s2").address}\\b`, "m"));
        assert.doesNotMatch(rules, /^(8472|10250|2379).*Anywhere/m);
      });

    itOnce("are created with ranges that a preview refuses to move", async () => {
      const preview = (network: NonNullable<Settings["network"]>) =>
        stack.pulumi(["preview"], { ...settings, network });

      const pods = await preview({ podCidr: "10.200.0.0/16" });
      const services = await preview({ serviceCidr: "10.96.0.0/16" });

      assert.match(pods.stdout, /node "s\d" keeps the pod range 10\.244\./);
      assert.match(services.stdout, /Services keep their addresses in 10\.96\.0\.0\/12/);
    });

    it("keep serving the app and the API without the server that announces the gateway's address", async () => {
      const announcer = await findAnnouncer();
      const survivor = servers.find((name) => name !== announcer) ?? "";

      await stack.powerOff(announcer);

      try {
        await eventually(() => assertAnswers("demo.test"), 60);
        await eventually(
          async () => void (await ask("create configmap written --from-literal=a=b", survivor)),
        );
      } finally {
        await stack.powerOn(announcer);
      }
      await eventually(assertServes, 180);
      // Its speaker takes the address back once it has started, which resets open connections.
      await eventually(async () => {
        const restarted = `get pods -A --field-selector spec.nodeName=${announcer},status.phase=Running --no-headers`;
        assert.doesNotMatch(await ask(restarted), / (\d)\/(?!\1)\d /);
        assert.equal(await findAnnouncer(), announcer);
      });
    });

    it("are upgraded to the next minor version without a failed request", async () => {
      settings = { ...settings, kubernetes: defaultKubernetes };

      await assertNoRequestFails(() => stack.up(settings));

      assert.equal(
        await ask("get nodes -o jsonpath={..kubeletVersion}"),
        servers.map(() => `v${defaultKubernetes}`).join(" "),
      );
      await eventually(assertServes, 30);
    });

    it("are patched and rebooted without a failed request", async () => {
      for (const name of servers) {
        await publishPackage(runOn(name), { version: "1", install: true });
        await publishPackage(runOn(name), { version: "2", needsReboot: true });
      }
      const before = await bootIds();

      await assertNoRequestFails(async () => succeed(await stack.keelson(["patch", "--yes"], settings)));

      assert.deepEqual(await onEach(packageVersion()), ["installed 2", "installed 2", "installed 2"]);
      assert.equal(new Set([...before, ...(await bootIds())]).size, 6);
      await eventually(assertServes, 30);
    });

    itOnce("are rebooted without a failed request", async () => {
      const before = await bootIds();

      await assertNoRequestFails(async () => succeed(await stack.keelson(["reboot", "--yes"], settings)));

      assert.equal(new Set([...before, ...(await bootIds())]).size, 6);
      await eventually(assertServes, 30);
    });

    it("leave nothing to do for the next update", async () => {
      await stack.up(settings, "--expect-no-changes");
    });

    describe("with BGP", () => {
      // Outside the machines' subnet. Only the router sends to it, and only while it has a route from BGP.
      const address = "198.51.100.8";
      const password = "a BGP password for the test";
      const router = () => stack.runner("router");
      const addressOf = (name: string) => stack.machine(name).address;

      function withBgp(secret: string): Settings {
        const peers = [{ address: addressOf("router"), asn: routerAsn, password: secret }];
        const bgp = { asn: nodesAsn, peers, holdTime: "9s", communities: ["64512:100"] } as const;
        return {
          ...settings,
          platform: { ...settings.platform, loadBalancer: { addresses: [address], bgp } },
        };
      }

      const preview = async (next: Settings) => succeed(await stack.pulumi(["preview"], next)).stdout;

      async function proxyNodes(): Promise<readonly string[]> {
        return (await ask("-n keelson-gateway get pods -o jsonpath={..nodeName}")).split(" ");
      }

      async function assertRoutesThrough(nodes: readonly string[]): Promise<void> {
        assert.deepEqual(await nextHops(router(), address), nodes.map(addressOf).toSorted());
        assert.match(await requestFrom(router(), address, "demo.test"), / 200 OK$/);
      }

      before(async () => {
        await stack.boot("router");
        await installBird(router());
        await router().run(`ip route add unreachable ${address}/32 metric 1000`);
        await configureBird(router(), servers.map(addressOf), password);
      });

      it("give BIRD a next hop for each proxy of the gateway, after a preview that names the interruption", async () => {
        assert.match(await preview(withBgp(password)), /from layer 2 to BGP, which interrupts/);

        const { stdout, log } = await stack.up(withBgp(password));

        const nodes = await proxyNodes();
        assert.equal(new Set(nodes).size, 2);
        await eventually(() => assertRoutesThrough(nodes), 60);
        assert.match(await stack.run("router", "birdc show route all"), /BGP.community: \(64512,100\)/);
        assert.equal(await ask("get l2advertisements -A -o name"), "");
        const { stdout: state } = succeed(await stack.pulumi(["stack", "export"], settings));
        assert.ok(!`${stdout}${log}${state}`.includes(password));
      });

      itOnce("give the stack's output the gateway's new address in the next update", async () => {
        await stack.up(withBgp(password));

        const { stdout } = succeed(await stack.pulumi(["stack", "output", "gatewayAddress"], settings));
        assert.equal(stdout.trim(), address);
      });

      itOnce("name in a preview only the changes that interrupt the sessions", async () => {
        const same = succeed(await stack.pulumi(["preview", "--expect-no-changes"], withBgp(password)));

        assert.doesNotMatch(same.stdout, /interrupts/);
        assert.match(
          await preview(withBgp("another")),
          /restart the BGP sessions with [\d.]+, which interrupts/,
        );
      });

      it("lose the next hop of a server that has failed, and regain it", async () => {
        const [dead = "", ...others] = await proxyNodes();
        // A power failure would let the shared kernel close the session. Only the hold time notices a pulled cable.
        await stack.run(
          dead,
          "systemd-run --on-active=1 --timer-property=AccuracySec=1ms ip link set host0 down",
        );

        await eventually(() => assertRoutesThrough(others), 60);

        assert.match(await stack.run("router", "birdc show protocols"), /Hold timer expired/);
        await stack.powerOff(dead);
        await stack.powerOn(dead);
        await eventually(() => assertRoutesThrough([dead, ...others]), 180);
      });

      it("return to layer 2, and withdraw their routes", async () => {
        assert.match(await preview(settings), /from BGP to layer 2, which interrupts/);

        await stack.up(settings);

        await eventually(() => assertAnswers("demo.test"), 60);
        assert.deepEqual(await nextHops(router(), address), []);
      });
    });
  });
}
