// Runs one update of an inline program. TEST_UPDATE is an `InlineUpdate` as JSON.
import * as pulumi from "@pulumi/pulumi";
import { type ConfigMap, LocalWorkspace } from "@pulumi/pulumi/automation/index.js";
import { RawObject, WebService } from "../../../../constructs/index.ts";
import { KeelsonError } from "../../../../internal/errors.ts";
import {
  ExistingCluster,
  Provider,
  withKeelson,
  Workload,
  type WorkloadArgs,
} from "../../../../stacks/index.ts";

export interface InlineUpdate {
  readonly envVars: Record<string, string>;
  readonly kubeconfig: string;
  /** @default - the recommended defaults */
  readonly config?: ConfigMap;
  /** Without this, the program has no Workload. */
  readonly shop?: Pick<WorkloadArgs, "engine" | "set" | "allowRemoval">;
  /** The image of a second Workload. @default - there is none */
  readonly image?: `${string}:${string}`;
  readonly hasProvider?: boolean;
  /** Whether the Output fails on which the Workload's declaration depends. */
  readonly fails?: boolean;
}

const {
  envVars,
  kubeconfig,
  config = { "keelson:defaults": { value: "recommended" } },
  shop,
  image,
  hasProvider,
  fails,
} = JSON.parse(process.env["TEST_UPDATE"] ?? "") as InlineUpdate;

const app: WorkloadArgs["app"] = (chart) => {
  new RawObject(chart, "settings", { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" } });
};

function program(): Promise<Record<string, unknown>> {
  const cluster = new ExistingCluster("kind", { kubeconfig, profile: { kubernetes: "1.35" } });
  const providers = hasProvider ? [new Provider("keelson")] : [];
  if (image !== undefined)
    new Workload("api", {
      clusters: [cluster],
      app: (chart) => new WebService(chart, "web", { image, port: 8080 }),
    });
  // A Workload that is declared late must not count as removed.
  cluster.urn.apply(() => {
    if (fails) throw new KeelsonError("KEELSON_INVALID_INPUT", "Cannot declare the shop");
    if (shop) new Workload("shop", { ...shop, clusters: [cluster], app }, { providers });
  });
  return Promise.resolve({ name: pulumi.output(cluster.name) });
}

try {
  const stack = await withKeelson(
    await LocalWorkspace.createOrSelectStack(
      { projectName: "inline", stackName: "prod", program },
      { envVars },
    ),
  );
  await stack.setAllConfig(config);
  process.stdout.write((await stack.up()).stdout);
} catch (error) {
  // While it serves an inline program, Pulumi's SDK logs uncaught errors, and the process would exit with 0.
  process.stderr.write(`${String(error)}\n`);
  process.exitCode = 1;
}
