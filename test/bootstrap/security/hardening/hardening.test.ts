import assert from "node:assert/strict";
import { parseFacts } from "../../../../bootstrap/inspection/facts/parse.ts";
import { factsScript } from "../../../../bootstrap/inspection/facts/script.ts";
import { expandCluster, expandHost } from "../../../../bootstrap/security/hardening/expand.ts";
import { fileModes, modesRequest } from "../../../../bootstrap/security/hardening/file-modes.ts";
import { warnOfRejectedPods } from "../../../../bootstrap/security/hardening/rejected-pods.ts";
import type { HostWarning, Operation } from "../../../../bootstrap/core/host/operation.ts";
import { paths } from "../../../../bootstrap/core/host/paths.ts";
import { kubelet } from "../../../../bootstrap/phases/runtime/kubelet.ts";
import type { Cluster } from "../../../../clusters/cluster.ts";
import { defineCluster } from "../../../../clusters/define-cluster.ts";
import type { ComponentSettings } from "../../../../clusters/settings/control-plane.ts";
import { KeelsonError } from "../../../../internal/errors.ts";
import type { KubeClient } from "../../../../internal/kube/client.ts";
import { controlPlaneProblems } from "../../../support/clusters/setting-problems.ts";
import { blankView, cluster, clusterHost, viewOf } from "../../../support/bootstrap/bootstrap.ts";
import { SimulatedHost } from "../../../support/bootstrap/simulated-host.ts";

const hardened: Cluster = { ...cluster, hardening: "cis" };
const oidc = { issuer: "https://id.example.com", clientId: "kubernetes" };

function expandedWith(apiServer: ComponentSettings, base = hardened) {
  const { cluster: expanded, files } = expandCluster({ ...base, controlPlane: { apiServer } });
  const { extraArgs = {}, extraVolumes = [] } = expanded.controlPlane?.apiServer ?? {};
  const names = Object.keys(files).map((path) => /(\w+)-\w+\.yaml$/.exec(path)?.[1]);
  return { flags: extraArgs, volumes: extraVolumes.map(({ name }) => name), names };
}

describe("hardening", () => {
  it("changes nothing in a cluster without it", () => {
    const host = clusterHost("controlPlane");

    assert.equal(expandCluster(cluster).cluster, cluster);
    assert.deepEqual(expandHost(host, cluster), host);
    assert.deepEqual(modesRequest(cluster, "controlPlane"), {});
    assert.deepEqual(fileModes.plan(blankView("worker")), []);
  });

  it("only warns if the API stops responding while it checks the pods of several namespaces", async () => {
    const items = ["shop", "blog"].map((name) => ({ metadata: { name } }));
    const request = ({ method = "GET" }) =>
      method === "GET"
        ? Promise.resolve({ items })
        : Promise.reject(new KeelsonError("KEELSON_API_UNAVAILABLE", "Cannot patch: no answer"));
    const warnings: string[] = [];
    const onWarning = ({ message }: HostWarning) => warnings.push(message);
    const operation = { signal: new AbortController().signal, onWarning } as unknown as Operation;

    await warnOfRejectedPods(operation, hardened, [undefined], (ask) =>
      ask({ request } as unknown as KubeClient),
    );

    assert.match(warnings.join(), /^cannot tell whether the running pods meet Pod Security: .*2 problems/);
  });

  it("expands into settings that a program could have written, with files that only root reads", () => {
    const { cluster: expanded, files } = expandCluster(hardened);

    assert.deepEqual(controlPlaneProblems(expanded.controlPlane), []);
    assert.deepEqual(
      Object.values(files).map(({ mode }) => mode),
      [0o600, 0o600, 0o600],
    );
  });

  it("lets the program's own flags and kubelet settings win", () => {
    const host = clusterHost("worker", { kubelet: { podPidsLimit: 99 } });

    const { flags, volumes } = expandedWith({ extraArgs: { "audit-log-path": "-", profiling: true } });

    assert.deepEqual([flags["audit-log-path"], flags["profiling"], volumes], ["-", true, ["keelson-config"]]);
    const { podPidsLimit, seccompDefault } = expandHost(host, hardened).kubelet ?? {};
    assert.deepEqual([podPidsLimit, seccompDefault], [99, true]);
  });

  for (const [flag, value, left] of [
    ["audit-policy-file", "/own", ["authentication", "admission"]],
    ["admission-control-config-file", "/own", ["authentication", "audit"]],
    ["authentication-config", "/own", ["admission", "audit"]],
    ["oidc-issuer-url", "https://id.example.com", ["admission", "audit"]],
    ["anonymous-auth", true, ["admission", "audit"]],
  ] as const) {
    it(`leaves out the file that conflicts with the program's ${flag}`, () => {
      assert.deepEqual(expandedWith({ extraArgs: { [flag]: value } }).names, left);
    });
  }

  it("enables no admission plugin that the program disables or cannot have configured", () => {
    const extraArgs = {
      "disable-admission-plugins": "DenyServiceExternalIPs",
      "admission-control-config-file": "/own",
    };

    assert.equal(expandedWith({ extraArgs }).flags["enable-admission-plugins"], "NodeRestriction");
  });

  it("adds the program's admission plugins to its own", () => {
    const extraArgs = { "enable-admission-plugins": "AlwaysPullImages,NodeRestriction" };

    assert.equal(
      expandedWith({ extraArgs }).flags["enable-admission-plugins"],
      "NodeRestriction,DenyServiceExternalIPs,EventRateLimit,AlwaysPullImages",
    );
  });

  it("gives oidc alone only its file, under a path that changes with it", () => {
    const { flags, volumes } = expandedWith({}, { ...cluster, oidc });
    const other = expandedWith({}, { ...cluster, oidc: { ...oidc, clientId: "other" } });

    assert.deepEqual([Object.keys(flags), volumes], [["authentication-config"], ["keelson-config"]]);
    assert.notDeepEqual(other.flags, flags);
  });

  it("restricts only the files that others can read", () => {
    const intents = (config: string, data: string): readonly string[] => {
      const { modes } = parseFacts(
        `\u001emodes\n${paths.kubeletConfig} ${config}\n${paths.etcdData} ${data}\n\u001eend\n`,
        0,
      );
      const view = blankView("controlPlane", { cluster: hardened });
      const facts = {
        ...view.facts,
        ...(modes && { modes }),
        kubernetes: { ...view.facts.kubernetes, kubeletConf: true },
      };
      return fileModes.plan({ ...view, facts }).map(({ intent }) => intent);
    };

    assert.match(
      factsScript({ files: [], units: {}, ...modesRequest(hardened, "controlPlane") }),
      /^MODES='.*etcd'$/m,
    );
    assert.deepEqual(intents("600", "700"), []);
    assert.deepEqual(intents("644", "755"), [
      "set the mode of the kubelet's unit and configuration to 600",
      "set the mode of /var/lib/etcd to 700",
    ]);
  });

  it("does not write the kubelet's unit again because it was restricted", async () => {
    const runner = new SimulatedHost("w1");
    const view = (): ReturnType<typeof viewOf> =>
      viewOf(runner, clusterHost("worker"), { cluster: hardened });
    const { signal } = new AbortController();
    for (const { work } of kubelet.plan(view())) await work({ runner, signal, log: () => undefined });

    for (const path of [paths.kubeletUnit, paths.kubeletDropIn])
      await runner.write(path, runner.files.get(path) ?? "", { mode: 0o600 });

    assert.deepEqual(kubelet.plan(view()), []);
  });

  for (const [what, spec, message] of [
    ["another level", { hardening: "CIS" as "cis" }, /hardening: .*"cis"/],
    [
      "oidc beside OIDC flags",
      { oidc, controlPlane: { apiServer: { extraArgs: { "oidc-client-id": "x" } } } },
      /oidc-client-id: cannot be combined/,
    ],
    [
      "oidc with the service accounts' issuer",
      { oidc, controlPlane: { apiServer: { extraArgs: { "service-account-issuer": oidc.issuer } } } },
      /is also an issuer in "oidc"/,
    ],
  ] as const) {
    it(`rejects ${what}`, () => {
      const hosts = { cp1: { role: "controlPlane", address: "10.0.0.11" } } as const;

      assert.throws(() => defineCluster({ name: "edge", kubernetes: "1.35.4", hosts, ...spec }), message);
    });
  }
});
