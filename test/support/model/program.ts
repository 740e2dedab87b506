// The Pulumi program of every stack. The test edits it through the file that TEST_PROGRAM names.
import { readFileSync } from "node:fs";
import { ApiObject, type ApiObjectProps } from "cdk8s";
import {
  BareMetalCluster,
  type BareMetalClusterArgs,
  ExistingCluster,
  Workload,
  type WorkloadArgs,
} from "keelson/stacks";

export interface ProgramFile {
  readonly kubeconfig: string;
  readonly metal: { readonly name: string; readonly args: BareMetalClusterArgs } | undefined;
  readonly workloads: readonly {
    readonly name: string;
    /** @default - the existing cluster */
    readonly isOnMetal?: boolean;
    /** The name of an earlier Workload. @default - none */
    readonly dependsOn?: string;
    readonly formerNames: readonly string[];
    readonly args: Omit<WorkloadArgs, "clusters" | "app">;
    readonly objects: readonly object[];
  }[];
}

const { kubeconfig, metal, workloads } = JSON.parse(
  readFileSync(process.env["TEST_PROGRAM"]!, "utf8"),
) as ProgramFile;

const hosts = metal && new BareMetalCluster(metal.name, metal.args);
const edge = new ExistingCluster("edge", { kubeconfig, profile: { kubernetes: "1.35" } });
const declared = new Map<string | undefined, Workload>();
for (const { name, isOnMetal, dependsOn, formerNames, args, objects } of workloads) {
  const app: WorkloadArgs["app"] = (chart) => {
    for (const [index, object] of objects.entries())
      new ApiObject(chart, String(index), object as ApiObjectProps);
  };
  const workload = new Workload(
    name,
    { ...args, clusters: [isOnMetal === true && hosts ? hosts : edge], app },
    { aliases: formerNames.map((former) => ({ name: former })), dependsOn: declared.get(dependsOn) ?? [] },
  );
  declared.set(name, workload);
}
