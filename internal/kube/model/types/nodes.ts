// Nodes as the API server returns them, with the fields that keelson reads.
import type { Condition, KubeObject, Quantities } from "../object.ts";

export interface Node extends KubeObject {
  readonly spec?: {
    readonly unschedulable?: boolean;
    readonly providerID?: string;
    readonly podCIDR?: string;
    readonly taints?: readonly NodeTaint[];
  };
  readonly status?: {
    readonly allocatable?: Quantities;
    readonly addresses?: readonly { readonly type: string; readonly address: string }[];
    readonly conditions?: readonly Condition[];
    readonly volumesInUse?: readonly string[];
    readonly nodeInfo?: {
      readonly architecture?: string;
      readonly bootID?: string;
      readonly osImage?: string;
      readonly kubeletVersion?: string;
      readonly containerRuntimeVersion?: string;
    };
  };
}

export interface NodeTaint {
  readonly key: string;
  readonly value?: string;
  readonly effect: "NoSchedule" | "PreferNoSchedule" | "NoExecute";
}
