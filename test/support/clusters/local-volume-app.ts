/** A list of objects for `kubectl apply`: the Deployment `notes-NODE`, whose pod mounts a folder of that node. */
export function localVolumeApp(node: string, path: string): object {
  const name = `notes-${node}`;
  const metadata = { name };
  const labels = { app: name };
  const access = { accessModes: ["ReadWriteOnce"], storageClassName: "" };
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }];
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
  const volume = { ...access, capacity: { storage: "1Gi" }, local: { path }, nodeAffinity };
  const claim = { ...access, volumeName: name, resources: { requests: { storage: "1Gi" } } };
  const pod = {
    tolerations: [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists" }],
    containers: [
      { name: "app", image: "keelson.dev/demo:1", volumeMounts: [{ name: "data", mountPath: "/data" }] },
    ],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: name } }],
  };
  const deployment = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
  const items = [
    { apiVersion: "v1", kind: "PersistentVolume", metadata, spec: volume },
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: claim },
    { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: deployment },
  ];
  return { apiVersion: "v1", kind: "List", items };
}
