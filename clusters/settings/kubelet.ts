import type { Problem } from "../../internal/errors.ts";
import {
  anyText,
  flag,
  list,
  number,
  object,
  record,
  satisfying,
  text,
  type Schema,
} from "../../internal/validation/schema.ts";
import { invalid, problemsOf } from "../../internal/validation/validate.ts";

const numbers = [
  "containerLogMaxFiles",
  "containerLogMaxWorkers",
  "eventBurst",
  "eventRecordQPS",
  "evictionMaxPodGracePeriod",
  "imageGCHighThresholdPercent",
  "imageGCLowThresholdPercent",
  "kubeAPIBurst",
  "kubeAPIQPS",
  "maxOpenFiles",
  "maxParallelImagePulls",
  "maxPods",
  "nodeLeaseDurationSeconds",
  "nodeStatusMaxImages",
  "podPidsLimit",
  "podsPerCore",
  "registryBurst",
  "registryPullQPS",
] as const;

const texts = [
  "configMapAndSecretChangeDetectionStrategy",
  "containerLogMaxSize",
  "cpuManagerPolicy",
  "imagePullCredentialsVerificationPolicy",
  "kubeReservedCgroup",
  "memoryManagerPolicy",
  "providerID",
  "reservedSystemCPUs",
  "systemReservedCgroup",
  "tlsMinVersion",
  "topologyManagerPolicy",
  "topologyManagerScope",
] as const;

const durations = [
  "containerLogMonitorInterval",
  "cpuCFSQuotaPeriod",
  "cpuManagerReconcilePeriod",
  "evictionPressureTransitionPeriod",
  "imageMaximumGCAge",
  "imageMinimumGCAge",
  "nodeStatusReportFrequency",
  "nodeStatusUpdateFrequency",
  "runtimeRequestTimeout",
  "shutdownGracePeriod",
  "shutdownGracePeriodCriticalPods",
  "streamingConnectionIdleTimeout",
  "syncFrequency",
  "volumeStatsAggPeriod",
] as const;

const flags = [
  "cpuCFSQuota",
  "enableContentionProfiling",
  "enableDebuggingHandlers",
  "enableProfilingHandler",
  "enableSystemLogHandler",
  "enableSystemLogQuery",
  "localStorageCapacityIsolation",
  "mergeDefaultEvictionSettings",
  "protectKernelDefaults",
  "seccompDefault",
  "serializeImagePulls",
  "singleProcessOOMKill",
] as const;

const textLists = [
  "allowedUnsafeSysctls",
  "enforceNodeAllocatable",
  "preloadedImagesVerificationAllowlist",
  "tlsCipherSuites",
] as const;

const textRecords = [
  "cpuManagerPolicyOptions",
  "evictionHard",
  "evictionMinimumReclaim",
  "evictionSoft",
  "evictionSoftGracePeriod",
  "kubeReserved",
  "qosReserved",
  "systemReserved",
  "topologyManagerPolicyOptions",
] as const;

const structures = [
  "crashLoopBackOff",
  "logging",
  "memorySwap",
  "reservedMemory",
  "shutdownGracePeriodByPodPriority",
  "tracing",
  "userNamespaces",
] as const;

type Fields<Names extends readonly string[], Value> = Readonly<Partial<Record<Names[number], Value>>>;

/**
 * Overrides for the kubelet: fields of `KubeletConfiguration` (kubelet.config.k8s.io/v1beta1) under their Kubernetes
 * names, except for the fields that keelson manages.
 *
 * @example
 * kubelet: { maxPods: 200, systemReserved: { cpu: "200m", memory: "512Mi" } }
 * @see https://kubernetes.io/docs/reference/config-api/kubelet-config.v1beta1/
 */
export type KubeletSettings = Fields<typeof numbers, number> &
  Fields<typeof texts, string> &
  /** `5m0s` for example. */
  Fields<typeof durations, string> &
  Fields<typeof flags, boolean> &
  Fields<typeof textLists, readonly string[]> &
  /** Quantities and thresholds by resource or signal, such as `{ cpu: "200m" }`. */
  Fields<typeof textRecords, Readonly<Record<string, string>>> &
  Fields<readonly ["featureGates"], Readonly<Record<string, boolean>>> &
  /** Passed through unchanged. The kubelet validates them. */
  Fields<typeof structures, object>;

/** The fields that keelson manages, each with the setting to use instead or the reason. */
const managed: Readonly<Record<string, string>> = {
  address: 'use the "nodeAddress" setting',
  authentication: "",
  authorization: "",
  cgroupDriver: "",
  clusterDNS: 'use the "network" setting',
  clusterDomain: 'use the "network.dnsDomain" setting',
  containerRuntimeEndpoint: "",
  failCgroupV1: "",
  failSwapOn: "",
  podCIDR: 'use the "network.podCidr" setting',
  port: "",
  readOnlyPort: "",
  registerWithTaints: 'use the "taints" setting',
  resolvConf: "change the DNS servers on the hosts instead",
  rotateCertificates: "",
  serverTLSBootstrap:
    "it signs the kubelet's serving certificate with the cluster CA, and the API server verifies it",
  staticPodPath: "",
};

const structure = satisfying("an object or an array", (value) => typeof value === "object" && value !== null);

const schema = object(
  {},
  {
    ...each(numbers, number({ min: -1 })),
    ...each(texts, anyText),
    ...each(durations, text(/^(\d+(\.\d+)?(ns|us|ms|s|m|h))+$/, "a duration such as 5m0s")),
    ...each(flags, flag),
    ...each(textLists, list(anyText)),
    ...each(textRecords, record(anyText, anyText)),
    ...each(["featureGates"], record(anyText, flag)),
    ...each(structures, structure),
  },
);

/** Validates `kubelet`. */
export function kubeletProblems(settings: KubeletSettings = {}, where = "kubelet"): readonly Problem[] {
  const ours = Object.keys(settings).filter((key) => Object.hasOwn(managed, key));
  const rest = Object.fromEntries(Object.entries(settings).filter(([key]) => !ours.includes(key)));
  return [
    ...ours.map((key) => {
      const hint = managed[key] ?? "";
      return invalid(`${where}.${key}`, `keelson manages this field${hint === "" ? "" : `; ${hint}`}`);
    }),
    ...problemsOf(schema, rest, where),
  ];
}

function each<T>(names: readonly string[], of: Schema<T>): Record<string, Schema<T>> {
  return Object.fromEntries(names.map((name) => [name, of]));
}
