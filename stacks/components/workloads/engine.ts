import type * as pulumi from "@pulumi/pulumi";
import type { FleetLock } from "../../../fleet/lock/lock.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { Services } from "../../rendering/addresses.ts";
import type { LateValues } from "../../rendering/late-values.ts";
import type { Plan } from "../../rendering/plan.ts";

/** Applies the objects of one Workload to its clusters. */
export interface Engine {
  /** The lock file that decides which clusters get the app. Without one, all of them do. */
  readonly lock: FleetLock | undefined;
  /** Whether Helm hooks exist only during their phases, instead of being resources of their own. */
  readonly runsHooksByPhase: boolean;
  /** Registers the resources of the app on all of its clusters. */
  deploy(apps: readonly RenderedApp[]): DeployedApps;
}

/** An app as it was rendered for one cluster. */
export interface RenderedApp {
  readonly workload: string;
  /** The names in the Workload's `aliases`. @default [] */
  readonly formerNames?: readonly string[];
  readonly namespace: string;
  readonly cluster: Cluster;
  readonly plan: Plan;
  readonly late: LateValues;
  /** False if the app was placed elsewhere, and only runs here until a rollout removes it. @default true */
  readonly isWanted?: boolean;
  /** Rejects if the app was rendered before it had all of its constructs. */
  readonly complete?: Promise<void>;
  /** The Workload's `customTimeouts`, for each resource that applies objects. */
  readonly timeouts?: Pick<pulumi.CustomResourceOptions, "customTimeouts">;
}

/** What a Workload learns from its engine. */
export interface DeployedApps {
  /** The app's Services, by cluster name. */
  readonly services: Readonly<Record<string, Services>>;
  /** The engine's outputs of the Workload. Pulumi stores them, and waits for them. */
  readonly outputs: pulumi.Inputs;
}
