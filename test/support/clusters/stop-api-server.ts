/** A command that stops a host's API server, and the kubelet that would restart it. etcd keeps running. */
export const stopApiServer = "systemctl stop kubelet && kill -KILL $(pidof kube-apiserver)";
