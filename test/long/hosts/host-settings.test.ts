import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { resetHosts } from "../../../bootstrap/index.ts";
import type { HostSpec } from "../../../clusters/define-cluster.ts";
import { kubeClient } from "../../../internal/kube/client.ts";
import { podsToEvict } from "../../../internal/kube/pods-to-evict.ts";
import { unreadyPods } from "../../../internal/kube/unready-pods.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { defaultKubernetes } from "../../../internal/toolchain/index.ts";
import { HaFleet } from "../../support/clusters/ha-fleet.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

const kubectl = "/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf";

describe("the settings of running hosts", function () {
  this.timeout(600_000);
  let fleet: HaFleet;

  before(async function () {
    skipWithoutLocalMachines(this);
    fleet = await HaFleet.open("hostsettings");
    await fleet.boot("cp1", "w1");
    await fleet.apply(["cp1"]);
    assert.deepEqual((await fleet.apply(["cp1"])).intents, [], "a new cluster has nothing to change");
  });

  after(() => fleet.close());

  it("give registry credentials only to containerd, which sends them to the mirror", async () => {
    const asked: string[] = [];
    const server = createServer((request, response) => {
      asked.push(`${request.url ?? ""} ${request.headers.authorization ?? "nobody"}`);
      response.writeHead(404).end();
    });
    const host = fleet.endpoint.external;
    await new Promise<void>((resolve) => server.listen(0, host, resolve));
    const { port } = server.address() as AddressInfo;
    const auth = { username: "robot", password: "hunter2-of-the-test" };
    fleet.spec = {
      registries: { "registry.test": { mirrors: [{ url: `http://${host}:${String(port)}`, auth }] } },
    };
    await fleet.run(
      "w1",
      "mkdir -p /etc/containerd/certs.d/theirs.test && echo '# theirs' >/etc/containerd/certs.d/theirs.test/hosts.toml",
    );
    try {
      const { intents } = await fleet.apply(["cp1"]);
      const everybody = ["cp1", "w1"].map(
        (name) => `${name}: configure containerd for the registries registry.test`,
      );
      assert.deepEqual([...intents].sort(), everybody.sort());
      const pod = { spec: { nodeName: "w1" } };
      await fleet.run(
        "cp1",
        `${kubectl} run pull --image=registry.test/app:1 --overrides='${JSON.stringify(pod)}'`,
      );
      const token = Buffer.from(`${auth.username}:${auth.password}`).toString("base64");
      await waitFor({
        what: "containerd to ask the mirror",
        deadlineMs: 60_000,
        probe: () => Promise.resolve(asked.some((line) => line.endsWith(`Basic ${token}`)) || undefined),
        diagnose: () => Promise.resolve(asked.join("; ")),
      });
      assert.equal(
        await fleet.run("w1", "stat -c %a /etc/containerd/certs.d/registry.test/hosts.toml"),
        "600\n",
      );
      const seen = await fleet.run(
        "w1",
        `journalctl --no-pager | grep -cF -e ${auth.password} -e ${token} || true`,
      );
      assert.equal(seen.trim(), "0");
    } finally {
      server.close();
    }
    fleet.spec = {};
    await fleet.apply(["cp1"]);
    assert.equal(await fleet.run("w1", "ls /etc/containerd/certs.d"), "theirs.test\n");
    assert.deepEqual((await fleet.apply(["cp1"])).intents, []);
  });

  it("configure and remove an authenticated HTTP proxy for containerd", async () => {
    const asked: string[] = [];
    const server = createServer();
    server.on("connect", ({ url, headers }, socket) => {
      asked.push(`${url ?? ""} ${headers["proxy-authorization"] ?? "nobody"}`);
      socket.end("HTTP/1.1 502 Bad Gateway\r\n\r\n");
    });
    const host = fleet.endpoint.external;
    await new Promise<void>((resolve) => server.listen(0, host, resolve));
    const { port } = server.address() as AddressInfo;
    const password = "hunter2-of-the-proxy";
    const http = `http://ops:${password}@${host}:${String(port)}`;
    fleet.spec = { proxy: { http, https: http } };
    try {
      const { intents } = await fleet.apply(["cp1"]);
      const each = ["cp1", "w1"].flatMap((name) => [
        `${name}: restart containerd`,
        `${name}: write the HTTP proxy settings in /etc/keelson/proxy.env`,
      ]);
      assert.deepEqual([...intents].sort(), each);
      const pod = { spec: { nodeName: "w1" } };
      await fleet.run(
        "cp1",
        `${kubectl} run proxied --image=registry.proxied.test/app:1 --overrides='${JSON.stringify(pod)}'`,
      );
      const token = Buffer.from(`ops:${password}`).toString("base64");
      const expected = `registry.proxied.test:443 Basic ${token}`;
      await waitFor({
        what: "containerd to ask the proxy",
        deadlineMs: 60_000,
        probe: () => Promise.resolve(asked.includes(expected) || undefined),
        diagnose: () => Promise.resolve(asked.join("; ")),
      });
      assert.equal(await fleet.run("w1", "stat -c %a /etc/keelson/proxy.env"), "600\n");
      assert.equal(
        await fleet.run("w1", `systemctl show containerd | grep -cF -e ${password} -e ${token} || true`),
        "0\n",
      );
    } finally {
      server.close();
    }
    fleet.spec = {};
    await fleet.run("cp1", `${kubectl} delete pod proxied --now`);
    const { intents } = await fleet.apply(["cp1"]);
    const each = ["cp1", "w1"].flatMap((name) => [
      `${name}: clear the HTTP proxy settings in /etc/keelson/proxy.env`,
      `${name}: restart containerd`,
    ]);
    assert.deepEqual([...intents].sort(), each);
    assert.equal(await fleet.run("w1", "cat /etc/keelson/proxy.env"), "");
    assert.deepEqual((await fleet.apply(["cp1"])).intents, []);
  });

  it("manage files on hosts, and restore the originals on removal", async () => {
    await fleet.run("w1", "echo before >/etc/motd.test");
    fleet.hostSpecs = { w1: { files: { "/etc/motd.test": { content: "ours\n", mode: 0o640 } } } };
    assert.deepEqual((await fleet.apply(["cp1"])).intents, ["w1: write /etc/motd.test"]);
    assert.equal(await fleet.run("w1", "cat /etc/motd.test; stat -c %a /etc/motd.test"), "ours\n640\n");
    assert.deepEqual((await fleet.apply(["cp1"])).intents, []);
    await fleet.run("w1", "echo drifted >/etc/motd.test");
    assert.deepEqual((await fleet.apply(["cp1"])).intents, ["w1: write /etc/motd.test"]);
    fleet.hostSpecs = {};
    assert.deepEqual((await fleet.apply(["cp1"])).intents, ["w1: remove /etc/motd.test"]);
    assert.equal(await fleet.run("w1", "cat /etc/motd.test"), "before\n");
    assert.deepEqual((await fleet.apply(["cp1"])).intents, []);
  });

  describe("with hooks", () => {
    const log = "/root/hooks.log";
    const secret = "hunter2-of-the-hook";
    const file = "/etc/hooked.test";
    const before = 'w1: run hook "a-before" before files';
    const after = 'w1: run hook "b-after" after files';

    function declare(content: string, script: string, timeoutSeconds?: number): void {
      const hooks = {
        "a-before": {
          before: "files" as const,
          script: `: ${secret}; echo "before $(cat ${file} 2>/dev/null) $KEELSON_HOST $KEELSON_ROLE" >>${log}`,
        },
        "b-after": { after: "files" as const, script, ...(timeoutSeconds && { timeoutSeconds }) },
      };
      fleet.hostSpecs = { w1: { files: { [file]: { content } }, hooks } };
    }

    async function refused(expected: RegExp): Promise<void> {
      await assert.rejects(fleet.apply(["cp1"]), (error: Error) => {
        console.log(error.message);
        assert.match(error.message, expected);
        return true;
      });
    }

    it("run the hooks around a change, and retry only the one that failed", async () => {
      const failing = `echo "after $(cat ${file})" >>${log}; [ -e /root/allowed ] || { echo "no leave yet"; exit 3; }`;
      declare("one\n", failing);
      assert.deepEqual((await fleet.apply(["cp1"], { preview: true })).intents, [
        before,
        `w1: write ${file}`,
        after,
      ]);
      await refused(
        /hook "b-after" after files on w1: it ended with exit code 3; last log lines:\nno leave yet/,
      );
      assert.deepEqual((await fleet.apply(["cp1"], { preview: true })).intents, [after]);

      await fleet.run("w1", "touch /root/allowed");
      assert.deepEqual((await fleet.apply(["cp1"])).intents, [after]);

      assert.equal(await fleet.run("w1", `cat ${log}`), "before  w1 worker\nafter one\nafter one\n");
      assert.deepEqual((await fleet.apply(["cp1"])).intents, []);
    });

    it("kill a hook that times out, including its child processes", async () => {
      declare("two\n", `sleep 98765 & echo begun; sleep 98765`, 2);
      await refused(/hook "b-after" after files on w1: it did not end within 2 s; last log lines:\nbegun/);
      assert.equal(await fleet.run("w1", "pgrep -fc '^sleep 9876[5]' || true"), "0\n");
    });

    it("rerun a hook that was interrupted", async () => {
      declare("two\n", `echo "cut off" >>${log}; sleep 98765`);
      const stop = new AbortController();
      const cut = fleet.apply(["cp1"], { signal: stop.signal });
      await waitFor({
        what: "the hook to begin",
        deadlineMs: 60_000,
        probe: async () => (await fleet.run("w1", `tail -n 1 ${log}`)).startsWith("cut off") || undefined,
      });
      stop.abort();
      await assert.rejects(cut, { code: "KEELSON_ABORTED" });

      declare("two\n", `echo "in the end" >>${log}`);
      assert.deepEqual((await fleet.apply(["cp1"])).intents, [after]);
      assert.equal(
        await fleet.run("w1", `tail -n 1 ${log}; pgrep -fc '^sleep 9876[5]' || true`),
        "in the end\n0\n",
      );
    });

    it("leave no hook scripts on the host", async () => {
      assert.equal(
        await fleet.run("w1", "ls -A /run/keelson/hooks /etc/keelson/due-hooks | grep -v '^$'"),
        "/etc/keelson/due-hooks:\n/run/keelson/hooks:\n",
      );
      const seen = await fleet.run(
        "w1",
        `journalctl --no-pager | grep -cF ${secret} || true; grep -rlF ${secret} /etc /run/keelson /var/lib/keelson || true`,
      );
      assert.equal(seen, "0\n");
      fleet.hostSpecs = {};
      assert.deepEqual((await fleet.apply(["cp1"])).intents, [
        'w1: forget hooks "a-before", "b-after"',
        `w1: remove ${file}`,
      ]);
    });
  });

  it("remove labels and taints that the program drops, and keep those of others", async () => {
    const marks = {
      labels: { tier: "general" },
      taints: [{ key: "dedicated", effect: "NoSchedule" as const }],
    };
    fleet.hostSpecs = { w1: marks };
    await fleet.apply(["cp1"]);
    await fleet.run(
      "cp1",
      `${kubectl} label node w1 theirs=yes && ${kubectl} taint node w1 theirs:NoSchedule`,
    );
    fleet.hostSpecs = {};
    assert.deepEqual((await fleet.apply(["cp1"])).intents, [
      "hostsettings: update the admission policies for nodes: keelson-kubelet-nodes",
      "w1: update Node w1: labels -tier; taints theirs",
    ]);
    const node = await fleet.run(
      "cp1",
      `${kubectl} get node w1 -o jsonpath='{.metadata.labels} {.spec.taints}'`,
    );
    assert.match(node, /"theirs":"yes".*"key":"theirs"/s);
    assert.doesNotMatch(node, /tier|dedicated/);
    assert.deepEqual((await fleet.apply(["cp1"])).intents, []);
  });

  describe("with an image override", () => {
    /** Nothing listens there. */
    const image = "localhost:1/kube-proxy:patched";
    const usual = `registry.k8s.io/kube-proxy:v${defaultKubernetes}`;
    const pods = `${kubectl} -n kube-system get pods`;
    const running = (): Promise<string> =>
      fleet.run("cp1", `${pods} -l k8s-app=kube-proxy -o 'jsonpath={..spec.containers[0].image}'`);

    before(() => {
      fleet.spec = { images: { kubeProxy: image } };
    });

    it("refuse it if no node can pull it, and keep the add-on running", async () => {
      await assert.rejects(fleet.apply(["cp1"]), {
        message: /Cannot pull image .*localhost:1/,
        fix: /images\.kubeProxy/,
      });

      assert.equal(await running(), `${usual} ${usual}`);
    });

    it("roll it out once the nodes have it", async () => {
      for (const host of ["cp1", "w1"])
        await fleet.run(host, `/usr/local/bin/ctr -n k8s.io images tag ${usual} ${image}`);

      await fleet.apply(["cp1"]);

      assert.equal(await running(), `${image} ${image}`);
      assert.doesNotMatch(await fleet.run("cp1", pods), /image-check/);
    });
  });

  describe("with a pool of two workers", () => {
    const workers = ["w1", "w2"];
    const folder = "/etc/containerd/conf.d";
    const runtime = "[plugins.'io.containerd.cri.v1.runtime'";
    const sandbox = `version = 3\n${runtime}.containerd.runtimes.sandbox]\nruntime_type = "io.containerd.runc.v2"\n`;
    const declared = {
      // The hosts have procps already. Of the last package, they need no equivalent.
      packages: ["procps", "socat", { apt: "ethtool", dnf: "other-name" }, { zypper: "only-there" }],
      // The machines share this computer's kernel, so the module is built in and the sysctls are the network namespace's.
      kernelModules: ["printk"],
      sysctls: { "net.core.somaxconn": 2345, "net.ipv4.tcp_rmem": "4096  131072 7000000" },
      containerd: { sandbox },
    } satisfies Partial<HostSpec>;
    const readSysctls = "sysctl -n net.core.somaxconn net.ipv4.tcp_rmem";
    const declaredSysctls = "2345\n4096\t131072\t7000000\n";
    const readPackages =
      "dpkg-query -W -f '${Package} ${db:Status-Status}\\n' ethtool procps socat 2>/dev/null | grep ' installed'";
    const readContainerd = "systemctl show -p MainPID --value containerd";
    const readInhibitors = "systemd-inhibit --list --no-legend | cut -d ' ' -f 1";
    let originalSysctls: string;
    let pause: string;

    const onBoth = (command: string): Promise<string[]> =>
      Promise.all(workers.map((name) => fleet.run(name, command)));
    const get = (what: string, path: string): Promise<string> =>
      fleet.run("cp1", `${kubectl} get ${what} -o 'jsonpath=${path}'`);
    const until = (what: string, holds: () => Promise<boolean>): Promise<true> =>
      waitFor({ what, deadlineMs: 120_000, probe: async () => (await holds()) || undefined });

    async function apply(pool: Partial<HostSpec>, preview = false): Promise<readonly string[]> {
      fleet.hostSpecs = { w1: pool, w2: pool };
      return (await fleet.apply(["cp1"], { preview })).intents.toSorted();
    }

    async function startPod(name: string, container: object, namespace = "default"): Promise<void> {
      const spec = {
        nodeName: "w2",
        containers: [{ name, image: pause, imagePullPolicy: "Never", ...container }],
      };
      const pod = { apiVersion: "v1", kind: "Pod", metadata: { name, namespace }, spec };
      await fleet.run("cp1", `${kubectl} create -f -`, { stdin: JSON.stringify(pod) });
    }

    before(async () => {
      fleet.spec = {};
      await fleet.boot("w2");
      // What Ubuntu's unattended-upgrades installs.
      await fleet.run(
        "w2",
        "mkdir -p /usr/lib/systemd/logind.conf.d && printf '[Login]\\nInhibitDelayMaxSec=30\\n' >/usr/lib/systemd/logind.conf.d/unattended-upgrades-logind-maxdelay.conf && systemctl restart systemd-logind",
      );
      fleet.workers = workers;
      await apply({});
      await onBoth(
        "mkdir -p /etc/modprobe.d && echo 'blacklist keelson-banned' >/etc/modprobe.d/banned.conf",
      );
      // A local machine has no /sys/module, so only modprobe's index can tell that a module is built in.
      await onBoth(`mkdir -p "/lib/modules/$(uname -r)" && cd "/lib/modules/$(uname -r)" &&
echo kernel/printk.ko >modules.builtin && touch modules.order modules.builtin.modinfo && depmod`);
      originalSysctls = await fleet.run("w2", readSysctls);
      pause = (await fleet.run("w2", "/usr/local/bin/ctr -n k8s.io images ls -q | grep -m 1 /pause:")).trim();
      await startPod("slow", { lifecycle: { preStop: { sleep: { seconds: 5 } } } });
      await until("the pod to run", async () => (await get("pod slow", "{.status.phase}")) === "Running");
    });

    it("apply packages, modules, sysctls and drop-ins to running nodes, whose pods keep running", async () => {
      const container = await get("pod slow", "{..containerID} {..restartCount}");
      const previewed = await apply(declared, true);
      assert.deepEqual(await onBoth(readPackages), Array(2).fill("procps installed\n"));

      assert.deepEqual(await apply(declared), previewed);

      assert.deepEqual(
        await onBoth(readPackages),
        Array(2).fill("ethtool installed\nprocps installed\nsocat installed\n"),
      );
      assert.deepEqual(await onBoth(readSysctls), Array(2).fill(declaredSysctls));
      assert.deepEqual(
        await onBoth("cat /etc/modules-load.d/keelson-declared.conf"),
        Array(2).fill("printk\n"),
      );
      for (const name of workers)
        assert.match(await get(`node ${name}`, "{.status.runtimeHandlers[*].name}"), /sandbox/);
      assert.equal(await get("pod slow", "{..containerID} {..restartCount}"), container);
      assert.deepEqual(await apply(declared), []);
    });

    const refused: readonly (readonly [string, Partial<HostSpec>, RegExp, restarts?: number])[] = [
      [
        "a package that does not exist",
        { packages: [...declared.packages, "no-such-thing"] },
        /Unable to locate package no-such-thing/,
      ],
      [
        "a module that cannot load",
        { kernelModules: ["keelson_absent"] },
        /module "keelson_absent" did not load/,
      ],
      [
        "a blacklisted module",
        { kernelModules: ["printk", "keelson-banned"] },
        /module "keelson-banned" is blacklisted/,
      ],
      [
        "an unknown sysctl",
        { sysctls: { ...declared.sysctls, "net.core.somaxconn": 99, "net.ipv4.unheard_of": 1 } },
        /the kernel has no sysctl "net.ipv4.unheard_of"/,
      ],
      [
        "a value that the kernel rejects",
        { sysctls: { ...declared.sysctls, "net.core.somaxconn": "$(touch /root/ran) 'x" } },
        /the kernel refused "\$\(touch \/root\/ran\) 'x" for sysctl "net.core.somaxconn"/,
      ],
      [
        "a sysctl that cuts the node off",
        { sysctls: { ...declared.sysctls, "net.ipv4.ip_local_reserved_ports": "1024-65535" } },
        /could not reach the API at .* so the change was rolled back/,
      ],
      [
        "a drop-in in files that is not TOML",
        { files: { [`${folder}/broken.toml`]: { content: "[plugins\n" } } },
        /broken\.toml.*containerd rejected the configuration/,
      ],
      [
        "a default runtime that is not installed",
        {
          containerd: {
            sandbox,
            gpu: `version = 3\n${runtime}.containerd.runtimes.runc.options]\nBinaryName = "/usr/bin/gpu-runtime"\n`,
          },
        },
        /the default runtime needs "\/usr\/bin\/gpu-runtime"/,
      ],
      [
        "a drop-in with which containerd does not serve the kubelet",
        { containerd: { sandbox: `version = 3\n${runtime}.containerd]\ndefault_runtime_name = "absent"\n` } },
        /the previous drop-ins were restored; last log lines:\n.*absent/s,
        1,
      ],
      [
        "a drop-in with which the Node is not Ready",
        {
          containerd: { sandbox, network: `version = 3\n${runtime}.cni]\nconf_dir = "/etc/cni/elsewhere"\n` },
        },
        /the Node was not Ready \(.*cni.*so the change was rolled back/,
        1,
      ],
    ];
    for (const [title, change, expected, restarts = 0] of refused) {
      it(`stop at the first node for ${title}, and leave it as it was`, async () => {
        const readState = `${readSysctls} net.ipv4.ip_local_reserved_ports; ls -A /root /etc/keelson/kept 2>/dev/null | grep -x -e ran -e containerd; grep -r '' ${folder} /etc/sysctl.d /etc/modules-load.d /etc/keelson/o[wr]*-*`;
        const [state, processes] = [await onBoth(readState), await onBoth(readContainerd)];

        await assert.rejects(apply({ ...declared, ...change }), (error: Error) => {
          console.log(error.message);
          assert.match(error.message, expected);
          assert.match(error.message, /just failed on "w\d" of the same pool; this host was not changed/);
          return true;
        });

        assert.deepEqual(await onBoth(readState), state);
        const restarted = (await onBoth(readContainerd)).filter((pid) => !processes.includes(pid));
        assert.equal(restarted.length, restarts);
      });
    }

    it("repair drift", async () => {
      await apply(declared);
      await fleet.run(
        "w1",
        "dpkg --remove socat; sysctl -w net.core.somaxconn=7; rm /etc/modules-load.d/keelson-declared.conf",
      );

      assert.deepEqual(await apply(declared), [
        "w1: install packages socat",
        "w1: load kernel modules printk at boot",
        "w1: set sysctls net.core.somaxconn=2345",
      ]);

      assert.match(await fleet.run("w1", readPackages), /socat/);
      assert.equal(await fleet.run("w1", readSysctls), declaredSysctls);
    });

    it("run a new or changed hook on one node after the other, but no unchanged hook on a node of an earlier release", async () => {
      const withHook = (word: string): Partial<HostSpec> => ({
        ...declared,
        hooks: {
          driver: {
            before: "containerd",
            script: `for i in 1 2; do echo "$(date +%s%N) $KEELSON_HOST ${word}" >>/root/driver.log; sleep 1; done`,
          },
        },
      });
      await fleet.run("w2", "rm -r /etc/keelson/hook-digests");

      await apply(withHook("old"));
      await apply(withHook("new"));

      const runs = (await onBoth("cat /root/driver.log")).join("").trim().split("\n").sort();
      const order = runs.map((line) => line.replace(/^\d+ /, "")).join();
      assert.match(order, /^w1 old,w1 old,(w1 new,w1 new,w2 new,w2 new|w2 new,w2 new,w1 new,w1 new)$/);
      assert.deepEqual(await apply(withHook("new")), []);
      await apply(declared);
    });

    it("stop pods gracefully at a reboot, and keep the declared state after it", async () => {
      await startPod("stuck", { image: "registry.test/absent:1" }, "kube-system");
      const stuck = (path: string): Promise<string> => get("-n kube-system pod stuck", path);
      await until(
        "the kubelet to see the pod",
        async () => (await stuck("{..waiting.reason}")) === "ErrImageNeverPull",
      );
      const boot = await get("node w2", "{.status.nodeInfo.bootID}");

      await fleet.run("w2", "systemctl reboot");
      await until("w2 to be back", async () => (await get("node w2", "{.status.nodeInfo.bootID}")) !== boot);

      await until("w2 to answer", async () => (await fleet.run("w2", "echo up")) === "up\n");
      const ending =
        '{.status.conditions[?(@.type=="DisruptionTarget")].reason} {.status.containerStatuses[0].state.terminated.exitCode}';
      assert.equal(await get("pod slow", ending), "TerminationByKubelet 0");
      assert.equal(await stuck("{.status.phase} {.status.reason}"), "Failed Terminated");
      assert.equal(await fleet.run("w2", readSysctls), declaredSysctls);
      await apply(declared);
      const { state, intents } = await fleet.apply(["cp1"]);
      assert.deepEqual(intents, []);
      assert.equal(await fleet.run("w2", readInhibitors), "kubelet\n");
      const client = await kubeClient({ kubeconfig: state.kubeconfig });
      try {
        await until(
          "no system pod to count as unready",
          async () => (await unreadyPods(client, {})).length === 0,
        );
        const evicted = (await podsToEvict(client, "w2")).map(({ metadata }) => metadata.name);
        assert.deepEqual(
          evicted.filter((name) => ["slow", "stuck"].includes(name)),
          [],
        );
      } finally {
        client.close();
      }
    });

    it("undo what is no longer declared, and keep packages that keelson did not install or that others need", async () => {
      const control =
        "Package: theirs\nVersion: 1\nArchitecture: all\nMaintainer: them\nDescription: theirs\nDepends: socat\n";
      await fleet.run(
        "w1",
        "cd /tmp && mkdir -p theirs/DEBIAN && cat >theirs/DEBIAN/control && dpkg-deb -b theirs && dpkg -i theirs.deb",
        { stdin: control },
      );
      fleet.hostSpecs = { w2: declared };

      await fleet.apply(["cp1"]);

      assert.equal(await fleet.run("w1", readPackages), "procps installed\nsocat installed\n");
      assert.equal(await fleet.run("w1", readSysctls), originalSysctls);
      assert.equal(
        await fleet.run(
          "w1",
          `find ${folder} /etc/sysctl.d /etc/modules-load.d -name '*.toml' ! -name 00-local-machine.toml -o -name '*declared*'`,
        ),
        "",
      );
      assert.doesNotMatch(await get("node w1", "{.status.runtimeHandlers[*].name}"), /sandbox/);
      assert.deepEqual((await fleet.apply(["cp1"])).intents, []);
    });

    it("remove the declared state in a reset", async () => {
      const hosts = [{ ...fleet.host("w2"), role: "worker" as const }];

      await resetHosts(fleet.operation(), { clusterId: fleet.identity.clusterId, hosts });

      assert.equal(await fleet.run("w2", readSysctls), originalSysctls);
      assert.equal(
        await fleet.run(
          "w2",
          "find /etc -name '*keelson-declared*' -o -name zz-keelson.conf -o -name sandbox.toml",
        ),
        "",
      );
    });

    it("give a node that joins an older cluster no graceful shutdown, until the cluster opts in", async () => {
      const readPeriod = "grep '^shutdownGracePeriod:' /var/lib/kubelet/config.yaml";
      await fleet.run(
        "cp1",
        `${kubectl} -n kube-system get configmap kubelet-config -o yaml | sed -E 's/^( +shutdownGracePeriod[A-Za-z]*): .*/\\1: 0s/' | ${kubectl} replace -f -`,
      );
      // A node also joins without logind, and with its state declared from the start.
      await fleet.run("w2", "systemctl mask --now systemd-logind");
      fleet.hostSpecs = { w2: declared };

      await fleet.apply(["cp1"]);

      assert.equal(await fleet.run("w2", readPeriod), "shutdownGracePeriod: 0s\n");
      assert.equal(await fleet.run("w2", readSysctls), declaredSysctls);
      assert.match(await get("node w2", "{.status.runtimeHandlers[*].name}"), /sandbox/);

      await fleet.run("w2", "systemctl unmask systemd-logind && systemctl start systemd-logind");
      fleet.spec = { gracefulShutdown: true };
      await fleet.apply(["cp1"]);

      assert.equal(await fleet.run("w2", readPeriod), "shutdownGracePeriod: 45s\n");
      assert.equal(await fleet.run("w2", readInhibitors), "kubelet\n");
      assert.deepEqual((await fleet.apply(["cp1"])).intents, []);
    });
  });
});
