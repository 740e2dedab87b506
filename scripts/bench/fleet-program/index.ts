import { readFileSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { canaryWave, percent, rest, waves } from "../../../fleet/index.ts";
import type { RenderedApp } from "../../../stacks/components/workloads/engine.ts";
import { setEngine } from "../../../stacks/components/workloads/set-engine/set-engine.ts";
import { ExistingCluster } from "../../../stacks/index.ts";
import { KubernetesObject, type ObjectInputs } from "../../../stacks/rendering/kubernetes-object.ts";
import { LateValues } from "../../../stacks/rendering/late-values.ts";

export interface BenchMember {
  readonly name: string;
  readonly namespace: string;
  readonly kubeconfig: string;
}

/** What the benchmark decides. */
export interface BenchSettings {
  readonly members: readonly BenchMember[];
  readonly engine: "set" | "objects";
  readonly lock?: string;
  /** Whether a rollout has one wave, and not three. @default false */
  readonly isOneWave?: boolean;
  /** A text that is in every object. */
  readonly version: string;
  /** How many ConfigMaps there are beside a Secret and a Service. */
  readonly configMaps: number;
}

const settings = JSON.parse(readFileSync(process.env["BENCH_SETTINGS"] ?? "", "utf8")) as BenchSettings;
const { version, configMaps } = settings;
const parent = new pulumi.ComponentResource("bench:index:Fleet", "bench");
const set =
  settings.lock === undefined
    ? {}
    : {
        lock: settings.lock,
        waves: waves(settings.isOneWave === true ? [rest()] : [canaryWave(1), percent(25), rest()]),
      };
const deployer = setEngine.open("bench", { set, wait: undefined, parent, formerNames: [] });
const apps: RenderedApp[] = [];

for (const { name, namespace, kubeconfig } of settings.members) {
  const cluster = new ExistingCluster(name, {
    kubeconfig,
    profile: { kubernetes: "1.35" },
    digestKey: "bench",
  });
  const objects = objectsIn(namespace);
  if (settings.engine === "set") {
    const none = objects.map(() => []);
    const plan = { objects, before: none, explicit: none };
    const app = { workload: "bench", engine: setEngine, parent, allowRemoval: false };
    apps.push({ ...app, namespace, cluster, plan, late: new LateValues(cluster.digestKey) });
  } else {
    for (const object of objects) {
      const { kind, metadata } = object;
      const options = { parent, provider: cluster.provider };
      void new KubernetesObject(`${name}/${kind}/${metadata.name}`, object, options);
    }
  }
}
export const offered: unknown = settings.engine === "set" ? deployer.deploy(apps).outputs["offered"] : false;

function objectsIn(namespace: string): readonly ObjectInputs[] {
  const named = (kind: string, name: string): ObjectInputs => ({
    apiVersion: "v1",
    kind,
    metadata: { name, namespace, annotations: { version } },
  });
  return [
    ...Array.from({ length: configMaps }, (_, index) => ({
      ...named("ConfigMap", `settings-${index}`),
      data: { version },
    })),
    { ...named("Secret", "token"), stringData: { version } },
    // Without a selector: the engine of objects would wait for pods, and here are none.
    { ...named("Service", "web"), spec: { ports: [{ port: 80 }] } },
  ];
}
