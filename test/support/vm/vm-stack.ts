import assert from "node:assert/strict";
import { waitFor } from "../../../internal/waiting/wait.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { ask } from "../apps/app-answers.ts";
import type { MetalStack } from "../clusters/metal-stack.ts";
import type { VirtualMachine } from "./virtual-machine.ts";
import { skipPreview } from "../engine/skip-preview.ts";

/** Emulation is some ten times slower than the computer. */
export const timeoutScale = 5;

/**
 * Runs `pulumi up`, and cuts a VM's power as soon as a shell condition holds on it. Returns when `up` has ended and the VM is
 * back. Just before the cut the file system's journal is committed, as it is every five seconds anyway: files that were not flushed
 * then exist and are empty.
 */
export async function upWithPowerCut(
  stack: MetalStack,
  settings: Settings,
  { vm, when }: { readonly vm: VirtualMachine; readonly when: string },
): Promise<void> {
  const reached = vm.run(
    `renice -n -20 $$ >/dev/null; until ${when}; do sleep 0.5; done; sync $(mktemp -p /root)`,
  );
  const up = stack.pulumi(
    ["up", "--yes", skipPreview({ because: "the test cuts the power at a given step of the update" })],
    settings,
  );
  const early = await Promise.race([reached.then(() => undefined), up]);
  assert.equal(early?.output, undefined, `up ended before ${when}`);
  await vm.cutPower();
  await vm.start(up);
}

/** What the test program's app answers on a host's node port, once kube-proxy has its endpoints. */
export function appAnswer({ address }: { readonly address: string }): Promise<string> {
  return waitFor({
    what: `the app to answer on ${address}`,
    deadlineMs: 180_000,
    probe: () => ask({ address, port: 30_080 }).catch(() => undefined),
  });
}

/** kubectl on a control-plane host. */
export const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
