import type { AccessMode } from "../../clusters/profile.ts";
import type { VolumeSource } from "./props.ts";
import { nodeGroupOf } from "./same-node.ts";

/**
 * A reference to an existing PersistentVolumeClaim that is managed outside this app. It renders no object.
 *
 * @example
 * volumes: { data: { path: "/data", volume: new VolumeRef("legacy-data") } }
 */
export class VolumeRef implements VolumeSource {
  readonly claimName: string;
  readonly namespace: undefined;
  readonly accessMode: AccessMode | undefined;
  readonly isForeign = true;
  readonly nodeGroup: string | undefined;

  /** `claimName` is the name of a claim in the workload's namespace. */
  constructor(claimName: string, options: VolumeRefOptions = {}) {
    this.claimName = claimName;
    this.accessMode = options.accessMode;
    this.nodeGroup = nodeGroupOf(claimName, options.sameNode);
  }
}

/** Options of a `VolumeRef`. */
export interface VolumeRefOptions {
  /**
   * The claim's access mode. With a single-node mode, a Deployment that mounts it uses the `Recreate` strategy.
   *
   * @default - unknown
   */
  readonly accessMode?: AccessMode;
  /** Keeps all pods that mount the claim on one node, as for a `Volume`. @default false */
  readonly sameNode?: boolean | string;
}
