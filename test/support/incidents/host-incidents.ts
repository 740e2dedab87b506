import assert from "node:assert/strict";
import { succeed } from "../harness/command.ts";
import { eventually } from "../platform/gateway-requests.ts";
import { type IncidentLab, smallDisk } from "./lab.ts";
import type { Incident } from "./story.ts";

const filler = `${smallDisk.path}/core-dump`;

export const deadWorker: Incident = {
  title: "a dead worker",
  async start(lab) {
    await powerOff(lab, lab.program.worker);
    return { kind: "host-unreachable", where: lab.program.worker };
  },
  evidence: /Kubelet stopped posting node status/,
  // The previous test has replaced the worker.
  follow(lab, { fix }) {
    assert.match(fix, /replace/);
    return lab.assertNodes();
  },
  undo: (lab) => lab.stack.powerOn(lab.program.worker),
};

/** The first server dies, to which the kubeconfig points. */
export const deadControlPlane: Incident = {
  title: "a dead control plane",
  async start(lab) {
    await powerOff(lab, "s1");
    return { kind: "host-unreachable", where: "s1" };
  },
  evidence: /Kubelet stopped posting node status/,
  async follow(lab, { fix }) {
    assert.match(fix, /replace/);
    await lab.stack.boot("s4");
    lab.program.servers = ["s2", "s3", "s4"];
    succeed(await lab.up());
  },
  async undo(lab) {
    for (const name of lab.program.servers) await lab.stack.powerOn(name);
  },
};

export const fullDisk: Incident = {
  title: "a full disk",
  async start(lab) {
    const { host, path } = smallDisk;
    await lab.stack.run(host, `fallocate --length $(df -B1 --output=avail ${path} | tail -n 1) ${filler}`);
    await waitForTaint(lab, host, /disk-pressure/);
    return { kind: "disk-full", where: host };
  },
  evidence: /core-dump/,
  async follow(lab, { fix }) {
    assert.match(fix, /Free disk space/);
    succeed(await lab.type(`npx keelson ssh edge/${smallDisk.host} 'rm ${filler}'`));
    await waitForTaint(lab, smallDisk.host, /^$/);
    await lab.skipBackoff();
  },
  undo: (lab) => lab.stack.run(smallDisk.host, `rm -f ${filler}`),
};

export const cordonedNode: Incident = {
  title: "a cordoned node",
  async start(lab) {
    await lab.kubectl("cordon s2");
    return { kind: "node-cordoned", where: "s2" };
  },
  async follow(lab, { command }) {
    assert.match(await lab.kubectl("get node s2"), /SchedulingDisabled/);
    succeed(await lab.type(command));
  },
  undo: (lab) => lab.kubectl("uncordon s2"),
};

/** Cuts a node's power while it has a pod of each add-on, and waits until Kubernetes has noticed. */
async function powerOff(lab: IncidentLab, node: string): Promise<void> {
  await moveProxyTo(lab, node);
  await lab.stack.powerOff(node);
  await waitForTaint(lab, node, /unreachable/);
}

async function moveProxyTo(lab: IncidentLab, node: string): Promise<void> {
  const pods = "-n keelson-gateway get pods -o name --field-selector status.phase=Running";
  const hasProxy = async () => (await lab.kubectl(`${pods},spec.nodeName=${node}`)) !== "";
  if (await hasProxy()) return;
  const others = `-l kubernetes.io/hostname!=${node}`;
  const [pod = ""] = (await lab.kubectl(pods)).split("\n");
  await lab.kubectl(`cordon ${others}`);
  try {
    await lab.kubectl(`-n keelson-gateway delete ${pod} --wait=false`);
    await eventually(async () => {
      assert.ok(await hasProxy());
    }, 60);
  } finally {
    await lab.kubectl(`uncordon ${others}`);
  }
  await lab.assertHealthy();
}

function waitForTaint(lab: IncidentLab, node: string, taint: RegExp): Promise<void> {
  return eventually(async () => {
    assert.match(await lab.kubectl(`get node ${node} -o 'jsonpath={.spec.taints}'`), taint);
  }, 180);
}
