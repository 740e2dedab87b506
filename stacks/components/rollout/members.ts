import * as pulumi from "@pulumi/pulumi";
import { compareVersions } from "../../../clusters/kubernetes-versions.ts";
import type { AppProbes } from "../../../fleet/health/cluster-gate.ts";
import { currentRun } from "../../pulumi-internals/current-run.ts";
import { promiseOf } from "../../pulumi-internals/promise-of.ts";
import { stateBeforeRun } from "../../sdk/stack-facts.ts";
import { type RecordedCluster, recordedClusters } from "./recorded-clusters.ts";
import type { ClientAccess } from "../../../fleet/store/stack-records.ts";
import { engineLog } from "../../pulumi-internals/engine-log.ts";

/** A cluster whose Kubernetes version keelson sets. */
export interface Member {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The version in the program. Without one, the cluster is never upgraded. */
  readonly kubernetes: string | undefined;
  /** The cluster on which its control plane runs. */
  readonly host: string | undefined;
  /** Available once the cluster's constructor has returned. */
  readonly declared: () => DeclaredMember;
}

/** What a rollout needs of a cluster's resources. */
export interface DeclaredMember {
  /** Everything but the version that its upgrade waits for. */
  readonly inputs: pulumi.Output<unknown>;
  /** The resources that upgrade it. */
  readonly resources: readonly pulumi.Resource[];
  readonly nodeNames: readonly string[];
  readonly access: pulumi.Output<ClientAccess>;
}

const runs = new WeakMap<object, Members>();

/** The clusters and apps that one run of a program declares, as far as their upgrades are concerned. */
export class Members {
  readonly clusters = new Map<string, Member>();
  readonly probes: AppProbes[] = [];
  /** Set by the program's ClusterRollout. It resolves with a cluster's version for this run when its turn has come. */
  schedule: ((member: Member, wanted: string) => Promise<string>) | undefined;
  /** With a ClusterRollout, the version that each cluster gets in this run, once that is decided. */
  readonly versions = new Map<string, Promise<string>>();
  readonly #appUpdates = new Map<string, pulumi.Resource[]>();
  #recorded: Promise<ReadonlyMap<string, RecordedCluster | undefined>> | undefined;
  #upgrades = 0;

  static current(): Members {
    const members = runs.get(currentRun()) ?? new Members();
    runs.set(currentRun(), members);
    return members;
  }

  recorded(): Promise<ReadonlyMap<string, RecordedCluster | undefined>> {
    return (this.#recorded ??= stateBeforeRun().then(recordedClusters));
  }

  /** Adds a cluster, and returns the version that its resources must get. */
  join(member: Member): pulumi.Input<string> | undefined {
    this.clusters.set(member.name, member);
    const { kubernetes } = member;
    if (kubernetes === undefined) return undefined;
    if (this.schedule !== undefined) {
      const version = this.schedule(member, kubernetes);
      this.versions.set(member.name, version);
      return pulumi.output(version);
    }
    if (pulumi.runtime.isDryRun()) void this.#warnOfUpgradesAtOnce(member);
    return kubernetes;
  }

  /** Notes the last resource of an app on a cluster. */
  addAppUpdate(cluster: string, resource: pulumi.Resource): void {
    const known = this.#appUpdates.get(cluster) ?? [];
    known.push(resource);
    this.#appUpdates.set(cluster, known);
  }

  /** Resolves when this run has nothing left to do for the apps of a cluster. */
  async appsSettled(cluster: string): Promise<void> {
    await settle(this.#appUpdates.get(cluster) ?? []);
  }

  async #warnOfUpgradesAtOnce(member: Member): Promise<void> {
    // The cluster's resources report a state that cannot be read.
    const recorded = await this.recorded().catch(() => undefined);
    if (!isUpgrade(member, recorded?.get(member.name))) return;
    this.#upgrades += 1;
    if (this.#upgrades === 2)
      await engineLog.warn(
        "This update upgrades Kubernetes on several clusters at once. To upgrade them in waves with health gates, declare a ClusterRollout before the clusters",
      );
  }
}

/** Whether the program asks for a newer version than a cluster has. */
export function isUpgrade({ kubernetes }: Member, recorded: RecordedCluster | undefined): boolean {
  return (
    kubernetes !== undefined && recorded !== undefined && compareVersions(kubernetes, recorded.version) > 0
  );
}

/** Waits for resources, and resolves with whether all have succeeded. Pulumi itself reports those that fail. */
export async function settle(resources: readonly pulumi.Resource[]): Promise<boolean> {
  const ended = await Promise.allSettled(resources.map(({ urn }) => promiseOf(urn)));
  return ended.every(({ status }) => status === "fulfilled");
}
