/** An address that is reserved for documentation. */
const address = "192.0.2.20";

/** Stand-ins for the outputs of keelson's provider that programs can read. */
export function placeholderOutputs(type: string, name: string): object {
  switch (type) {
    case "keelson:index:ClusterIdentity":
      return { clusterId: `${name}-0000000000000000` };
    case "keelson:index:ControlPlane":
    case "keelson:index:AdminAccess":
      return { kubeconfig: kubeconfigOf(name) };
    case "keelson:index:LocalMachine":
      return { address, port: 22, user: "root" };
    case "keelson:index:HostedEndpoint":
      return { ip: address };
    case "keelson:index:LoadedImage":
      return { tag: "placeholder:1", ref: `placeholder:1@sha256:${"0".repeat(64)}` };
    default:
      return {};
  }
}

function kubeconfigOf(name: string): string {
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name, cluster: { server: `https://${address}:6443` } }],
    users: [{ name, user: { token: "placeholder" } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    "current-context": name,
  });
}
