import type { Construct } from "constructs";
import type { Profile } from "../../../clusters/profile.ts";
import type { Draft } from "../../core/draft.ts";
import { allow } from "../../core/exceptions.ts";
import type { Identity } from "../../core/identity.ts";
import { type Manifest, PatchedObject } from "../../core/manifest.ts";
import type { CallerReference } from "../access.ts";
import {
  checkMtls,
  checkMtlsCallers,
  checkMtlsProbes,
  checkServiceResilience,
  checkTunnelCallers,
} from "./check.ts";
import {
  type Callers,
  callersOf,
  clientsOf,
  type Destinations,
  withMeshEgress,
  withTunnel,
} from "./connections.ts";
import { assignedGatewayPort, type GatewayPort } from "./gateway-port.ts";
import { istio } from "./istio.ts";
import { linkerd } from "./linkerd.ts";
import { setTrafficMark, trafficMarkOf } from "./marks.ts";
import type { Mesh, MeshObjects, PodMetadata } from "./mesh.ts";
import type { ServiceResilience } from "./props.ts";
import { type ResiliencePolicy, resiliencePolicyOf } from "./resilience.ts";
import { gatewayPolicyOf, traefikObjects } from "./traefik.ts";

/** The part of a workload that its traffic needs. Workloads import this folder, so their class cannot be imported here. */
interface Workload extends Construct, CallerReference {
  readonly ports: Readonly<Record<string, number>>;
  readonly servicePorts: Readonly<Record<string, number>>;
  readonly scheme: string | undefined;
}

/** The settings that determine how a workload's traffic flows. */
export interface TrafficPlan {
  readonly profile: Profile;
  readonly mtls: boolean | undefined;
  readonly resilience: ServiceResilience | undefined;
  readonly isExposed: boolean;
  /** The workload's `health` property, which may not be valid. */
  readonly health: unknown;
  /** Returns the peers in `uses` and `access.to`. */
  readonly servers: () => readonly unknown[];
  /** Returns the allowed clients, other than Prometheus. More can be added until synthesis. */
  readonly callers: () => Callers;
  /** Returns Prometheus with the metrics port, if it scrapes the workload. */
  readonly scrapers: () => Callers;
}

const meshes = new Map<unknown, Mesh>(Object.entries({ istio, linkerd }));

/** Whether a pod annotation is one with which keelson sizes a mesh's proxy, and has keelson's value. */
export function isProxyDefault(key: string, value: unknown): boolean {
  return [...meshes.values()].some(({ proxyAnnotations }) => proxyAnnotations[key] === value);
}

/** Applies a workload's `mtls` and `resilience` through the cluster's service mesh, or else through its gateway. */
export class Traffic {
  readonly #workload: Workload;
  readonly #plan: TrafficPlan;
  readonly #mesh: Mesh | undefined;
  readonly #policy: ResiliencePolicy | undefined;
  readonly #gatewayPort: GatewayPort | undefined;
  readonly #hasMtls: boolean;

  /** Validates the plan. */
  constructor(workload: Workload, draft: Draft, plan: TrafficPlan) {
    const { name, namespace, scheme } = workload;
    const { profile, mtls, resilience, isExposed } = plan;
    const mesh = meshes.get(profile.mesh);
    const subject = { name, namespace, scheme, isExposed, profile, mesh };
    checkMtls(draft, mtls, subject);
    if (mtls === true && mesh !== undefined) checkMtlsProbes(draft, plan.health, mesh);
    checkServiceResilience(draft, resilience, subject);
    this.#workload = workload;
    this.#plan = plan;
    this.#mesh = mesh;
    this.#hasMtls = mtls === true && mesh !== undefined;
    this.#policy =
      resilience === undefined || draft.hasErrors ? undefined : resiliencePolicyOf(draft, resilience);
    this.#gatewayPort =
      this.#policy && !mesh ? assignedGatewayPort(profile, namespace ?? "", name) : undefined;
  }

  /** The labels and annotations for the pod template. */
  get pods(): PodMetadata {
    if (this.#mesh === undefined || !this.#hasProxy) return {};
    const { labels = {}, annotations } = this.#mesh.injection(this.#hasMtls);
    return { labels, annotations: { ...annotations, ...this.#mesh.proxyAnnotations } };
  }

  /** Returns the ingress for the NetworkPolicy, with the ports of the mesh or the gateway's proxies. */
  get ingress(): Callers {
    const mesh = this.#mesh;
    const callers = this.#plan.callers();
    const scrapers = this.#plan.scrapers();
    if (mesh === undefined) {
      const proxies = this.#gatewayPort && {
        peer: this.#gatewayPort.proxies,
        ports: this.#ports.slice(0, 1),
      };
      return [...callers, ...(proxies ? [proxies] : []), ...scrapers];
    }
    const { mergedMetricsPort, tunnelPort } = mesh;
    const { monitoring } = this.#plan.profile;
    // Istio adds the scrape annotations to every pod that it injects, also to one without `metrics`.
    const merged =
      monitoring && this.#mergesMetrics
        ? [{ peer: { namespace: monitoring.namespace }, ports: [Number(mergedMetricsPort)] }]
        : [];
    const exposed = this.#plan.isExposed ? [{ peer: "cluster" as const, ports: [tunnelPort] }] : [];
    return [
      ...withTunnel([...callers, ...scrapers], mesh, this.#ports, this.#hasMtls),
      ...exposed,
      ...merged,
    ];
  }

  /** Returns restricted egress for the NetworkPolicy, with the ports of the mesh. */
  egress(to: Destinations): Destinations {
    return this.#mesh === undefined ? to : withMeshEgress(to, this.#mesh);
  }

  /** Adds the annotations that the mesh reads to the workload's Service. */
  annotate(service: Manifest): Manifest {
    const added = (this.#policy && this.#mesh?.serviceAnnotations?.(this.#policy)) ?? {};
    if (Object.keys(added).length === 0) return service;
    const { metadata } = service;
    return { ...service, metadata: { ...metadata, annotations: { ...metadata?.annotations, ...added } } };
  }

  /** Adds the objects of the mesh or the gateway, once the workload's ports and ServiceAccount are final. */
  addObjects(identity: Identity, serviceAccount: string): void {
    const [mesh, policy, gatewayPort] = [this.#mesh, this.#policy, this.#gatewayPort];
    const [service = 0] = Object.values(this.#workload.servicePorts);
    const needsClientProxy = this.#needsClientProxy;
    setTrafficMark(this.#workload, {
      hasProxy: this.#hasProxy,
      needsClientProxy,
      serviceAccount,
      gatewayPort,
    });
    if (mesh && this.#hasMtls) this.#add("mesh", () => this.#authorization(mesh, identity));
    if (mesh && policy) this.#add("mesh", () => mesh.resilience(identity, service, policy));
    if (!gatewayPort || !policy) return;
    const added = this.#add("gateway", () =>
      traefikObjects(identity, { gateway: gatewayPort.port, service }, policy),
    );
    added.at(-1)?.node.addDependency(...added.slice(0, -1));
    this.#addGatewayPolicy(identity, gatewayPort);
  }

  /** Reports allowed clients that cannot connect. It needs the complete construct tree. */
  checkCallers(draft: Draft): void {
    const mesh = this.#mesh;
    // A workload with invalid properties has no mark.
    if (mesh === undefined || trafficMarkOf(this.#workload) === undefined) return;
    if (!this.#hasMtls) {
      if (mesh.alwaysTunnels && this.#hasProxy && !this.#plan.isExposed)
        checkTunnelCallers(draft, this.#plan.callers(), this.#ports, mesh);
      return;
    }
    checkMtlsCallers(draft, this.#plan.callers());
    if (this.#metricsPort === undefined || this.#plaintextPort !== undefined || this.#mergesMetrics) return;
    draft.report("metrics-unscraped", "metrics.port", {
      message:
        "the metrics are on a port that requires mutual TLS, so Prometheus can scrape them only from inside the mesh",
      fix: "Serve the metrics on a separate port that is not in ports, such as metrics: { port: 9090 }",
    });
  }

  get #ports(): readonly number[] {
    return Object.values(this.#workload.ports);
  }

  get #needsClientProxy(): boolean {
    return this.#hasMtls || (this.#mesh !== undefined && this.#policy !== undefined);
  }

  get #hasProxy(): boolean {
    if (this.#mesh === undefined) return false;
    return (
      this.#needsClientProxy ||
      this.#plan.servers().some((peer) => trafficMarkOf(peer)?.needsClientProxy === true)
    );
  }

  get #metricsPort(): number | undefined {
    return this.#plan.scrapers()[0]?.ports?.[0];
  }

  get #plaintextPort(): number | undefined {
    const port = this.#metricsPort;
    return port === undefined || this.#ports.includes(port) ? undefined : port;
  }

  get #mergesMetrics(): boolean {
    return (
      this.#mesh?.mergedMetricsPort !== undefined && this.#plan.profile.monitoring?.finds === "annotations"
    );
  }

  #authorization(mesh: Mesh, identity: Identity): MeshObjects {
    const from = [...this.#plan.callers(), ...this.#plan.scrapers()];
    const ports = Object.entries(this.#workload.ports).map(([name, number]) => {
      return { name, number, clients: clientsOf(callersOf(from, number), this.#workload.namespace ?? "") };
    });
    return mesh.authorization(identity, { ports, plaintextPort: this.#plaintextPort });
  }

  /** The port admits exactly the clients that may reach the service's main port directly. */
  #addGatewayPolicy(identity: Identity, gatewayPort: GatewayPort): void {
    const { isExposed, callers } = this.#plan;
    const render = (): Manifest => {
      const peers = isExposed ? ["cluster" as const] : callersOf(callers(), this.#ports[0] ?? 0);
      return gatewayPolicyOf(identity, gatewayPort, peers, this.#workload.namespace ?? "");
    };
    const reason = "the gateway add-on creates the namespace and the pods";
    const { object } = new PatchedObject(this.#workload, "gateway-networkPolicy", render, []);
    allow(object, { code: "selects-nothing", reason }, { code: "namespace-unknown", reason });
  }

  #add(prefix: string, render: () => MeshObjects): readonly Construct[] {
    return Object.entries(render()).map(([id, first]) => {
      const { object } = new PatchedObject(
        this.#workload,
        `${prefix}-${id}`,
        () => render()[id] ?? first,
        [],
      );
      allow(object, {
        code: "unchecked-kind",
        reason: "keelson renders this object for a known version of its CRD",
      });
      return object;
    });
  }
}
