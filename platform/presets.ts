import type { ContainerProps, Exception, Right, WebServiceProps } from "../constructs/index.ts";
import type { ImageName } from "./images.ts";
import type { DatabaseOptions } from "./common-options.ts";

export const read = ["get", "list", "watch"] as const;
export const manage = [...read, "create", "update", "patch", "delete"] as const;
export const recordEvents: Right = { verbs: ["create", "patch"], resources: ["events"], scope: "cluster" };

/** For a server that has the API server authenticate and authorize its clients. */
export const reviewClients: Right = {
  verbs: ["create"],
  resources: ["tokenreviews.authentication.k8s.io", "subjectaccessreviews.authorization.k8s.io"],
  scope: "cluster",
};

/** For a controller without leader election, which must never run twice, not even during an update. */
export const recreateStrategy = {
  deployment: { spec: { strategy: { type: "Recreate", rollingUpdate: null } } },
} as const;

type Memory = NonNullable<DatabaseOptions["memory"]>;

/** Settings for a mostly idle container. The low CPU request leaves room for apps on small clusters. */
export function smallContainer(
  image: ImageName,
  memory: Memory = "128Mi",
): Pick<ContainerProps, "image" | "user" | "size"> {
  return { image, user: 65_534, size: { cpu: "10m", memory } };
}

/** Runs one replica, and suppresses the `single-replica` finding with the given reason. */
export function singleReplica(reason: string): {
  readonly replicas: 1;
  readonly allow: readonly Exception[];
} {
  return { replicas: 1, allow: [{ code: "single-replica", reason }] };
}

/** Settings for VictoriaMetrics or VictoriaLogs, with a volume that is retained when the add-on is removed. */
export function victoriaDatabase(
  image: ImageName,
  options: DatabaseOptions,
  {
    port,
    args,
    clients: own = [],
  }: { readonly port: number; readonly args: readonly string[]; readonly clients?: readonly string[] },
): WebServiceProps {
  // oxlint-disable-next-line typescript/no-deprecated -- earlier programs set it
  const { retentionDays = 15 } = options;
  const {
    maxAge = `${retentionDays}d`,
    size = "10Gi",
    storageClass,
    memory = "512Mi",
    clients = [],
  } = options;
  const volume = { path: "/data", size } as const;
  return {
    ...smallContainer(image),
    ...singleReplica("its data is on a single volume"),
    size: { cpu: "100m", memory },
    args: [
      "-storageDataPath=/data",
      `-retentionPeriod=${maxAge}`,
      // Nothing else limits the size of a local volume, which shares its disk with the node.
      "-storage.minFreeDiskSpaceBytes=500MiB",
      ...args,
    ],
    port,
    health: { ready: "/health" },
    volumes: { data: storageClass === undefined ? volume : { ...volume, storageClass } },
    access: { from: ["namespace", ...[...own, ...clients].map((namespace) => ({ namespace }))] },
  };
}
