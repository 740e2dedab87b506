import type { Chart } from "cdk8s";
import { RawObject } from "../../constructs/index.ts";
import type { ImageName } from "../images.ts";
import { addPods, grant } from "./pods.ts";
import { type Installation, onControlPlane } from "./vendor.ts";

/** The name of Google's CSI driver for persistent disks. */
export const diskDriver = "pd.csi.storage.gke.io";

type Image = (name: string) => ImageName;

const socket = { name: "socket", mountPath: "/csi" };
const endpoint = "--endpoint=unix:/csi/csi.sock";
const address = "--csi-address=/csi/csi.sock";

/** Adds the driver's controller and its node plugin, without snapshots and without the data cache. */
export function addDiskDriver(chart: Chart, image: Image, install: Installation): void {
  new RawObject(chart, "driver", {
    apiVersion: "storage.k8s.io/v1",
    kind: "CSIDriver",
    metadata: { name: diskDriver },
    spec: { attachRequired: true, podInfoOnMount: false },
  });
  addController(chart, image, install);
  addNodePlugin(chart, image);
}

function addController(chart: Chart, image: Image, { clusterName, namespace }: Installation): void {
  const name = "disk-controller";
  grant(chart, name, [
    ["", "persistentvolumes", "get list watch create update patch delete"],
    ["", "persistentvolumeclaims", "get list watch update"],
    ["", "persistentvolumeclaims/status", "update patch"],
    ["", "nodes pods", "get list watch"],
    ["", "events", "list watch create update patch"],
    ["storage.k8s.io", "storageclasses csinodes volumeattributesclasses", "get list watch"],
    ["storage.k8s.io", "volumeattachments", "get list watch update patch"],
    ["storage.k8s.io", "volumeattachments/status", "patch"],
  ]);
  grant(chart, name, [["coordination.k8s.io", "leases", "get list watch create update delete"]], namespace);
  const sidecar = (container: string, ...args: readonly string[]): object => ({
    name: container,
    image: image(container),
    args: [address, "--leader-election", "--timeout=250s", ...args],
    volumeMounts: [socket],
  });
  addPods(
    chart,
    "Deployment",
    name,
    {},
    {
      ...onControlPlane,
      containers: [
        {
          name: "driver",
          image: image("driver"),
          args: [endpoint, "--run-node-service=false", `--extra-labels=keelson-volumes-of=${clusterName}`],
          volumeMounts: [socket],
        },
        sidecar(
          "provisioner",
          "--default-fstype=ext4",
          "--extra-create-metadata",
          "--controller-publish-readonly",
        ),
        sidecar("attacher", "--default-fstype=ext4"),
        sidecar("resizer", "--handle-volume-inuse-error=false"),
      ],
      volumes: [{ name: socket.name, emptyDir: {} }],
    },
  );
}

/** The driver finds a disk through udev, and repairs its links there. */
const hostFolders = {
  dev: "/dev",
  sys: "/sys",
  "udev-etc": "/etc/udev",
  "udev-lib": "/lib/udev",
  "udev-run": "/run/udev",
};

function addNodePlugin(chart: Chart, image: Image): void {
  const name = "disk-plugin";
  const kubelet = "/var/lib/kubelet";
  const folder = `${kubelet}/plugins/${diskDriver}`;
  const folders = Object.entries(hostFolders);
  addPods(
    chart,
    "DaemonSet",
    name,
    {},
    {
      automountServiceAccountToken: false,
      tolerations: [{ operator: "Exists" }],
      containers: [
        {
          name: "driver",
          image: image("driver"),
          args: [endpoint, "--run-controller-service=false"],
          securityContext: { privileged: true },
          volumeMounts: [
            socket,
            { name: "kubelet", mountPath: kubelet, mountPropagation: "Bidirectional" },
            ...folders.map(([volume, mountPath]) => ({ name: volume, mountPath })),
          ],
        },
        {
          name: "registrar",
          image: image("registrar"),
          args: [address, `--kubelet-registration-path=${folder}/csi.sock`],
          volumeMounts: [socket, { name: "registration", mountPath: "/registration" }],
        },
      ],
      volumes: [
        { name: socket.name, hostPath: { path: folder, type: "DirectoryOrCreate" } },
        ...[["kubelet", kubelet], ["registration", `${kubelet}/plugins_registry`], ...folders].map(
          ([volume, path]) => ({
            name: volume,
            hostPath: { path, type: "Directory" },
          }),
        ),
      ],
    },
  );
}
