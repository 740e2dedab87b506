import * as pulumi from "@pulumi/pulumi";
import { ApiObject } from "cdk8s";
import { Secret, Volume, WebService } from "keelson/constructs";
import {
  BareMetalCluster,
  type BareMetalHost,
  CloudCluster,
  type Cluster,
  ExistingCluster,
  HostedCluster,
  lateSecret,
  LocalCluster,
  Workload,
} from "keelson/stacks";
import { PublishedPort } from "../../../stacks/sdk/resources.ts";

/** What the test passes in the variable PROGRAM. */
export interface ProgramSettings {
  readonly scene: keyof typeof scenes;
  /** The name of the cluster or, on an existing cluster, the prefix of the Workloads' names. @default "edge" */
  readonly name?: string;
  /** Gives the Workloads an alias. */
  readonly formerName?: string;
  /** Adds another managed cluster. */
  readonly secondName?: string;
  readonly hosts?: Readonly<Record<string, BareMetalHost>>;
  /** Leads to the existing cluster. */
  readonly kubeconfig?: string;
  /** @default true */
  readonly hasApps?: boolean;
  readonly image?: `${string}:${string}`;
  /** Consents to the loss of the apps' volumes. */
  readonly deletesData?: boolean;
  /** Declares nothing. */
  readonly isRemoved?: boolean;
  /** A URL to request when all resources are registered. Pulumi deletes nothing until the program has ended. */
  readonly beforeExit?: string;
}

const settings = JSON.parse(process.env["PROGRAM"] ?? "") as ProgramSettings;
const {
  name = "edge",
  hosts: { cp1, ...workers } = {},
  image = "registry.example/web:1.4.2",
  beforeExit,
} = settings;

const scenes = {
  apps: (): Cluster => withApps(existingCluster(), name),
  metal: (): Cluster =>
    withApps(
      new BareMetalCluster(name, {
        apiAccess: "ssh",
        controlPlane: { hosts: { cp1: cp1! }, backup: {} },
        pools: { general: { hosts: workers } },
      }),
      "edge",
    ),
  // The default fleet is named after the stack, which could then not be renamed.
  local(): Cluster {
    const cluster = new LocalCluster(name, { fleet: "lab" });
    // Simulated hosts accept any file.
    cluster.loadImage("web", { archive: import.meta.filename });
    // A Workload would declare this, but simulated hosts run no Services.
    const machine = {
      name: `lab-${name}-cp1`,
      fleet: "lab",
      driver: "nspawn",
    } as const;
    const target = cluster.nodeAddresses["cp1"]!.apply((address) => ({ address, port: 30_080 }));
    new PublishedPort("web", { name: "web", machine, target });
    return cluster;
  },
  hosted: (): Cluster =>
    new HostedCluster(name, { on: existingCluster(), pools: { general: { hosts: workers } } }),
  async cloud(): Promise<Cluster> {
    const { hetzner } = await import("keelson/clouds/hetzner");
    const servers = { size: "cx23", sshFrom: ["127.0.0.0/8"] };
    return new CloudCluster(name, {
      controlPlane: { hosts: hetzner({ ...servers, count: 3 }) },
      pools: { general: { hosts: hetzner({ ...servers, loadBalancer: { ports: { 8080: 30_080 } } }) } },
    });
  },
  async managed(): Promise<Cluster> {
    const { EksCluster } = await import("keelson/clouds/eks");
    const pool = { size: "m7i.large" };
    const zones = ["eu-central-1a", "eu-central-1b"];
    if (settings.secondName !== undefined)
      new EksCluster(settings.secondName, { kubernetes: "1.35", zones, pools: { general: pool } });
    return new EksCluster(name, { kubernetes: "1.35", zones, pools: { general: pool, batch: pool } });
  },
};

function existingCluster(): Cluster {
  return new ExistingCluster("existing", {
    kubeconfig: settings.kubeconfig!,
    profile: { kubernetes: "1.35" },
  });
}

/** Adds an app with a volume and a password for each engine. */
function withApps(cluster: Cluster, prefix: string): Cluster {
  if (settings.hasApps === false) return cluster;
  for (const engine of ["set", "objects"] as const)
    new Workload(
      `${prefix}-${engine}`,
      {
        clusters: [cluster],
        engine,
        namespace: { name: `edge-${engine}` },
        ...(settings.deletesData === true && { allowRemoval: true }),
        app: (chart) => {
          const whenDeleted = settings.deletesData === true ? "Delete" : "Retain";
          new Volume(chart, "orders", { size: "1Gi", storageClass: "standard", whenDeleted });
          new Secret(chart, "login", { data: { password: lateSecret(pulumi.secret("correct-horse")) } });
          new WebService(chart, "web", {
            image,
            port: 8080,
            health: { ready: "/" },
            access: { from: ["namespace"] },
          });
          // Pulumi's Kubernetes provider would wait for pods.
          for (const object of chart.node.findAll().filter((each) => ApiObject.isApiObject(each)))
            if (engine === "objects") object.metadata.addAnnotation("pulumi.com/skipAwait", "true");
        },
      },
      { aliases: settings.formerName === undefined ? [] : [{ name: `${settings.formerName}-${engine}` }] },
    );
  return cluster;
}

export const kubeconfig =
  settings.isRemoved === true ? undefined : (await scenes[settings.scene]()).kubeconfig;

if (beforeExit !== undefined) process.once("beforeExit", () => void fetch(beforeExit));
