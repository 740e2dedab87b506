import { KeelsonError } from "../../../internal/errors.ts";
import type { Call } from "../core/resource.ts";

/** The cloud machines of a control plane, each of which has a copy of etcd's data. */
export interface EtcdMachines {
  readonly cluster: string;
  readonly count: number;
}

/** @throws KeelsonError KEELSON_REMOVAL_REFUSED unless a majority of the machines stays */
export function assertQuorumSurvives({ cluster, count }: EtcdMachines, replaced: number): void {
  if (replaced === 0 || replaced < count / 2) return;
  const what =
    count === 1 ? "the only control plane machine" : `${replaced} of the ${count} control plane machines`;
  throw new KeelsonError(
    "KEELSON_REMOVAL_REFUSED",
    `Cannot replace ${what} of cluster "${cluster}": etcd would lose its ${count === 1 ? "data" : "quorum"}`,
    {
      fix: `Undo the flag, taint or change that causes this. With three machines, you can replace one per run. If the data is lost anyway, delete the broken machines in the cloud, and run \`pulumi refresh --run-program=false\` and \`keelson restore ${cluster}\``,
    },
  );
}

/** The cluster of each machine that a run has let go, by the run's backend. */
const released = new WeakMap<Call["backend"], readonly string[]>();

/**
 * Guards a machine that Pulumi deletes before it creates the replacement, and so before the program can notice. Pulumi
 * then deletes its FirstBoot first. It skips that call when the machine is removed for good, together with its host key.
 */
export function releaseMachine({ backend, declared }: Call, machines: EtcdMachines): void {
  // The new machine exists already, and the program has checked it.
  if (declared !== undefined) return;
  const all = [...(released.get(backend) ?? []), machines.cluster];
  released.set(backend, all);
  assertQuorumSurvives(machines, all.filter((cluster) => cluster === machines.cluster).length);
}
