import assert from "node:assert/strict";
import fc from "fast-check";
import { blankFacts } from "../../../../bootstrap/inspection/facts/blank.ts";
import { checkHost, checkAcrossHosts } from "../../../../bootstrap/inspection/preflight/check-host.ts";
import type { PreflightInput } from "../../../../bootstrap/inspection/preflight/input.ts";
import { afterReset } from "../../../../bootstrap/nodes/reset/after-reset.ts";
import type { HostFacts } from "../../../../clusters/facts.ts";
import { cluster, clusterHost, identity } from "../../../support/bootstrap/bootstrap.ts";

const ourCa = "a".repeat(64);
const owner = {
  clusterId: identity.clusterId,
  clusterName: "edge",
  nodeName: "cp1",
  kubernetes: "1.35.4",
  role: "controlPlane",
} as const;

function check(facts: Partial<HostFacts>, changes: Partial<PreflightInput> = {}): readonly string[] {
  const host = clusterHost("controlPlane");
  const input = { cluster, clusterId: identity.clusterId, caSha256: ourCa, host, ...changes };
  return checkHost({ ...input, facts: { ...blankFacts(host), ...facts } }).map(({ code }) => code);
}

function kubernetes(changes: Partial<HostFacts["kubernetes"]>): Pick<HostFacts, "kubernetes"> {
  return { kubernetes: { ...blankFacts({ name: "cp1" }).kubernetes, ...changes } };
}

describe("checkHost", () => {
  it("finds nothing wrong with a blank host", () => {
    assert.deepEqual(check({}), []);
  });

  const cases: readonly (readonly [string, Partial<HostFacts>, string])[] = [
    ["of another cluster's owner", { owner: { ...owner, clusterId: "west-1" } }, "KEELSON_HOST_OWNED"],
    ["that is the cluster's worker already", { owner: { ...owner, role: "worker" } }, "KEELSON_HOST_OWNED"],
    [
      "with another cluster's authority",
      kubernetes({ caSha256: "b".repeat(64) }),
      "KEELSON_HOST_FOREIGN_CLUSTER",
    ],
    ["with etcd data and no owner", kubernetes({ etcdData: true }), "KEELSON_HOST_FOREIGN_CLUSTER"],
    [
      "with static pods and no owner",
      kubernetes({ manifests: ["etcd.yaml"] }),
      "KEELSON_HOST_FOREIGN_CLUSTER",
    ],
    [
      "of ours with another authority",
      { owner, ...kubernetes({ caSha256: "b".repeat(64) }) },
      "KEELSON_IDENTITY_MISMATCH",
    ],
    ["with a taken port", { listening: [{ port: 6443, process: "nginx" }] }, "KEELSON_HOST_PORT_TAKEN"],
    ["whose kernel is too old for kube-proxy", { kernel: "5.10.0-33-amd64" }, "KEELSON_HOST_UNSUPPORTED"],
    ["with too little memory", { memoryMiB: 1024 }, "KEELSON_HOST_TOO_SMALL"],
    ["without a memory cgroup", { lacksMemoryCgroup: true }, "KEELSON_HOST_MISSING_CAPABILITY"],
    ["with one processor", { cpus: 1 }, "KEELSON_HOST_TOO_SMALL"],
    [
      "with a full disk",
      { disks: [{ path: "/var/lib", device: "/dev/vda", sizeMiB: 9000, freeMiB: 900 }] },
      "KEELSON_HOST_TOO_SMALL",
    ],
    ["whose clock is far behind", { clockOffsetMs: -301_000 }, "KEELSON_HOST_CLOCK_SKEW"],
    [
      "that does not know localhost",
      { names: { localhost: [], nameservers: [], upstream: "" } },
      "KEELSON_HOST_UNSUPPORTED",
    ],
    ["of another architecture", { arch: "riscv64" }, "KEELSON_HOST_UNSUPPORTED"],
    ["without systemd", { systemd: false }, "KEELSON_HOST_UNSUPPORTED"],
    ["without VXLAN", { kernelFeatures: { vxlan: "missing" } }, "KEELSON_HOST_MISSING_CAPABILITY"],
    [
      "without apt and without the commands",
      { packages: { manager: "none", interrupted: false, holders: [] } },
      "KEELSON_HOST_NO_PACKAGES",
    ],
    [
      "in the pod range",
      { addresses: [address("10.0.0.11", 24), address("10.244.3.1", 24)] },
      "KEELSON_NETWORK_OVERLAP",
    ],
    [
      "with a route into the service range",
      { routes: [{ destination: "10.96.0.0/12", interface: "eth0" }] },
      "KEELSON_NETWORK_OVERLAP",
    ],
    ["without its node address", { addresses: [address("10.0.0.99", 24)] }, "KEELSON_INVALID_INPUT"],
    [
      "with a containerd of its own",
      { units: { "containerd.service": { active: true, enabled: true, stale: false } } },
      "KEELSON_HOST_UNSUPPORTED",
    ],
  ];
  for (const [what, facts, code] of cases) {
    it(`refuses a host ${what}`, () => {
      assert.deepEqual(check(facts), [code]);
    });
  }

  for (const [what, cni, destination, first, repeated] of [
    ["a route to pods", "none", "10.244.1.0/24", "reboot", "accepted"],
    ["a route to Services", "none", "10.96.0.0/24", "reboot", "accepted"],
    ["a route that contains the pod range", "none", "10.244.0.0/14", "refused", "refused"],
    ["a route into the pod range", "canal", "10.244.1.0/24", "refused", "refused"],
  ] as const) {
    it(`tells whether a CNI plugin may have left ${what}, with cni "${cni}"`, () => {
      const host = clusterHost("worker");
      const facts = { ...blankFacts(host), routes: [{ destination, interface: "cilium_host" }] };
      const network = { ...cluster.network, cni };
      const input = {
        cluster: { ...cluster, network },
        clusterId: identity.clusterId,
        caSha256: ourCa,
        host,
        facts,
      };

      const outcomes = [false, true].map((isInspected) => {
        const [problem] = checkHost({ ...input, isInspected });
        if (problem === undefined) return "accepted";
        assert.equal(problem.code, "KEELSON_NETWORK_OVERLAP");
        return problem.fix?.includes("reboot the host") ? "reboot" : "refused";
      });

      assert.deepEqual(outcomes, [first, repeated]);
    });
  }

  it("refuses a node address in the pod range right before a join, also with another CNI plugin", () => {
    const network = { ...cluster.network, cni: "none", podCidr: "10.0.0.0/16" } as const;
    const facts = { addresses: [address("10.0.0.11", 24)] };

    assert.deepEqual(check(facts, { cluster: { ...cluster, network }, isInspected: true }), [
      "KEELSON_NETWORK_OVERLAP",
    ]);
  });

  it("accepts a running host of the cluster with its own ports, networks and CA", () => {
    const listening = ["kube-apiserver", "etcd", "kubelet"].map((process, index) => ({
      port: [6443, 2379, 10250][index] ?? 0,
      process,
    }));
    const addresses = [address("10.0.0.11", 24), { ...address("10.244.0.0", 32), interface: "flannel.1" }];
    const routes = [{ destination: "10.244.1.0/24", interface: "flannel.1" }];
    assert.deepEqual(
      check({ owner, listening, addresses, routes, ...kubernetes({ caSha256: ourCa, etcdData: true }) }),
      [],
    );
  });

  it("accepts the port of an exiting process on a host of the cluster, also when it predicts a reset", () => {
    const listening = [6443, 2379, 10250].map((port) => ({ port, process: "" }));
    const facts = { ...blankFacts(clusterHost("controlPlane")), owner, listening };

    assert.deepEqual(check(facts), []);
    assert.deepEqual(check(afterReset(facts, cluster.network)), []);
  });

  it("refuses an unknown listener on a new host, and another program on a host of the cluster", () => {
    const host = clusterHost("controlPlane");
    const facts = { ...blankFacts(host), listening: [{ port: 6443, process: "" }] };
    const [problem] = checkHost({ cluster, clusterId: identity.clusterId, caSha256: ourCa, host, facts });

    assert.equal(problem?.message, "an unknown process listens on port 6443, which Kubernetes needs");
    assert.deepEqual(check({ owner, listening: [{ port: 6443, process: "nginx" }] }), [
      "KEELSON_HOST_PORT_TAKEN",
    ]);
  });

  it("tells which address a host has that the cluster's policy would pick", () => {
    const host = { ...clusterHost("controlPlane"), nodeAddress: "203.0.113.5" };
    const network = { ...cluster.network, nodeAddresses: { cidr: "10.0.0.0/8" } };
    const addresses = [address("203.0.113.5", 24), { ...address("10.0.0.11", 24), interface: "eth1" }];
    const input = { clusterId: identity.clusterId, caSha256: ourCa, host };
    const facts = { ...blankFacts(host), addresses };
    const [problem] = checkHost({ ...input, cluster: { ...cluster, network }, facts });

    assert.match(
      problem?.message ?? "",
      /does not match network\.nodeAddresses \(10\.0\.0\.0\/8\): set nodeAddress to 10\.0\.0\.11$/,
    );
  });

  it("advises a way to rename a host that leaves etcd an odd number of members", () => {
    const fixFor = (role: "controlPlane" | "worker"): string => {
      const host = clusterHost(role);
      const facts = { ...blankFacts(host), owner: { ...owner, role, nodeName: "former" } };
      return (
        checkHost({ cluster, clusterId: identity.clusterId, caSha256: ourCa, host, facts })[0]?.fix ?? ""
      );
    };

    assert.match(fixFor("controlPlane"), /replace the host with another/);
    assert.match(fixFor("worker"), /remove the host in one run/);
  });

  it("reports everything that is wrong at once", () => {
    const codes = check({ memoryMiB: 100, arch: "arm", owner: { ...owner, clusterId: "x" } });
    assert.deepEqual(
      new Set(codes),
      new Set(["KEELSON_HOST_TOO_SMALL", "KEELSON_HOST_UNSUPPORTED", "KEELSON_HOST_OWNED"]),
    );
  });
});

describe("a host on which others live", () => {
  const rke2 = ["rke2 9345", "kube-apiserver 6443", "etcd 2379", "kubelet 10250"];
  const listening = (entries: readonly string[]): HostFacts["listening"] =>
    entries.map((entry) => {
      const [process = "", port] = entry.split(" ");
      return { process, port: Number(port) };
    });
  const messages = (role: "controlPlane" | "worker", facts: Partial<HostFacts>): readonly string[] => {
    const host = clusterHost(role);
    const input = { cluster, clusterId: identity.clusterId, caSha256: ourCa, host };
    return checkHost({ ...input, facts: { ...blankFacts(host), ...facts } }).map(
      ({ code, message }) => `${code} ${message}`,
    );
  };

  it("is refused once, with all that runs there, if that is a cluster without keelson's mark", () => {
    for (const role of ["controlPlane", "worker"] as const) {
      const [found, ...more] = messages(role, { listening: listening(rke2) });

      assert.match(found ?? "", /^KEELSON_HOST_FOREIGN_CLUSTER runs (etcd, )?kube-apiserver, kubelet, which/);
      assert.deepEqual(more, []);
    }
  });

  it("is refused with keelson's mark too, if its kubelet is another distribution's", () => {
    const facts = { owner, listening: listening(rke2), ...kubernetes({ strangers: ["kubelet", "rke2"] }) };

    assert.deepEqual(messages("controlPlane", facts), [
      "KEELSON_HOST_FOREIGN_CLUSTER runs kubelet, rke2, which keelson did not start",
    ]);
  });

  it("accepts an unrelated etcd on a worker, but not on a control plane host", () => {
    const facts = {
      listening: listening(["etcd 2379", "etcd 2380", "postgres 5432"]),
      ...kubernetes({ former: ["/var/lib/etcd/default"] }),
    };

    assert.deepEqual(messages("worker", facts), []);
    assert.match(messages("controlPlane", facts).join(), /FOREIGN_CLUSTER runs etcd/);
    assert.match(
      messages("controlPlane", { ...facts, listening: [] }).join(),
      /FOREIGN_CLUSTER has etcd data \(\/var\/lib\/etcd\/default\)/,
    );
  });
});

describe("a host of another cluster", () => {
  const dev = { project: "shop", stack: "dev" };
  const others = { ...owner, clusterId: "edge-9999", clusterName: "west" };
  const judgeFor = (note: HostFacts["owner"]): readonly (string | undefined)[] => {
    const host = clusterHost("controlPlane");
    const input = { cluster, clusterId: identity.clusterId, caSha256: ourCa, host, owner: dev };
    const facts = { ...blankFacts(host), ...(note && { owner: note }) };
    return checkHost({ ...input, facts }).flatMap(({ message, fix }) => [message, fix]);
  };

  it("is refused with the owning stack and a hint that the wrong stack may be selected", () => {
    const [message, fix] = judgeFor({ ...others, project: "shop", stack: "prod" });

    assert.equal(message, 'belongs to cluster "west" (edge-9999) of stack "prod" of project "shop"');
    assert.match(fix ?? "", /^Check that you selected the right stack\. /);
  });

  it("is refused without advice to dismantle the other cluster if its owner record names no stack", () => {
    const [message, fix] = judgeFor(others);

    assert.equal(message, 'belongs to cluster "west" (edge-9999)');
    assert.match(fix ?? "", /^Check that you are running the right stack/);
  });

  it("is told to be of this very stack", () => {
    assert.match(judgeFor({ ...others, ...dev })[0] ?? "", /, which this stack created earlier$/);
  });

  it("is refused if a newer release changed it", () => {
    const [message] = judgeFor({ ...owner, format: 99 });

    assert.match(message ?? "", /newer keelson release/);
  });
});

describe("checkAcrossHosts", () => {
  it("finds clones by their machine-ids and names, and not by the UUID of a series of boards", () => {
    const board = {
      ...blankFacts({ name: "a" }),
      machineId: "m1",
      productUuid: "03000200-0400-0500-0006-000700080009",
    };
    const messages = (other: Partial<HostFacts>): readonly string[] =>
      checkAcrossHosts({ a: board, b: { ...board, ...other } }).map(({ message }) => message);

    assert.deepEqual(messages({ hostname: "b", machineId: "m2" }), []);
    assert.deepEqual(messages({ hostname: "b" }), ['has the same machine-id as "a" ("m1")']);
    assert.deepEqual(messages({ machineId: "m2" }), ['has the same hostname as "a" ("a")']);
  });

  it("names exactly the clocks that are far from the fleet's median", () => {
    const far = fc.oneof(fc.integer({ min: 31_000, max: 1e9 }), fc.integer({ min: -1e9, max: -31_000 }));
    fc.assert(
      fc.property(
        fc.array(fc.integer({ min: -900, max: 900 }), { minLength: 3, maxLength: 9 }),
        far,
        (near, wrong) => {
          const named = [...near, wrong].map((clockOffsetMs, index) => {
            const name = `h${String(index)}`;
            return [name, { ...blankFacts({ name }), clockOffsetMs }] as const;
          });
          const found = checkAcrossHosts(Object.fromEntries(named));
          assert.deepEqual(
            found.map(({ where, code }) => [where, code]),
            [[`h${String(near.length)}`, "KEELSON_HOST_CLOCK_SKEW"]],
          );
        },
      ),
    );
  });
});

function address(text: string, prefixLength: number): HostFacts["addresses"][number] {
  return { interface: "eth0", address: text, prefixLength, mtu: 1500 };
}
