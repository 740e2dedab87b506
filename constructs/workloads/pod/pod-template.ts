import type { Draft } from "../../core/draft.ts";
import { type Identity, versionOf } from "../../core/identity.ts";
import type {
  Container,
  LifecycleHandler,
  PodSpec,
  PodTemplateSpec,
  Volume,
  VolumeMount,
} from "../../kubernetes/types.ts";
import { type ConfigSource, isConfigValue } from "../../config/source.ts";
import { containerOf, type ContainerPlan } from "./container.ts";
import { digestOf } from "./env.ts";
import { lifecycleOf, sleepsOf } from "./lifecycle.ts";
import { type Ports, probesOf, tcpPortsOf } from "./probes.ts";
import type { ContainerProps, Env, PodProps, SideContainer, Spread } from "./props.ts";
import { claimVolumesOf, extraMountsOf, mountsOf, volumeGroup } from "../../storage/mounts.ts";
import {
  bucketSecretsOf,
  restoreContainerOf,
  type RestorePlan,
  restoresOf,
} from "../volume-backup/restore.ts";
import { nodesOf, spreadOf } from "./scheduling.ts";
import { numbersOf } from "../../networking/ports.ts";
import { sameNodeOf } from "../../storage/same-node.ts";
import { asString } from "../../values/late.ts";
import { pullSecretsOf } from "./pull-secrets.ts";
import {
  sharedMounts,
  sharedVolumes,
  stickyTmpContainer,
  tmpMount,
  type TmpOwner,
  tmpOwnersOf,
  tmpVolume,
} from "./scratch.ts";
import {
  type PatchedTmpFields,
  tmpVariables,
  tmpVariablesField,
  tmpVariablesSource,
} from "./tmp-variables.ts";

/** The pod settings that depend on the kind of workload. */
export interface PodPlan {
  readonly draft: Draft;
  readonly identity: Identity;
  /** The field path of the pod spec, such as `deployment.spec.template.spec`. */
  readonly path: string;
  /** The main container's ports by name, the main port first. */
  readonly ports: Ports;
  /** Pod labels, in addition to the recommended ones. @default - none */
  readonly labels?: Readonly<Record<string, string>>;
  /** Pod annotations, in addition to the config hashes. @default - none */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Variables for the main container, which its own `env` overrides. */
  readonly env: Env;
  /** @default - no patch changes which containers get TMPDIR */
  readonly patchedTmpFields?: PatchedTmpFields | undefined;
  /** The main container's probes. */
  readonly probes: Pick<Container, "readinessProbe" | "livenessProbe" | "startupProbe">;
  /**
   * Adds a preStop sleep, so that load balancers remove the pod before SIGTERM. `"command"` runs the image's own
   * `sleep` binary.
   */
  readonly drains: boolean | "command";
  /** Undefined for workloads without spread constraints. */
  readonly spread?: { readonly given: Spread | undefined; readonly countBy: readonly string[] };
  /** Additional pod spec fields. */
  readonly extra?: Partial<PodSpec>;
  /** True if inline volumes come from a StatefulSet's volumeClaimTemplates. @default false */
  readonly isStateful?: boolean;
  /** How the inline volumes are restored. @default - they are not */
  readonly restore?: RestorePlan | undefined;
  /**
   * Leaves out the defaults that keelson gained after 0.4, where a changed template would run finished work again.
   *
   * @default false
   */
  readonly keepsOldDefaults?: boolean;
}

/** Returns the labels of the pods and their controller. The version label is the image tag, unless that is late. */
export function podLabels({ labels }: Identity, { image }: PodProps): Readonly<Record<string, string>> {
  const version = versionOf(image);
  return { ...labels, ...(version !== undefined && { "app.kubernetes.io/version": version }) };
}

/** Renders the pod template of any workload. It meets the *restricted* Pod Security Standard, unless a `user` may be root. */
export function podTemplateOf(plan: PodPlan, props: PodProps): PodTemplateSpec {
  const bucketSecrets = restoresOf(props, plan.restore).flatMap(([, each]) => bucketSecretsOf(each));
  const annotations = {
    ...plan.annotations,
    ...textsOf(props.podAnnotations),
    ...digestOf(props, bucketSecrets),
  };
  const hasAny = Object.keys(annotations).length > 0;
  return {
    metadata: {
      labels: {
        ...podLabels(plan.identity, props),
        ...textsOf(props.podLabels),
        ...plan.labels,
        ...sameNodeOf(props)?.labels,
      },
      ...(hasAny && { annotations }),
    },
    spec: podOf(plan, props),
  };
}

function textsOf(values: PodProps["podLabels"] = {}): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(values).map(([key, value]) => [key, asString(value)]));
}

function podOf(plan: PodPlan, props: PodProps): PodSpec {
  const { draft, identity, path } = plan;
  const shutdown = draft.withDefault(
    "shutdownSeconds",
    props.shutdownSeconds,
    25,
    "leaves time to finish in-flight work after SIGTERM",
  );
  const { keepsOldDefaults = false } = plan;
  const own = [
    ...sideContainers(plan, props, "sidecars").map((each) => ({ ...each, restartPolicy: "Always" })),
    ...sideContainers(plan, props, "init"),
  ];
  const spread = spreadConstraintsOf(plan);
  const containers = [mainContainer(plan, props), ...sideContainers(plan, props, "containers")];
  const restores = restoresOf(props, plan.restore).map(([volume, each]) =>
    restoreContainerOf(plan, volume, each),
  );
  // Restores come first, because sidecars and init containers may mount the volumes too.
  const starters = [
    ...restores.map(({ container }) => container),
    ...stickyTmpContainers(props, [...own, ...containers]),
    ...own,
  ];
  return {
    serviceAccountName: identity.name,
    ...securityOf(plan, mountsOf(props).length > 0),
    ...(props.rights !== undefined && { automountServiceAccountToken: true }),
    terminationGracePeriodSeconds:
      shutdown + Math.max(plan.drains === false ? 0 : drainSeconds, ...sleepsOf([...own, ...containers])),
    ...placementOf(spread, props),
    ...pullSecretsOf(props),
    ...(starters.length > 0 && { initContainers: starters }),
    containers,
    volumes: [
      ...draft.withDefault(
        `${path}.volumes`,
        undefined,
        tmpOwnersOf(props).map((owner) => tmpVolume(owner, keepsOldDefaults)),
        "the root file system is read-only, so /tmp is an emptyDir volume",
      ),
      ...sharedVolumes(props, keepsOldDefaults),
      ...fileVolumes(props),
      ...claimVolumesOf(
        identity.name,
        props,
        plan.isStateful ?? false,
        restores.map(({ volume }) => volume),
      ),
      ...restores.map(({ tmp }) => tmp),
    ],
    ...plan.extra,
  };
}

function placementOf(spread: Partial<PodSpec>, props: PodProps): Partial<PodSpec> {
  const sameNode = sameNodeOf(props);
  return {
    ...spread,
    ...(sameNode && { affinity: { ...spread.affinity, ...sameNode.affinity } }),
    ...(props.priority !== undefined && { priorityClassName: props.priority }),
    ...nodesOf(props.nodes ?? {}),
  };
}

function stickyTmpContainers(props: PodProps, containers: readonly Container[]): readonly Container[] {
  return tmpOwnersOf(props).flatMap(({ volume, container }) => {
    const owner = containers.find(({ volumeMounts = [] }) =>
      volumeMounts.some(({ name }) => name === volume),
    );
    return container.tmp?.sticky === true && owner ? [stickyTmpContainer(volume, owner)] : [];
  });
}

function securityOf({ draft, path }: PodPlan, hasVolumes: boolean): Partial<PodSpec> {
  const standard = draft.withDefault(
    path,
    undefined,
    {
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    } as const,
    "meets the restricted Pod Security Standard; the ServiceAccount token is mounted only if the `rights` property grants RBAC permissions",
  );
  if (!hasVolumes) return standard;
  const group = draft.withDefault(
    `${path}.securityContext`,
    undefined,
    { fsGroup: volumeGroup, fsGroupChangePolicy: "OnRootMismatch" } as const,
    "lets the container write to its volumes with any UID",
  );
  return { ...standard, securityContext: { ...standard.securityContext, ...group } };
}

function spreadConstraintsOf({ draft, identity, path, spread }: PodPlan): Partial<PodSpec> {
  if (spread === undefined) return {};
  if (spread.given !== undefined) return spreadOf(spread.given, identity.selector, spread.countBy);
  const standard = spreadOf("preferred", identity.selector, spread.countBy);
  return draft.withDefault(
    path,
    undefined,
    standard,
    "spreads pods across nodes and zones without blocking scheduling",
  );
}

function mainContainer(plan: PodPlan, props: PodProps): Container {
  const path = `${plan.path}.containers.0`;
  const name = "app";
  const mounts = mountsIn(props, { volume: "tmp", container: props }, mountsOf(props));
  const { draft, identity, ports } = plan;
  const own: ContainerPlan = { draft, identity, ports, property: "", path, name, mounts };
  const preStop =
    plan.drains === "command"
      ? { exec: { command: ["sleep", String(drainSeconds)] } }
      : { sleep: { seconds: drainSeconds } };
  const why = "load balancers remove the pod before it receives SIGTERM";
  const drain = (): LifecycleHandler =>
    draft.withDefault(`${path}.lifecycle.preStop`, undefined, preStop, why);
  return {
    ...containerOf(
      own,
      withVariables(withTmpVariables(plan, props, { name, container: props }, path), plan.env),
    ),
    ...plan.probes,
    ...lifecycleOf(
      props.lifecycle ?? {},
      tcpPortsOf(props, ports),
      plan.drains === false ? undefined : drain,
    ),
  };
}

/** The added variables come first, so that the container's own can refer to them with $(NAME). */
function withVariables(props: ContainerProps, added: Env): ContainerProps {
  const { env = {} } = props;
  const missing = Object.entries(added).filter(([name]) => !Object.hasOwn(env, name));
  return missing.length === 0 ? props : { ...props, env: { ...Object.fromEntries(missing), ...env } };
}

/** In `env`, these variables come last, so that patches which address the others by index keep working. */
function withTmpVariables(
  plan: PodPlan,
  pod: PodProps,
  { name, container }: { readonly name: string; readonly container: ContainerProps },
  path: string,
): ContainerProps {
  const field = tmpVariablesField(pod, { name, container }, plan);
  if (field === undefined) return container;
  const why = "Ruby refuses a /tmp without the sticky bit, and falls back to TEMP";
  const variables = plan.draft.withDefault(`${path}.${field}`, undefined, tmpVariables, why);
  return field === "env"
    ? { ...container, env: { ...container.env, ...variables } }
    : { ...container, envFrom: [tmpVariablesSource(plan.identity), ...(container.envFrom ?? [])] };
}

type Group = "sidecars" | "init" | "containers";

function sideContainers(plan: PodPlan, props: PodProps, group: Group): readonly Container[] {
  const entries: readonly (readonly [string, SideContainer])[] = Object.entries(props[group] ?? {});
  return entries.map(([name, side]) => {
    const property = `${group}.${name}`;
    const ports = numbersOf(side.ports);
    const { draft, identity } = plan;
    const mounts = mountsIn(props, { volume: `tmp-${name}`, container: side }, []);
    const path = `${plan.path}.${group === "containers" ? "containers" : "initContainers"}.${name}`;
    const tcp = tcpPortsOf(side, ports);
    const probes = side.health && probesOf(draft, `${property}.health`, side.health, tcp);
    const container = withTmpVariables(plan, props, { name, container: side }, path);
    return {
      ...containerOf({ draft, identity, property, path, name, ports, mounts }, container),
      ...probes,
      ...lifecycleOf(side.lifecycle ?? {}, tcp),
    };
  });
}

const drainSeconds = 5;

function fileVolumes({ files = {} }: PodProps): readonly Volume[] {
  return Object.values(files).map((given, index) => {
    const source = isConfigValue(given) ? given.source : given;
    return { name: `files-${index}`, ...volumeOf[source.kind](source) };
  });
}

const volumeOf: Readonly<Record<ConfigSource["kind"], (source: ConfigSource) => Omit<Volume, "name">>> = {
  configMap: ({ objectName: name, items }) => ({ configMap: { name, ...(items && { items }) } }),
  secret: ({ objectName: secretName, items }) => ({ secret: { secretName, ...(items && { items }) } }),
  csi: ({ objectName: secretProviderClass }) => ({
    csi: { driver: "secrets-store.csi.k8s.io", readOnly: true, volumeAttributes: { secretProviderClass } },
  }),
};

/** A persistent volume at /tmp takes the place of the emptyDir. */
function mountsIn(props: PodProps, owner: TmpOwner, volumes: readonly VolumeMount[]): readonly VolumeMount[] {
  const files = Object.entries(props.files ?? {}).map(([path, given], index) => ({
    name: `files-${index}`,
    mountPath: path,
    readOnly: true,
    ...(isConfigValue(given) && {
      subPath: given.source.items?.find(({ key }) => key === given.key)?.path ?? given.key,
    }),
  }));
  const claims = [...volumes, ...extraMountsOf(owner.container.mounts)];
  const tmp = claims.some(({ mountPath }) => mountPath === "/tmp") ? [] : [tmpMount(owner)];
  return [...tmp, ...sharedMounts(props), ...files, ...claims];
}
