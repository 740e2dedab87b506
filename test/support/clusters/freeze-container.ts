import type { Runner } from "../../../internal/ssh/runner.ts";

const script = `set -e
[ -d /sys/fs/cgroup/freezer/kubepods.slice ] || exit 0
group=$(sed -n 's/^[0-9]*:freezer://p' "/proc/$(pidof -s kube-proxy)/cgroup")
echo FROZEN >"/sys/fs/cgroup/freezer$group/freezer.state"
scope=cri-containerd-f0.scope
folder=/sys/fs/cgroup/freezer/kubepods.slice/$scope
mkdir "$folder"
setsid systemd-run --quiet --scope --slice=kubepods.slice --unit="$scope" sleep 4321 <&- >/dev/null 2>&1 &
timeout 30 sh -c 'until pgrep -xf "[^ ]*sleep 4321"; do sleep 0.1; done' >"$folder/cgroup.procs"
echo FROZEN >"$folder/freezer.state"`;

/**
 * Leaves two containers frozen, as a runc does that is killed while it creates one. containerd has no record of the
 * second. Only cgroup v1 has that problem.
 */
export async function freezeContainer(runner: Runner): Promise<void> {
  await runner.run(script);
}
