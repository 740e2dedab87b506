import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import {
  canaryWave,
  defineFleet,
  type MaintenanceWindow,
  on,
  overrides,
  resolveOverrides,
  rest,
  type RolloutRules,
  waves,
} from "../../../../fleet/index.ts";
import { WebService, type WebServiceProps } from "../../../../constructs/index.ts";
import { ExistingCluster, lateSecret, Workload } from "../../../../stacks/index.ts";
import type { SshRoute } from "../../../../fleet/store/stack-records.ts";
import { recordTraits } from "../../../../stacks/cluster/traits.ts";
import type { SetOptions } from "../../../../stacks/components/workloads/workload-args.ts";
import { ClusterIdentity } from "../../../../stacks/sdk/resources.ts";

/** The settings that the test passes in. */
export interface FleetSettings {
  /** Kubeconfigs by name. */
  readonly clusters: Readonly<Record<string, string>>;
  readonly store: string;
  readonly image: string;
  readonly password: string;
  /** The path of the lock file. Without one, every cluster gets the rendered release. */
  readonly lock?: string;
  /** The rollout rules. */
  readonly rules?: Partial<RolloutRules>;
  /** The maintenance windows of the last wave. @default - at any time */
  readonly windows?: readonly MaintenanceWindow[];
  /** Whether the last wave needs approval. @default false */
  readonly approval?: boolean;
  /** Image overrides by cluster. @default {} */
  readonly ownImages?: Readonly<Record<string, string>>;
  /** Whether the app creates its namespace. @default false, because without controllers a namespace never terminates */
  readonly ownNamespace?: boolean;
  /** Whether all clusters are in one wave. @default false */
  readonly isOneWave?: boolean;
  /**
   * The path of a file that receives the ID of a cluster identity, which must survive a kill. The identity is created
   * once the app has an address, so no preview shows it. The run that writes the file waits to be killed. @default - no
   * identity
   */
  readonly identityFile?: string;
  /** The version that the app reports. @default "1" */
  readonly version?: string;
  /** What the pods and their migration run. @default - the image's command, and no migration */
  readonly commands?: Pick<WebServiceProps, "command" | "migrate">;
  /** More options of the engine. @default {} */
  readonly set?: SetOptions;
  /** How every cluster is reached, as a cluster behind a bastion records it. @default - directly */
  readonly ssh?: SshRoute;
}

const settings = JSON.parse(readFileSync(process.env["TEST_SETTINGS"] ?? "", "utf8")) as FleetSettings;

const clusters = Object.entries(settings.clusters).map(
  ([name, kubeconfig]) =>
    new ExistingCluster(name, {
      kubeconfig,
      profile: { kubernetes: "1.35" },
      digestKey: "a key that stays the same for the length of the test",
    }),
);

const { ssh } = settings;
if (ssh !== undefined) for (const cluster of clusters) recordTraits(cluster, { ssh: pulumi.secret(ssh) });

const images = resolveOverrides(
  overrides(
    { image: settings.image },
    ...Object.entries(settings.ownImages ?? {}).map(([name, image]) => on.cluster(name, { image })),
  ),
  defineFleet(Object.fromEntries(clusters.map(({ name }) => [name, {}]))),
);

const shop = new Workload("shop", {
  clusters,
  namespace: { name: "shop", create: settings.ownNamespace === true },
  engine: "set",
  set: {
    ...settings.set,
    store: settings.store,
    ...(settings.lock !== undefined && {
      lock: settings.lock,
      waves: waves(
        settings.isOneWave === true
          ? [rest()]
          : [
              canaryWave(1),
              canaryWave(1),
              rest({
                approval: settings.approval === true,
                ...(settings.windows !== undefined && { windows: settings.windows }),
              }),
            ],
        { deadlineSeconds: 60, ...settings.rules },
      ),
    }),
  },
  app: (chart, { name }) => {
    new WebService(chart, "web", {
      image: images[name]?.values.image as `${string}:${string}`,
      ...settings.commands,
      port: 8080,
      replicas: 1,
      health: { ready: "/readyz", live: "/healthz" },
      access: { to: [] },
      expose: { nodePort: 30_080 },
      env: {
        CLUSTER: name,
        VERSION: settings.version ?? "1",
        PASSWORD: lateSecret(pulumi.secret(settings.password)),
      },
    });
  },
});

export const addresses = shop.addresses;

const { identityFile } = settings;
if (identityFile !== undefined) {
  addresses.apply((all) => {
    if (Object.values(all).every((services) => services["web"]?.clusterIp === undefined)) return;
    new ClusterIdentity("later", { name: "later" }).clusterId.apply(async (id: string | undefined) => {
      if (id === undefined || existsSync(identityFile)) return;
      writeFileSync(identityFile, id);
      await pause(60_000);
    });
  });
}
