import assert from "node:assert/strict";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { VirtualMachine } from "../../support/vm/virtual-machine.ts";
import { appAnswer, kubectl, timeoutScale } from "../../support/vm/vm-stack.ts";

describe("a cluster of two architectures", function () {
  // A cold cache builds the arm64 image and the arm64 bundle first.
  this.timeout(7_200_000);
  let stack: MetalStack;
  let vm: VirtualMachine;

  before(async function () {
    skipWithoutLocalMachines(this);
    stack = await MetalStack.open("vmarm");
    await stack.boot("cp1");
    vm = await VirtualMachine.create({
      name: "w1",
      arch: "arm64",
      beside: stack.machine("cp1"),
      number: 200,
      cpus: 2,
    });
    await vm.start();
  });

  after(async () => {
    await (vm as VirtualMachine | undefined)?.destroy();
    await (stack as MetalStack | undefined)?.close();
  });

  it("runs the app on an arm64 worker, and reaches it through the amd64 control plane", async () => {
    const pools = { general: { hosts: { w1: vm.host } } };

    await stack.up({ timeoutScale, controlPlane: { hosts: stack.hosts("cp1") }, pools, release: "1" });

    const nodes = await stack.run("cp1", `${kubectl} get nodes -L kubernetes.io/arch`);
    assert.match(nodes, /^cp1 +Ready .* amd64\nw1 +Ready .* arm64$/m);
    const pods = await stack.run("cp1", `${kubectl} get pods -A -o wide`);
    assert.match(pods, /demo-.* Running .* w1 /);
    assert.doesNotMatch(pods, /demo-.* cp1 /);
    for (const node of [vm, stack.machine("cp1")]) assert.match(await appAnswer(node), /demo/);
  });
});
