import assert from "node:assert/strict";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { holdPackages, publishPackage } from "../../support/clusters/package-updates.ts";
import { succeed } from "../../support/harness/command.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { VirtualMachine } from "../../support/vm/virtual-machine.ts";
import { kubectl, timeoutScale } from "../../support/vm/vm-stack.ts";

describe("a worker whose distribution has a newer kernel", function () {
  this.timeout(1_800_000);
  let stack: MetalStack;
  let vm: VirtualMachine;
  let settings: Settings;
  let oldKernel: string;
  let newKernel: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    stack = await MetalStack.open("vmkernel");
    await stack.boot("cp1");
    vm = await VirtualMachine.create({
      name: "w1",
      arch: "amd64",
      beside: stack.machine("cp1"),
      number: 200,
      cpus: 2,
    });
    await vm.start();
    await vm.finishSetup();
    oldKernel = await vm.run("uname -r");
    newKernel = await vm.run("sed -n 's/^Package: linux-image-\\([0-9].*\\)/\\1/p' /srv/apt/Packages");
    assert.notEqual(newKernel, "", `Debian's mirror has no kernel newer than ${oldKernel}`);
    // The image has its kernel without the metapackage, whose update brings the next one.
    await publishPackage((command) => vm.run(command), {
      name: "linux-image-cloud-amd64",
      version: "1",
      install: true,
    });
    // The kernel boots without an initramfs, which takes minutes to build under emulation.
    await vm.run("rm -f /etc/kernel/postinst.d/initramfs-tools");
    settings = {
      timeoutScale,
      controlPlane: { hosts: stack.hosts("cp1"), schedulable: true },
      pools: { general: { hosts: { w1: vm.host } } },
    };
    await stack.up(settings);
    await stack.run("cp1", holdPackages);
  });

  after(async () => {
    await (vm as VirtualMachine | undefined)?.destroy();
    await (stack as MetalStack | undefined)?.close();
  });

  it("boots that kernel through keelson patch, and returns to service", async () => {
    const { stdout, output } = succeed(await stack.keelson(["patch", "--yes"], settings));

    assert.equal(await vm.run("uname -r"), newKernel);
    // Debian leaves no /run/reboot-required, so only the comparison of the kernels can have caused the reboot.
    assert.ok(
      output.includes(`w1: rebooting; kernel ${newKernel} is installed, but ${oldKernel} is running\n`),
      output,
    );
    const node = await stack.run("cp1", `${kubectl} get node w1 -o wide --no-headers`);
    assert.match(node, /^w1 +Ready /);
    assert.ok(node.includes(newKernel), node);
    assert.match(stdout, /cp1: nothing to do/);
  });

  it("has no update or reboot pending afterwards", async () => {
    const { stdout } = succeed(await stack.keelson(["patch", "--preview"], settings));

    assert.equal(stdout, "cluster ha:\n  cp1: nothing to do\n  w1: nothing to do\n");
  });
});
