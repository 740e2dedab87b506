import { WebService } from "keelson/constructs";
import {
  BareMetalCluster,
  type BareMetalHost,
  ClusterRollout,
  type ClusterRolloutArgs,
  Workload,
} from "keelson/stacks";
import { ApiObject } from "cdk8s";
import { canaryWave, rest, type RolloutRules, type WaveOptions, waves } from "../../../fleet/index.ts";

/** What the test passes in the variable PROGRAM. */
export interface RolloutProgram {
  readonly hosts: Readonly<Record<string, { readonly cp1: BareMetalHost; readonly w1: BareMetalHost }>>;
  readonly kubernetes: string;
  /** The image tag of each app. The app "blog" has the "objects" engine. */
  readonly apps: Readonly<Record<string, string>>;
  /** Null declares no ClusterRollout. */
  readonly rollout:
    | (Omit<ClusterRolloutArgs, "waves"> & { rules?: Partial<RolloutRules>; rest?: WaveOptions })
    | null;
  /** Makes each cluster depend on the next one. */
  readonly isChainedBackwards?: boolean;
}

const { hosts, kubernetes, apps, rollout, isChainedBackwards } = JSON.parse(
  process.env["PROGRAM"] ?? "",
) as RolloutProgram;

if (rollout !== null) {
  const { rules, rest: last, ...args } = rollout;
  new ClusterRollout("fleet", {
    ...args,
    waves: waves([canaryWave(1), rest(last)], { deadlineSeconds: 30, ...rules }),
  });
}

const clusters: BareMetalCluster[] = [];
for (const [name, { cp1, w1 }] of Object.entries(hosts).toReversed()) {
  const args = { kubernetes, controlPlane: { hosts: { cp1 } }, pools: { general: { hosts: { w1 } } } };
  clusters.push(
    new BareMetalCluster(name, args, { dependsOn: isChainedBackwards === true ? [...clusters] : [] }),
  );
}

for (const [name, tag] of Object.entries(apps))
  new Workload(name, {
    clusters,
    ...(name === "blog" ? { engine: "objects" } : { engine: "set", wait: false }),
    allowRemoval: true,
    app: (chart, { profile }) => {
      new WebService(chart, "web", {
        image: `registry.example/web:${tag}`,
        port: 8080,
        env: { RENDERED_FOR: profile.kubernetes },
        health: { ready: "/" },
        access: { from: ["namespace"] },
      });
      // Pulumi's Kubernetes provider would wait for pods.
      for (const object of chart.node.findAll().filter((each) => ApiObject.isApiObject(each)))
        object.metadata.addAnnotation("pulumi.com/skipAwait", "true");
    },
  });
