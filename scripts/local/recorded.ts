// What the local stack's state records. It is read from its file, because Pulumi may not be installed yet.
import { unrecordedKubernetes } from "../../clusters/kubernetes-versions.ts";
import { localMachines, type MachineDriver } from "../../internal/machines/index.ts";
import { readOptional } from "../../internal/machines/records.ts";
import type { ArtifactRecord } from "../../internal/toolchain/bundle/bundle.ts";
import type { Origin } from "../../internal/toolchain/settings.ts";
import { driverOf, kindOf, type MachineLocation } from "../../stacks/provider/hosts/machine-location.ts";
import { stackFile, type StateFolder } from "../../stacks/state/state-folder.ts";
import { project, stack } from "./stack.ts";

interface Resource {
  readonly type: string;
  readonly id: string;
  readonly inputs?: { readonly cluster?: { readonly kubernetes?: string } };
  readonly outputs?: Partial<MachineLocation> & {
    readonly artifacts?: ArtifactRecord;
    readonly kubernetes?: string;
  };
}

/**
 * The driver of the stack's machines. Undefined if it has none yet.
 *
 * @throws KeelsonError if their engine is stopped, or is not the current one
 */
export async function recordedDriver(state: StateFolder): Promise<MachineDriver | undefined> {
  // The provider gives the same warnings later.
  const call = { backend: { machines: localMachines }, warn: () => undefined };
  for (const { id, outputs = {} } of await resourcesOf(state, "LocalMachine")) {
    const kind = kindOf(outputs);
    if (kind !== undefined) return (await driverOf(call, { id, outputs })) ?? localMachines(kind);
  }
  return undefined;
}

/** The origin of the clusters' binaries and images. Undefined if no cluster has one yet. */
export async function recordedOrigin(state: StateFolder): Promise<Origin | undefined> {
  const controlPlanes = await resourcesOf(state, "ControlPlane");
  return controlPlanes.flatMap(({ outputs }) => outputs?.artifacts?.origin ?? [])[0];
}

/** The Kubernetes version that the clusters keep. Undefined if there is no cluster yet. */
export async function recordedKubernetes(state: StateFolder): Promise<string | undefined> {
  const [first] = await resourcesOf(state, "ClusterHosts");
  // The state of older keelson versions has it only among the inputs, or not at all.
  return first && (first.outputs?.kubernetes ?? first.inputs?.cluster?.kubernetes ?? unrecordedKubernetes);
}

async function resourcesOf(state: StateFolder, kind: string): Promise<readonly Resource[]> {
  const { checkpoint } = JSON.parse((await readOptional(stackFile(state, project, stack))) ?? "{}") as {
    readonly checkpoint?: { readonly latest?: { readonly resources?: readonly Resource[] } };
  };
  return checkpoint?.latest?.resources?.filter(({ type }) => type === `keelson:index:${kind}`) ?? [];
}
