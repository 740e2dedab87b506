import { hostAnnotation, poolLabel } from "../../bootstrap/api/node-settings.ts";
import type { KubeadmCluster } from "../../bootstrap/adoption/describe-kubeadm.ts";

/** A Node as `kubectl get nodes -o json` tells it, as far as it is read here. */
export interface ListedNode {
  readonly metadata: {
    readonly name: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly status?: { readonly addresses?: readonly { readonly type: string; readonly address: string }[] };
}

/**
 * A program that declares a living cluster by its Nodes: names, addresses and pools. What else was set, labels or flags for example, a
 * preview shows as changes; of a cluster that kubeadm made it has the network and the control plane's settings, too. Pure.
 */
export function programFor(
  cluster: string,
  kubernetes: string,
  nodes: readonly ListedNode[],
  kubeadm?: KubeadmCluster,
): string {
  const isPlane = ({ metadata }: ListedNode): boolean =>
    "node-role.kubernetes.io/control-plane" in (metadata.labels ?? {});
  const workers = nodes.filter((node) => !isPlane(node));
  const pools = [...new Set(workers.map(poolOf))].sort();
  const lines = pools.map(
    (pool) => `    ${key(pool)}: { hosts: { ${hosts(workers.filter((node) => poolOf(node) === pool))} } },\n`,
  );
  const planes = `hosts: { ${hosts(nodes.filter(isPlane))} }`;
  const plane = kubeadm
    ? `network: {\n${properties(kubeadm.network)}  },\n  controlPlane: {\n    ${planes},\n${properties(settingsOf(kubeadm, nodes.filter(isPlane)))}  }`
    : `controlPlane: { ${planes} }`;
  return `import { BareMetalCluster } from "keelson/stacks";

export const cluster = new BareMetalCluster(${JSON.stringify(cluster)}, {
  kubernetes: ${JSON.stringify(kubernetes)},
  ${plane},
${lines.length === 0 ? "" : `  pools: {\n${lines.join("")}  },\n`}});
`;
}

/** Several control planes that are found by the address of one of them get a balancer on each node. */
function settingsOf({ controlPlane }: KubeadmCluster, planes: readonly ListedNode[]): object {
  const named = Object.values(controlPlane.endpoint);
  const isOwn = planes.some(({ status }) =>
    status?.addresses?.some(({ address }) => named.includes(address)),
  );
  return planes.length > 1 && isOwn ? { ...controlPlane, endpoint: "nodeLocal" } : controlPlane;
}

function properties(values: object): string {
  return Object.entries(values)
    .map(([name, value]) => `    ${key(name)}: ${JSON.stringify(value)},\n`)
    .join("");
}

function poolOf({ metadata }: ListedNode): string {
  return metadata.labels?.[poolLabel] ?? "general";
}

function hosts(nodes: readonly ListedNode[]): string {
  return nodes
    .map(({ metadata: { name, annotations }, status }) => {
      const host = annotations?.[hostAnnotation] ?? name;
      const { address = "" } = status?.addresses?.find(({ type }) => type === "InternalIP") ?? {};
      const nodeName = host === name ? "" : `, nodeName: ${JSON.stringify(name)}`;
      return `${key(host)}: { address: ${JSON.stringify(address)}${nodeName} }`;
    })
    .join(", ");
}

function key(name: string): string {
  return /^[A-Za-z_]\w*$/.test(name) ? name : JSON.stringify(name);
}
