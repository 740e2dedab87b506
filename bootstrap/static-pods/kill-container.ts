import { command } from "../../remote/quote.ts";
import { paths } from "../host/paths.ts";

/** Shell that ends the containers of a static pod's component; the kubelet starts them again. */
export function killContainer(name: string): string {
  return `for c in $(${containersOf(name)}); do ${paths.binaries}/ctr -n k8s.io tasks kill --signal SIGTERM $c 2>/dev/null || true; done`;
}

/** Shell that lists a component's containers. An app on the same host may call its own `etcd`, too. */
export function containersOf(name: string): string {
  const filter = `labels."io.kubernetes.container.name"==${name},labels."io.kubernetes.pod.namespace"==kube-system`;
  return command`${paths.binaries}/ctr -n k8s.io containers ls -q ${filter}`;
}
