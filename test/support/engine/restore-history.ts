import * as pulumi from "@pulumi/pulumi";
import type { Chart } from "cdk8s";
import { SecretRef, StatefulService, Volume, type VolumeBackup, Worker } from "../../../constructs/index.ts";
import { listAt, type Part } from "../../../constructs/values/manifest-fields.ts";
import { Workload } from "../../../stacks/components/workloads/workload.ts";
import { late } from "../../../stacks/sdk/late.ts";
import { mockEngine } from "./mocked-engine.ts";
import { mockedCluster } from "./mocked-workload.ts";

/** An app whose volume has `restore: "whenEmpty"`. */
export interface Release {
  readonly name?: string;
  readonly backup?: Partial<VolumeBackup>;
  /** Whether the bucket comes from an Output. */
  readonly isLate?: boolean;
  readonly isRestored?: boolean;
  /** Makes it a StatefulService. */
  readonly replicas?: number;
  /** The name of a second StatefulService like it. */
  readonly beside?: string;
}

/** Deploys each release with the state that the one before has left, and returns the last one's restore container. */
export async function restoreAfter(releases: readonly Release[]): Promise<Part | undefined> {
  let outputs: unknown = {};
  let container: Part | undefined;
  class Recorded extends Workload {
    protected override registerOutputs(given: pulumi.Inputs): void {
      super.registerOutputs(pulumi.output(given).apply((known) => (outputs = known)));
    }
  }
  for (const release of releases) {
    const engine = await mockEngine();
    const state = { "urn:pulumi:stack::project::keelson:index:Workload::shop": { outputs } };
    engine.lookups["readStackResourceOutputs"] = () => ({ outputs: state });
    try {
      new Recorded("shop", {
        clusters: [mockedCluster("edge")],
        app: (chart) => {
          declare(chart, release);
          if (release.beside !== undefined) declare(chart, { ...release, name: release.beside });
        },
      });
      await pulumi.runtime.disconnect();
    } finally {
      engine.close();
    }
    const { replicas, name = "uploads" } = release;
    const [kind, wanted] = replicas === undefined ? ["Deployment", "app"] : ["StatefulSet", name];
    const workload = engine.manifests().find((each) => each.kind === kind && each.metadata.name === wanted);
    [container] = listAt(workload, "spec", "template", "spec", "initContainers");
  }
  return container;
}

function declare(
  chart: Chart,
  { name = "uploads", isLate, isRestored = true, replicas, ...release }: Release,
): void {
  const secret = new SecretRef("backups");
  const access = { credentials: secret, password: secret.value("password"), user: 1000 };
  const backup: VolumeBackup = { to: "s3://backups/shop", ...access, ...release.backup };
  const protection = {
    backup: isLate ? { ...backup, to: late(pulumi.output(backup.to as string)) } : backup,
    ...(isRestored && { restore: "whenEmpty" as const }),
  };
  if (replicas === undefined) {
    const volume = new Volume(chart, name, { size: "1Gi", ...protection });
    new Worker(chart, "app", { image: "app:1", volumes: { data: { path: "/data", volume } } });
  } else {
    const volumes = { data: { path: "/data", size: "1Gi" } } as const;
    new StatefulService(chart, name, { image: "app:1", port: 80, replicas, volumes, ...protection });
  }
}
