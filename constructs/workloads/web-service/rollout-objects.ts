import { checkLabelName } from "../../core/names.ts";
import { deploymentObjects } from "../base/deployment.ts";
import type { Context, Render } from "../base/recipe.ts";
import { isConfigValue } from "../../config/source.ts";
import type { Deployment, HorizontalPodAutoscaler, NetworkPolicy } from "../../kubernetes/types.ts";
import { asFlaggerTarget, releaseName } from "../../networking/rollout/release.ts";
import { isTiedToNode } from "../../storage/mounts.ts";
import type { WebServiceProps } from "./props.ts";
import { udpPortsOf } from "../../networking/ports.ts";

/**
 * Renders the Deployment of a service with a rollout. Flagger controls its replicas, so even a fixed count is
 * expressed as a HorizontalPodAutoscaler.
 */
export function rolloutWorkloadObjects(
  context: Context,
  props: WebServiceProps,
  pods: Parameters<typeof deploymentObjects>[2],
): Readonly<Record<string, Render | undefined>> {
  checkRolloutSupport(context, props);
  checkRolloutPorts(context, props);
  checkRolloutCapacity(context, props);
  const { replicas = 2, autoscale = { min: replicas, max: replicas }, ...rest } = props;
  const { deployment, autoscaler, podDisruptionBudget } = deploymentObjects(
    context,
    { ...rest, autoscale },
    // Flagger copies pods using Kubernetes 1.27 types, which lack the preStop sleep action and matchLabelKeys in
    // affinity.
    { ...pods, drains: "command", spread: { given: props.spread, countBy: [] } },
  );
  const name = releaseName(context.identity.name);
  const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name };
  return {
    networkPolicy: () => withNamedPorts(context),
    deployment: () => asFlaggerTarget(deployment?.() as Deployment),
    podDisruptionBudget,
    autoscaler: () => {
      const usual = autoscaler?.() as HorizontalPodAutoscaler;
      return { ...usual, metadata: { ...usual.metadata, name }, spec: { ...usual.spec, scaleTargetRef } };
    },
  };
}

/** Uses port names, because the primary version may listen on different numbers than the new one. */
function withNamedPorts({ networkPolicy, pods }: Context): NetworkPolicy {
  const policy = networkPolicy();
  const names = new Map<unknown, string>(Object.entries(pods.ports).map(([name, number]) => [number, name]));
  const ingress = (policy.spec?.ingress ?? []).map(({ ports = [], ...rule }) => ({
    ...rule,
    ports: ports.map((each) => {
      const port = names.get(each.port);
      return port === undefined ? each : { ...each, port };
    }),
  }));
  return { ...policy, spec: { ...policy.spec, ingress } };
}

/** Flagger starts a new version with minReplicas pods, however many are currently serving. */
function checkRolloutCapacity({ draft }: Context, { autoscale, rollout }: WebServiceProps): void {
  const { min = 2, max = min } = autoscale ?? {};
  const [first = 0] = rollout?.steps ?? [];
  const carried = Math.floor((100 * min) / max);
  if (first <= carried) return;
  draft.report("rollout-undersized", "rollout", {
    message: `the first rollout step could overload the new version: it gets ${first}% of the traffic with only ${min} pods (autoscale.min), while the full load may need ${max} pods (autoscale.max)`,
    fix: `Raise autoscale.min, or use canary() with a first step of at most ${Math.max(carried, 1)}`,
  });
}

function checkRolloutPorts({ draft }: Context, props: WebServiceProps): void {
  for (const name of udpPortsOf(props)) {
    draft.report("rollout-unsupported", "rollout", {
      message: `port "${name}" uses UDP, but a rollout shifts and analyzes only HTTP traffic`,
      fix: "Remove the rollout, or serve the UDP port from another workload",
    });
  }
}

function checkRolloutSupport(
  { draft, identity: { name }, namespace = "", profile }: Context,
  props: WebServiceProps,
): void {
  const refuse = (message: string, fix: string): void => {
    draft.report("rollout-unsupported", "rollout", { message, fix });
  };
  checkLabelName(draft, "name", name, 63 - `${releaseName("")}-primary`.length);
  if (profile().rollouts === undefined || profile().gateway === undefined) {
    refuse(
      "a rollout needs Flagger and a gateway, but the cluster profile does not have both",
      "Add rollouts: true to the cluster's platform",
    );
  }
  if (isTiedToNode(props, profile())) {
    refuse(
      "a rollout runs two versions at once, but a volume can be mounted on only one node",
      "Remove the rollout, or use a ReadWriteMany volume",
    );
  }
  if (Object.keys(props.sidecars ?? {}).length > 0) {
    refuse(
      "Flagger does not support native sidecars: it would turn them into init containers that never exit",
      "Move the entries from sidecars to containers",
    );
  }
  if (
    Object.values(props.init ?? {}).some(
      ({ env = {}, envFrom = [] }) => envFrom.length > 0 || Object.values(env).some(isConfigValue),
    )
  ) {
    refuse(
      "an init container reads an environment variable from a Config or secret, which Flagger does not copy for the primary version",
      "Mount the value with files instead",
    );
  }
  if (props.replicas === 0)
    refuse("a rollout cannot be analyzed with replicas: 0", "Remove the rollout, or set replicas above 0");
  if (`${namespace} ${name}`.includes("--")) {
    refuse(
      'the name or namespace contains "--", which the gateway\'s metric labels do not preserve, so the rollout cannot be analyzed',
      "Rename the service or its namespace",
    );
  }
}
