import { companions } from "../application/companions.ts";
import { exported, isExported, serviceExport } from "../cluster-set/export.ts";
import { deploymentObjects, deploymentPods } from "../application/deployment.ts";
import type { Recipe } from "../application/recipe.ts";
import { checkScale } from "../application/scale.ts";
import { checkInteger, checkKeys, show } from "../core/check.ts";
import type { Draft } from "../core/draft.ts";
import { isRecord } from "../values/json.ts";
import { checkPorts, checkSpread, podProperties } from "../pod/check.ts";
import { checkHealth } from "../pod/check-health.ts";
import { checkMainPort, isNamed, mainPort, schemeOf } from "../pod/main-port.ts";
import { type Ports, servedProbes } from "../pod/probes.ts";
import { checkRollout } from "../rollout/check.ts";
import { toPassed } from "../rollout/release.ts";
import type { WebServiceProps } from "./props.ts";
import { releasedObjects } from "./released.ts";
import { serviceOf } from "./service.ts";

const podSpec = ["spec", "template", "spec"] as const;

/** How a web service becomes objects. */
export const webService: Recipe<WebServiceProps> = {
  properties: {
    ...podProperties,
    port: true,
    ports: true,
    replicas: true,
    autoscale: true,
    spread: true,
    health: true,
    expose: true,
    access: true,
    metrics: true,
    rollout: true,
    patch: true,
  },
  patches: {
    container: ["deployment", ...podSpec, "containers", "0"],
    pod: ["deployment", ...podSpec],
    deployment: ["deployment"],
    service: ["service"],
    serviceAccount: ["serviceAccount"],
    networkPolicy: ["networkPolicy"],
    podMonitor: ["podMonitor"],
    podDisruptionBudget: ["podDisruptionBudget"],
    autoscaler: ["autoscaler"],
  },
  ports: portsOf,
  servicePorts: (props) => ({ ...portsOf(props), ...(!isNamed(props.port) && { http: 80 }) }),
  scheme: ({ port }) => schemeOf(mainPort(port, "http")[0]),
  isExposed: ({ expose = "cluster" }) => expose !== "cluster",
  isExported: ({ expose }) => isExported(expose),
  check: checkWebService,
  objects: (context, props) => {
    const { draft, identity, ports } = context;
    const probes = servedProbes(draft, deploymentPods, props.health, ports);
    const isReleased = props.rollout !== undefined;
    const service = serviceOf(identity, props, ports);
    return {
      ...companions(context, props),
      service: () => exported(context, isReleased ? toPassed(service) : service, isExported(props.expose)),
      serviceExport: isExported(props.expose) ? serviceExport(context) : undefined,
      ...(isReleased ? releasedObjects : deploymentObjects)(context, props, { probes, drains: true }),
    };
  },
};

function portsOf({ port, ports }: WebServiceProps): Ports {
  const [name, number] = mainPort(port, "http");
  return { [name]: number, ...ports };
}

function checkWebService(draft: Draft, props: WebServiceProps): void {
  const { port, ports, health, expose, spread } = props;
  checkMainPort(draft, port);
  const [name, number] = mainPort(port, "http");
  if (ports !== undefined) {
    const answers =
      "the service answers on port 80 for the main port, and has the others under their own numbers";
    checkPorts(draft, "ports", ports, {
      own: { [name]: number },
      others: isNamed(port) ? {} : { 80: answers },
    });
  }
  checkScale(draft, props);
  checkRollout(draft, props.rollout);
  checkSpread(draft, spread);
  if (health !== undefined) checkHealth(draft, "health", health, portsOf(props));
  if (expose === undefined || ["cluster", "clusterSet", "loadBalancer"].includes(expose as string)) return;
  checkKeys(draft, "expose", expose, ["nodePort", "clusterSet"]);
  const toSet: unknown = isRecord(expose) ? expose.clusterSet : undefined;
  if (toSet !== undefined && typeof toSet !== "boolean") {
    draft.find("wrong-type", "expose.clusterSet", {
      message: `${show(toSet)} is neither true nor false`,
      fix: "Use one of them",
    });
  }
  const nodePort: unknown = isRecord(expose) ? expose.nodePort : undefined;
  if (nodePort !== "any") checkInteger(draft, "expose.nodePort", nodePort, [30_000, 32_767]);
}
