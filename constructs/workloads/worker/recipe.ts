import { supportingObjects } from "../base/supporting-objects.ts";
import { deploymentObjects } from "../base/deployment.ts";
import type { Recipe } from "../base/recipe.ts";
import { checkScale } from "../base/scale.ts";
import { checkSpread, podProperties } from "../pod/check.ts";
import { checkHealth } from "../pod/check-health.ts";
import { probesOf } from "../pod/probes.ts";
import type { WorkerProps } from "./props.ts";

const podSpec = ["spec", "template", "spec"] as const;

export const worker: Recipe<WorkerProps> = {
  properties: {
    ...podProperties,
    replicas: true,
    migrate: true,
    autoscale: true,
    spread: true,
    health: true,
    access: true,
    metrics: true,
    patch: true,
  },
  patches: {
    container: ["deployment", ...podSpec, "containers", "0"],
    pod: ["deployment", ...podSpec],
    deployment: ["deployment"],
    serviceAccount: ["serviceAccount"],
    networkPolicy: ["networkPolicy"],
    podMonitor: ["podMonitor"],
    podDisruptionBudget: ["podDisruptionBudget"],
    autoscaler: ["autoscaler"],
  },
  check: (draft, props) => {
    checkScale(draft, props);
    checkSpread(draft, props.spread);
    if (props.health !== undefined) checkHealth(draft, "health", props.health, {});
  },
  objects: (context, props) => {
    const { health } = props;
    const probes = health ? probesOf(context.draft, "health", health, {}) : {};
    const pods = deploymentObjects(context, props, { probes, drains: false });
    return { ...supportingObjects(context, props), ...pods };
  },
};
