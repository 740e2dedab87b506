import type { HostProblem, Judged } from "./judged.ts";

/** What must hold of a node that kubeadm has joined before it is taken over. */
export function judgeUnclaimed({ cluster, host, facts }: Judged): HostProblem[] {
  const { manifests, etcdData, apiReady } = facts.kubernetes;
  const isPlane = manifests.includes("kube-apiserver.yaml");
  const problems: HostProblem[] = [];
  const fix = "Begin with the program that `keelson adopt --program` prints";
  if (cluster.network.cni !== "none")
    problems.push(["KEELSON_INVALID_INPUT", 'has a pod network already, and network.cni is not "none"', fix]);
  if (isPlane !== (host.role === "controlPlane"))
    problems.push(["KEELSON_INVALID_INPUT", `is ${isPlane ? "a" : "no"} control plane of its cluster`, fix]);
  if (isPlane && !(etcdData && apiReady)) {
    const state = etcdData
      ? "its API server does not tell kubectl that it is ready"
      : "it has no etcd in /var/lib/etcd";
    problems.push(["KEELSON_NOT_SUPPORTED", `cannot be adopted: ${state}`, "Adopt a cluster that is well"]);
  }
  return problems;
}
