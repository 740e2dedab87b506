import type { Runner } from "../../../internal/ssh/runner.ts";

const script = `set -e
[ -d /sys/fs/cgroup/freezer/kubepods.slice ] || exit 0
group=$(sed -n 's/^[0-9]*:freezer://p' "/proc/$(pidof -s kube-proxy)/cgroup")
echo FROZEN >"/sys/fs/cgroup/freezer$group/freezer.state"`;

/** Leaves a container frozen, as a runc does that is killed while it creates one. Only cgroup v1 has that problem. */
export async function freezeContainer(runner: Runner): Promise<void> {
  await runner.run(script);
}
