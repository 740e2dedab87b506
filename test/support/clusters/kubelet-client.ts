// The certificate with which the API server of host cp1 calls kubelets.
import assert from "node:assert/strict";

const kubectl = "/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf";
const client = "/etc/kubernetes/pki/apiserver-kubelet-client";

interface Hosts {
  run(name: string, command: string): Promise<string>;
}

/**
 * Gives a cluster the certificate and the RBAC objects that it has 165 days after kubeadm 1.35.4 created it. An upgrade
 * keeps certificates that are less than a day old, so it would not renew those of a new cluster.
 */
export async function ageKubeletClient(hosts: Hosts): Promise<void> {
  await hosts.run(
    "cp1",
    `set -e; cd /etc/kubernetes/pki
    echo extendedKeyUsage=clientAuth >/run/client.ext
    openssl req -new -key ${client}.key -subj /O=kubeadm:cluster-admins/CN=kube-apiserver-kubelet-client |
      openssl x509 -req -CA ca.crt -CAkey ca.key -days 200 -extfile /run/client.ext -out ${client}.crt
    ${kubectl} delete clusterrolebinding kubeadm:apiserver-kubelet-client --ignore-not-found`,
  );
}

/** The certificate has lost its administrator group, and `kubectl logs` still works. */
export async function assertKubeletClientRenewed(hosts: Hosts): Promise<void> {
  const subject = await hosts.run("cp1", `openssl x509 -in ${client}.crt -noout -subject`);
  assert.doesNotMatch(subject, /cluster-admins/);
  assert.notEqual(await hosts.run("cp1", `${kubectl} -n kube-system logs etcd-cp1 --tail 1`), "");
}
