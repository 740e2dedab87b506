import { balancer } from "../endpoint/balancer.ts";
import { binaries } from "../runtime/binaries.ts";
import { certificates } from "../certificates/certificates.ts";
import { containerd } from "../runtime/containerd.ts";
import { dataMounts } from "../os/data-mounts.ts";
import { endpointClients } from "../endpoint/endpoint-clients.ts";
import { firewall } from "../firewall/firewall.ts";
import { hostFiles } from "../../host-config/host-files/phases.ts";
import { identityFiles } from "../certificates/identity-files.ts";
import { images } from "../runtime/images.ts";
import { join, registration } from "../join/join.ts";
import { kubeletCredentials } from "../certificates/kubelet-credentials.ts";
import { kubeletSettings } from "../../host-config/kubelet-settings/phase.ts";
import { kubelet, kubeletRunning } from "../runtime/kubelet.ts";
import { proxy } from "../os/proxy.ts";
import { staticPods } from "../../control-plane/static-pods/phase.ts";
import { swap } from "../os/swap.ts";
import { virtualAddress } from "../endpoint/virtual-address.ts";
import { trustedCas } from "../certificates/trusted-cas.ts";

/** The phases without which a kubelet does not run, or does not reach its container runtime or the API server. */
const needed = [
  balancer,
  binaries,
  certificates,
  containerd,
  dataMounts,
  endpointClients,
  firewall,
  hostFiles,
  identityFiles,
  images,
  join,
  kubelet,
  kubeletCredentials,
  kubeletRunning,
  kubeletSettings,
  proxy,
  registration,
  staticPods,
  swap,
  trustedCas,
  virtualAddress,
];

/** Whether a difference in the phase with this title can make a Node NotReady. Pure. */
export function isNeededByKubelet(title: string): boolean {
  return needed.some((phase) => phase.title === title);
}
