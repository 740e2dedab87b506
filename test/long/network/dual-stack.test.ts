import assert from "node:assert/strict";
import { isIP } from "node:net";
import type { Network } from "../../../clusters/cluster.ts";
import type { Node, Pod, Service } from "../../../internal/kube/model/kinds.ts";
import { ipv6Of, nthAddress } from "../../../internal/machines/free-subnet.ts";
import { shellFile } from "../../../internal/shell/shell-file.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { enableFirewall } from "../../support/clusters/firewalls.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { upAsPreviewed } from "../../support/engine/up-as-previewed.ts";
import { succeed } from "../../support/harness/command.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { eventually, send } from "../../support/platform/gateway-requests.ts";

const kubectl = "/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf";
const advertisement = shellFile(import.meta.url, "../../support/clusters/advertise-router.sh");
const ranges = { podCidr: "fd00:10:244::/56", serviceCidr: "fd00:10:96::/112" };
const nodes = ["cp1", "w1"];

describe("a dual-stack cluster behind ufw and firewalld", function () {
  this.timeout(600_000);
  this.bail(false);
  let stack: MetalStack;

  before(async function () {
    skipWithoutLocalMachines(this);
    stack = await MetalStack.open("dual");
    await stack.bootWith({ ipv6: true }, ...nodes, "client");
    await Promise.all([
      enableFirewall((command) => stack.run("cp1", command), "ufw", { ipv6: true }),
      enableFirewall((command) => stack.run("w1", command), "firewalld"),
    ]);
    await advertise(1000);
    await eventually(async () => {
      assert.match(await advertisedRoute(), /expires \d{3}sec/);
    }, 10);
  });

  after(() => stack.close());

  it("is refused while the firewalls cannot know the nodes' IPv6 addresses", async () => {
    const { stdout } = await stack.pulumi(["preview"], cluster({ ipv6: ranges }));

    for (const firewall of ["ufw", "firewalld"]) assert.match(stdout, new RegExp(`runs ${firewall}, which`));
    assert.ok(stdout.includes(`This one is in "${subnet()}"`), stdout);
  });

  it("is created with an address of each family for every node", async () => {
    await stack.up(cluster());

    for (const name of nodes) {
      const { status } = await read<Node>(`node ${name}`);
      const internal = status?.addresses?.filter(({ type }) => type === "InternalIP");
      assert.deepEqual(
        internal?.map(({ address }) => address),
        addressesOf(name),
      );
    }
    await startPods();
  });

  it("keeps the default route from router advertisements, and accepts further ones", async () => {
    assert.match(await advertisedRoute(), /expires \d{1,3}sec/);

    await advertise(9000);

    await eventually(async () => {
      assert.match(await advertisedRoute(), /expires 8\d{3}sec/);
    }, 10);
    assert.match(await stack.run("w1", "cat /etc/sysctl.d/*keelson*"), /host0\.accept_ra = 2\n.*forwarding/);
  });

  it("connects pods across nodes, directly and through a Service, in both families", async () => {
    await untilPodsAnswer();

    const names = await stack.run(
      "cp1",
      `${kubectl} exec cp1 -- busybox nslookup w1.default.svc.cluster.local`,
    );
    for (const address of await clusterIps("w1")) assert.ok(names.includes(address), names);
    assert.equal(await stack.run("cp1", `${kubectl} exec cp1 -- cat /sys/class/net/eth0/mtu`), "1430\n");
  });

  it("masquerades pods' traffic to the outside in both families", async () => {
    const ssh = async (address: string): Promise<string> =>
      inPod("w1", `exec 3<>/dev/tcp/${address}/22 && head -c 4 <&3`);

    // The client has no route to pods.
    assert.deepEqual(await Promise.all(addressesOf("client").map(ssh)), ["SSH-", "SSH-"]);
  });

  it("keeps a machine that routes through a node from pod IPs and cluster IPs, in both families", async () => {
    for (const name of nodes) {
      for (const address of [...(await podIps(name)), ...(await clusterIps(name))]) {
        const route = `${address} via ${addressesOf(name).find((own) => isIP(own) === isIP(address)) ?? ""}`;
        const request = `timeout 1 bash -c '${get(address, 8080)}'`;

        const answer = await stack.run(
          "client",
          `ip route add ${route} && ${request}; ip route delete ${route}`,
        );

        assert.equal(answer, "", route);
      }
      assert.doesNotMatch(await stack.run(name, "nft list table inet keelson-pod-filter"), /packets 0 /);
    }
  });

  it("blocks both families with a NetworkPolicy", async () => {
    const spec = { podSelector: { matchLabels: { name: "w1" } }, policyTypes: ["Ingress"] };
    await apply({
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "deny" },
      spec,
    });

    await eventually(async () => {
      assert.deepEqual(await answers("cp1", "w1"), ["", "", "", ""]);
    }, 30);

    await stack.run("cp1", `${kubectl} delete networkpolicy deny`);
    await untilPodsAnswer();
  });

  it("serves the gateway, and the node port of a construct, in both families", async () => {
    const { status } = await read<Service>("-n keelson-gateway service traefik");
    const gateway = status?.loadBalancer?.ingress?.map(({ ip = "" }) => ip) ?? [];

    assert.deepEqual(gateway, pool());
    await eventually(async () => {
      for (const address of gateway) await assertServed(address, 80);
      for (const address of nodes.flatMap(addressesOf)) await assertServed(address, 30080);
    }, 30);
  });

  it("has nothing left to do, and refuses to lose a family", async () => {
    const { network: _network, platform: _platform, hasRoutes: _routes, ...singleStack } = cluster();

    succeed(await stack.pulumi(["preview", "--expect-no-changes"], cluster()));
    const { stdout } = await stack.pulumi(["preview"], singleStack);

    assert.match(stdout, /Cannot change network\.ipv6 of cluster "ha"/);
  });

  it("restores the IPv6 tables of masquerading and hostPorts", async () => {
    const [, address = ""] = addressesOf("w1");
    const hostPort = (): Promise<string> => stack.run("client", `timeout 3 bash -c '${get(address, 8081)}'`);
    const saved = "/run/flannel/tables-ipv6";
    await eventually(async () => {
      await stack.run("w1", `test -s ${saved}/cni_hostport -a -s ${saved}/flannel-ipv6`);
    }, 30);

    await stack.run("w1", "nft 'delete table ip6 flannel-ipv6; delete table ip6 cni_hostport'");

    await eventually(async () => {
      assert.match(await stack.run("w1", "nft list table ip6 flannel-ipv6"), /masquerade/);
      assert.match(await hostPort(), / 200 OK/);
    }, 30);
  });

  it("switches to host-gw, recreates a worker as previewed, and leaves no route behind when it is destroyed", async () => {
    const settings = cluster({ backend: "host-gw" });
    const routes = (): Promise<string> => stack.run("cp1", `ip -6 route show root ${ranges.podCidr}`);

    await stack.up(settings);

    await untilPodsAnswer();
    assert.match(await routes(), new RegExp(`via ${addressesOf("w1")[1] ?? ""} dev host0`));
    assert.doesNotMatch(await stack.run("w1", "ip link"), /flannel/);

    // w1 has a local volume, which a new generation would lose.
    const withClient = (generation: number): Settings => ({
      ...settings,
      pools: {
        general: { hosts: { ...stack.hosts("w1"), client: { ...stack.host("client"), generation } } },
      },
    });
    await enableFirewall((command) => stack.run("client", command), "ufw", { ipv6: true });
    await stack.up(withClient(1));
    const again = withClient(2);
    assert.match((await upAsPreviewed(stack, again)).join("\n"), /^client: open in ufw/m);

    succeed(await stack.pulumi(["destroy", "--yes"], again));

    assert.equal(await routes(), "");
    assert.doesNotMatch(await stack.run("cp1", "ufw status"), /fd00:10:244|8472/);
    assert.doesNotMatch(await stack.run("w1", "nft list ruleset"), /fd00:10:244|8472/);
  });

  function cluster(network: Partial<Network> = {}): Settings {
    return {
      network: { ipv6: { ...ranges, nodeCidrs: [subnet()] }, ...network },
      controlPlane: { hosts: stack.hosts("cp1"), schedulable: true },
      pools: { general: { hosts: stack.hosts("w1") } },
      platform: { loadBalancer: { addresses: pool() }, gateway: true, storage: true },
      release: "1",
      hasRoutes: true,
    };
  }

  function addressesOf(name: string): readonly string[] {
    const { address } = stack.machine(name);
    return [address, ipv6Of(address)];
  }

  function subnet(): string {
    return ipv6Of(stack.machine("cp1").address).replace(/\d+$/, "/64");
  }

  function pool(): readonly string[] {
    const address = nthAddress(`${stack.machine("cp1").address}/24`, 210);
    return [address, ipv6Of(address)];
  }

  /** w1 gets a default route through cp1, and a second address. */
  function advertise(LIFETIME: number): Promise<string> {
    return stack.run(
      "cp1",
      advertisement.script({ TARGET: addressesOf("w1")[1], PREFIX: "fd00:5:1::", LIFETIME }),
    );
  }

  function advertisedRoute(): Promise<string> {
    return stack.run("w1", "ip -6 route show default proto ra");
  }

  /** On each node, a web server with a Service, both named after the node. */
  async function startPods(): Promise<void> {
    const image = await stack.run(
      "cp1",
      `${kubectl} -n kube-system get ds canal -o jsonpath='{..containers[0].image}'`,
    );
    const items = nodes.flatMap((name) => {
      const metadata = { name, labels: { name } };
      // The page needs several packets of the full size.
      const serve = `mkdir /tmp/w; { seq 5000; echo ${name}; } >/tmp/w/index.html; exec busybox httpd -f -p 8080 -h /tmp/w`;
      const ports = [{ containerPort: 8080, hostPort: 8081 }];
      const containers = [{ name, image, command: ["/bin/sh", "-c", serve], ports }];
      const service = { ipFamilyPolicy: "RequireDualStack", selector: { name }, ports: [{ port: 8080 }] };
      return [
        {
          apiVersion: "v1",
          kind: "Pod",
          metadata,
          spec: { nodeName: name, containers, terminationGracePeriodSeconds: 0 },
        },
        { apiVersion: "v1", kind: "Service", metadata, spec: service },
      ];
    });
    await apply({ apiVersion: "v1", kind: "List", items });
    await stack.run("cp1", `${kubectl} wait --for condition=Ready pod --all --timeout 120s`);
  }

  async function untilPodsAnswer(): Promise<void> {
    await eventually(async () => {
      assert.deepEqual(await answers("cp1", "w1"), ["w1", "w1", "w1", "w1"]);
      assert.deepEqual(await answers("w1", "cp1"), ["cp1", "cp1", "cp1", "cp1"]);
    }, 30);
  }

  /** The last line of what one pod gets from another: at its two addresses, and at those of its Service. */
  async function answers(from: string, to: string): Promise<readonly string[]> {
    const targets = [...(await podIps(to)), ...(await clusterIps(to))];
    assert.deepEqual(targets.map(isIP), [4, 6, 4, 6]);
    return Promise.all(targets.map((address) => inPod(from, `${get(address, 8080)} | tail -n 1`)));
  }

  async function podIps(name: string): Promise<readonly string[]> {
    return (await read<Pod>(`pod ${name}`)).status?.podIPs?.map(({ ip }) => ip) ?? [];
  }

  async function clusterIps(name: string): Promise<readonly string[]> {
    return (await read<Service>(`service ${name}`)).spec?.clusterIPs ?? [];
  }

  /** Runs the node's bash in the network of its pod. Returns nothing if that fails. */
  async function inPod(name: string, code: string): Promise<string> {
    const has = `nsenter --net=$space ip -o address | grep -qF " ${(await podIps(name))[0] ?? ""}/"`;
    const run = `nsenter --net=$space timeout 3 bash -c '${code}'`;
    return (await stack.run(name, `for space in /run/netns/cni-*; do ${has} && ${run}; done; true`)).trim();
  }

  /** Ten requests, so that each endpoint of each family gets one. */
  async function assertServed(address: string, port: number): Promise<void> {
    const text = await stack.run(
      "client",
      `for _ in $(seq 10); do timeout 3 bash -c '${get(address, port)}'; done`,
    );
    assert.equal(text.match(/^HTTP\S+ 200 OK/gm)?.length, 10, `${address}: ${text}`);
  }

  function get(address: string, port: number): string {
    const request = String.raw`GET / HTTP/1.0\r\nHost: demo.test\r\n\r\n`;
    return `exec 3<>/dev/tcp/${address}/${String(port)} && printf "${request}" >&3 && cat <&3`;
  }

  async function read<T>(what: string): Promise<T> {
    return JSON.parse(await stack.run("cp1", `${kubectl} get ${what} -o json`)) as T;
  }

  function apply(object: object): Promise<unknown> {
    return stack.runner("cp1").run(`${kubectl} apply -f -`, { stdin: JSON.stringify(object) });
  }
});

describe("a dual-stack LocalCluster", function () {
  this.timeout(600_000);
  let stack: MetalStack<object>;

  before(async function () {
    skipWithoutLocalMachines(this);
    stack = await MetalStack.open<object>("dual-local", "dual-stack");
  });

  after(() => stack.close());

  it("serves this computer through the gateway in both families", async () => {
    await stack.up({});

    const gateway = succeed(await stack.pulumi(["stack", "output", "gateway"], {})).stdout.trim();
    for (const address of [gateway, ipv6Of(gateway)])
      await eventually(async () => {
        const { status, text } = await send({ address, url: "http://demo.test/" });
        assert.equal(status, 200, text);
      }, 30);
  });
});
