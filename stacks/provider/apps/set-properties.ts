import type { Adoption, ApplyOptions, DriftRule, IgnoredField, Inventory } from "../../../delivery/index.ts";
import type { AppLocation } from "../../state/app-location.ts";
import type { PackedObjects } from "../../state/manifests.ts";
import type { SetHistory } from "../../state/set-history.ts";
import type { SetSources } from "../../state/set-inputs.ts";
import type { Prior } from "../core/resource.ts";
import type { PendingChanges } from "./pending-changes.ts";

export interface AppliedSetInputs extends SetSources {
  readonly inventory: Inventory;
  /** The Workload's name, which after a rename differs from the inventory's. @default - taken from the inventory's name */
  readonly workload?: string;
  /** Whether its releases wait for their waves, although it has no `store`. */
  readonly isHeld?: boolean;
  readonly adopt?: Adoption;
  readonly drift?: DriftRule;
  readonly addedFields?: NonNullable<ApplyOptions["addedFields"]>;
  readonly force?: boolean;
  readonly ignore?: readonly IgnoredField[];
  /** Whether Namespaces, CRDs and objects that hold data may be deleted, by a new release or with the set. */
  readonly allowRemoval?: boolean;
  /** With "Delete", removing the set also deletes its retained objects and data. */
  readonly whenDeleted?: "Retain" | "Delete";
  /** Whether to wait until its objects are ready. */
  readonly wait?: boolean;
  readonly timeoutSeconds?: number;
  readonly crashingPods?: NonNullable<ApplyOptions["crashingPods"]>;
  /** How many of the Workload's clusters may be unreachable before the run fails. @default - all */
  readonly maxUnreachable?: number;
  /** Whether to wait until its Services have the addresses of their load balancers. */
  readonly awaitsAddresses?: boolean;
  /** MetalLB's ranges, if a Service may have no address in them yet. Other ranges update the set, which waits for that address. */
  readonly addressPool?: readonly string[];
  /** The Helm releases that move to another set in this run, so that their delete hooks must not run. */
  readonly movedReleases?: readonly string[];
  /** A set that this one depends on, and whose release has failed in this run. */
  readonly failedDependency?: string;
  /** Set in a preview, and never stored. If some values are unknown, it has the objects with marks in their place. */
  readonly preview?: Partial<PackedObjects>;
}

/**
 * The inputs that a program needs to check a set that it no longer declares. They are outputs too, since it cannot read
 * inputs.
 */
export type SetTarget = Pick<
  AppliedSetInputs,
  "clusterId" | "store" | "release" | "inventory" | "allowRemoval" | "whenDeleted"
>;

/** The addresses of a set's Services, by name. */
export type SetServices = Readonly<
  Record<
    string,
    {
      readonly clusterIp?: string;
      readonly nodePort?: number;
      /** All node ports by port name. An unnamed port has the empty name. */
      readonly nodePorts?: Readonly<Record<string, number>>;
      /** The IP address or host name of its load balancer, if it had one when the set was applied. */
      readonly loadBalancer?: string;
    }
  >
>;

export interface AppliedSetOutputs extends PendingChanges, AppLocation, SetHistory {
  readonly target: SetTarget;
  /** The input `access`, if it differs from the output because it has not reached the cluster yet. A secret. */
  readonly untriedAccess?: string;
  /** The `release` that was last fully applied. */
  readonly applied: string;
  /** The release digest that the live objects should have. Health checks compare against it. */
  readonly version: string;
  /** When an update last changed its objects. Only a set that waits for waves has it, whose health gate must then pass again. */
  readonly changedAt?: string;
  readonly objects: number;
  readonly services: SetServices;
  /** The last `addressPool` that was applied. A program can read only the outputs of the state. */
  readonly awaitedPool?: readonly string[];
}

/** A set as an earlier run left it. */
export type PriorSet = Prior<AppliedSetInputs, AppliedSetOutputs>;

/** Whether the releases of a set wait for their waves. */
export function waitsForWaves({ store, isHeld }: Pick<AppliedSetInputs, "store" | "isHeld">): boolean {
  return store !== undefined || isHeld === true;
}

/** The inputs that go to `apply` as they are. */
export const deliveryInputs = [
  "adopt",
  "drift",
  "addedFields",
  "force",
  "ignore",
  "allowRemoval",
  "wait",
  "timeoutSeconds",
  "crashingPods",
] as const;
