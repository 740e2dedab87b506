// The program of test/long/gitops/flux.test.ts.
import * as pulumi from "@pulumi/pulumi";
import type { Chart } from "cdk8s";
import { Config, Secret, Volume, VolumeRef, WebService, Worker } from "../../../constructs/index.ts";
import { ExistingCluster, GitOpsWorkload, lateSecret, Workload } from "../../../stacks/index.ts";

/** What the program declares. */
export interface FluxRelease {
  readonly image: `${string}:${string}`;
  readonly kubeconfig: string;
  readonly recipient: string;
  readonly version: string;
  /** The migration's shell command. @default - none */
  readonly migration?: string | undefined;
  /** The name of the Volume that the worker writes to. */
  readonly volume: string;
  /** A claim that the worker mounts too. @default - none */
  readonly oldClaim?: string | undefined;
  /** Whether the app has a claim that may be deleted. */
  readonly hasScratch: boolean;
  readonly isAutoscaled: boolean;
  readonly isWorkerLast: boolean;
  readonly hasShop: boolean;
  /** Whether `pulumi up` deploys the app "status". */
  readonly isStatusPushed: boolean;
}

const release = JSON.parse(process.env["TEST_RELEASE"] ?? "") as FluxRelease;
const { image, version, migration, oldClaim } = release;
const config = new pulumi.Config();
const edge = new ExistingCluster("edge", { kubeconfig: release.kubeconfig, profile: { kubernetes: "1.35" } });
const size = { cpu: "10m", memory: "48Mi" } as const;
const shell = (script: string): string[] => ["sh", "-c", `trap exit TERM; ${script} & wait $!`];

function shop(chart: Chart): void {
  const settings = new Config(chart, "settings", { data: { VERSION: version } });
  const secret = new Secret(chart, "db", {
    data: { password: lateSecret(config.requireSecret("password")) },
  });
  const web = new WebService(chart, "web", {
    image,
    size,
    port: 8080,
    command: shell(
      '[ "$VERSION" != broken ] || exit 1; echo "$VERSION $PASSWORD" >/tmp/index.html; busybox httpd -f -p 8080 -h /tmp',
    ),
    env: { VERSION: settings.value("VERSION"), PASSWORD: secret.value("password") },
    health: { ready: "/" },
    ...(release.isAutoscaled ? { autoscale: { min: 2, max: 5 } } : { replicas: 3 }),
    ...(migration !== undefined && { migrate: { command: ["sh", "-c", migration], retries: 0 } }),
  });
  const worker = new Worker(chart, "worker", {
    image,
    size,
    replicas: 1,
    command: shell("busybox sleep 9999"),
    volumes: {
      data: { path: "/data", volume: new Volume(chart, release.volume, { size: "10Mi" }) },
      ...(oldClaim !== undefined && { old: { path: "/old", volume: new VolumeRef(oldClaim) } }),
    },
  });
  // No pod mounts it, so it stays pending.
  if (release.hasScratch) new Volume(chart, "scratch", { size: "10Mi", whenDeleted: "Delete" });
  if (release.isWorkerLast) worker.node.addDependency(web);
}

function status(chart: Chart): void {
  new Worker(chart, "status", { image, size, replicas: 1, command: shell("busybox sleep 9999") });
}

const first = release.isStatusPushed
  ? new Workload("status", { clusters: [edge], app: status, engine: "set", wait: true })
  : new GitOpsWorkload("status", { clusters: [edge], app: status });
if (release.hasShop) {
  const sops = { age: [release.recipient], digestKey: config.requireSecret("digestKey") };
  new GitOpsWorkload("shop", { clusters: [edge], app: shop, sops }, { dependsOn: [first] });
}
