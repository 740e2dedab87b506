import assert from "node:assert/strict";
import { afterReset as predict } from "../../../../bootstrap/nodes/reset/after-reset.ts";
import { blankFacts } from "../../../../bootstrap/inspection/facts/blank.ts";
import { forwardText } from "../../../../bootstrap/inspection/facts/firewall.ts";
import { inhibitDelay } from "../../../../bootstrap/host-config/host-state/inhibit-delay.ts";
import { firstDataMounts } from "../../../../bootstrap/phases/os/data-mounts.ts";
import { firewall } from "../../../../bootstrap/phases/firewall/firewall.ts";
import { networkManager } from "../../../../bootstrap/phases/os/network-manager.ts";
import { swap } from "../../../../bootstrap/phases/os/swap.ts";
import { checkHost } from "../../../../bootstrap/inspection/preflight/check-host.ts";
import { checkOwner } from "../../../../bootstrap/inspection/preflight/check-owner.ts";
import type { HostFacts } from "../../../../clusters/facts.ts";
import { blankView, cluster } from "../../../support/bootstrap/bootstrap.ts";

const afterReset = (facts: HostFacts): HostFacts => predict(facts, cluster.network);
const on = { active: true, enabled: true, stale: false };
const listening = [
  { port: 7443, process: "haproxy" },
  { port: 22, process: "sshd" },
];

describe("the facts of a host after its reset", () => {
  it("have no port taken by the API's balancer, which goes with the cluster", () => {
    const facts = { ...blankFacts({ name: "w1" }), listening, units: { "keelson-balancer.service": on } };
    assert.deepEqual(afterReset(facts).listening, [{ port: 22, process: "sshd" }]);
  });

  it("pass the preflight checks, although the worker has a kubelet and routes to pods now", () => {
    const view = blankView("worker");
    const { clusterId, host } = view;
    const owner = {
      clusterId,
      clusterName: "edge",
      nodeName: host.nodeName,
      role: host.role,
      kubernetes: "1.35.4",
    };
    const routes = [{ destination: cluster.network.podCidr.replace(/\d+$/, "24"), interface: "eth0" }];
    const facts = { ...view.facts, owner, routes, listening: [{ port: 10_250, process: "kubelet" }] };
    const input = { ...view, caSha256: undefined };

    assert.deepEqual(checkOwner({ ...input, facts: afterReset(facts) }), []);
    assert.deepEqual(checkHost({ ...input, facts: afterReset(facts) }), checkHost(input));
  });

  it("lack the host files and registry files that keelson wrote", () => {
    const file = { sha256: "0".repeat(64), mode: "644" };
    const { hostFiles, registries } = afterReset({
      ...blankFacts({ name: "w1" }),
      hostFiles: { found: { "/etc/ours": file, "/etc/other": file }, owned: ["/etc/ours"] },
      registries: { ours: { ...file, isOurs: true }, other: { ...file, isOurs: false } },
    });

    assert.deepEqual(hostFiles, { found: { "/etc/other": file }, owned: [] });
    assert.deepEqual(Object.keys(registries ?? {}), ["other"]);
  });

  it("make the preview repeat the changes that a reset undoes", () => {
    const view = blankView("worker");
    const folders = { "/var/lib/kubelet": { mountPoint: "/var/lib/kubelet", hasData: false } };
    const fresh = {
      ...view.facts,
      folders,
      units: { "NetworkManager.service": on, "nm-cloud-setup.timer": on },
      hostState: { inhibitDelaySeconds: 5 },
      swap: { active: [], configured: ["swapfile.swap"] },
      firewall: { manager: "ufw", open: {}, zones: {} },
    } as const;
    const forwarded = forwardText("to", view.cluster.network.podCidr);
    const joined = {
      ...view.facts,
      folders,
      awaitedMounts: { kubelet: ["/var/lib/kubelet"] },
      hostState: {
        inhibitDelaySeconds: 45,
        hasRaisedInhibitDelay: true,
        maskedUnits: ["swapfile.swap", "nm-cloud-setup.timer"],
      },
      units: { "NetworkManager.service": on },
      firewall: { manager: "ufw", open: { "": [forwarded] }, zones: {}, undo: ["ufw route delete allow"] },
    } as const;
    const intents = (facts: HostFacts) =>
      [firstDataMounts, inhibitDelay, swap, firewall, networkManager].map((phase) =>
        phase.plan({ ...view, facts }).map(({ intent }) => intent),
      );

    assert.ok(intents(fresh).every((ofPhase) => ofPhase.length > 0));
    assert.deepEqual(intents(afterReset(joined)), intents(fresh));
  });

  it("keep the ports of others, a balancer of the host's own among them", () => {
    const facts = { ...blankFacts({ name: "w1" }), listening };
    assert.deepEqual(afterReset(facts).listening, listening);
  });
});
