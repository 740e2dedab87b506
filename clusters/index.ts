export type { AddressPolicy, Cluster, ClusterHost, Network, Taint } from "./cluster.ts";
export { defaultNetwork, defineCluster } from "./define-cluster.ts";
export { supportedMinors } from "./kubernetes-versions.ts";
export type { ClusterSpec, DefinedCluster, HostSpec } from "./define-cluster.ts";
export type { Endpoint, EndpointSpec } from "./endpoint.ts";
export type {
  DiskFacts,
  FileFacts,
  FirewallFacts,
  HostAddress,
  HostFacts,
  HostRoute,
  ImageFacts,
  KernelFeature,
  KubernetesFacts,
  ListeningPort,
  NameFacts,
  OperatingSystem,
  OwnerToken,
  PackageFacts,
  SecurityFacts,
  SwapFacts,
  UnitFacts,
} from "./facts.ts";
export { defineFleet } from "../fleet/clusters/define-fleet.ts";
export { fleetFactsSchema, parseFleetFacts } from "../fleet/clusters/facts-file.ts";
export type { FleetFacts } from "../fleet/clusters/facts-file.ts";
export type { Capacity, ClusterFacts, Fleet, FleetCluster, Price } from "../fleet/clusters/fleet.ts";
export { everywhere, runsAtLeast, where } from "../fleet/clusters/select.ts";
export type { Selector, Wanted } from "../fleet/clusters/select.ts";
export type { Hardening } from "./settings/hardening.ts";
export type { OidcJob, OidcSettings } from "./settings/oidc.ts";
export type { Identity, KeyPair } from "./identity.ts";
export { diffLocks, formatLockDiff } from "../fleet/lock/diff.ts";
export type { AppDiff, LockDiff, ReleaseDiff, ReplicaDiff } from "../fleet/lock/diff.ts";
export { failBack, failOver, standing } from "../fleet/lock/failover.ts";
export type { Failover } from "../fleet/lock/failover.ts";
export {
  emptyLock,
  fleetLockSchema,
  parseLock,
  serializeLock,
  withPlan,
  withReleases,
} from "../fleet/lock/lock.ts";
export type { FleetLock, Releases } from "../fleet/lock/lock.ts";
export { on, overrides, resolveOverrides } from "../fleet/overrides.ts";
export type { Layer, Overrides, Resolved } from "../fleet/overrides.ts";
export type { AppDecision, Cost, Decision, Move, Plan, Refusal } from "../fleet/placement/decision.ts";
export { divide, only, place } from "../fleet/placement/place.ts";
export type { Only, Place } from "../fleet/placement/place.ts";
export type {
  AllOf,
  ClusterToleration,
  Divided,
  Each,
  OnlyOf,
  PickOf,
  PlacedApp,
  Placement,
  Replicas,
  Request,
  Spread,
} from "../fleet/placement/placement.ts";
export { plan } from "../fleet/placement/plan.ts";
export type { PlanOptions } from "../fleet/placement/plan.ts";
export type {
  AccessMode,
  CsiSecrets,
  ExternalSecrets,
  GatewayImplementation,
  GatewayProfile,
  IngressProfile,
  MonitoringProfile,
  TracesProfile,
  NodePool,
  PodSecurityLevel,
  Profile,
  SecretsProfile,
  StorageIntent,
  StorageOffer,
} from "./profile.ts";
export type { Proxy } from "./proxy.ts";
export { advanceRollout } from "../fleet/waves/advance-rollout.ts";
export type { RolloutEvent } from "../fleet/waves/advance-rollout.ts";
export { removalProblems } from "../fleet/lock/removal-guard.ts";
export type { AllowedRemoval } from "../fleet/lock/removal-guard.ts";
export { nextStep, withRollout } from "../fleet/waves/next-step.ts";
export type { ExitCode, Step, Targets } from "../fleet/waves/next-step.ts";
export type {
  HttpProbe,
  PrometheusAddress,
  PrometheusProbe,
  PrometheusQuery,
  PrometheusService,
} from "../fleet/waves/probes.ts";
export { resolveWaves } from "../fleet/waves/resolve.ts";
export type { ResolvedWave } from "../fleet/waves/resolve.ts";
export { startRollout } from "../fleet/waves/rollout.ts";
export type {
  Phase,
  Rollout,
  RolloutStart,
  RolloutWave,
  Target,
  TargetState,
} from "../fleet/waves/rollout.ts";
export { canary, matching, percent, rest, safeWaves, waves } from "../fleet/waves/waves.ts";
export type { RolloutRules, Take, Wave, WaveOptions, Waves } from "../fleet/waves/waves.ts";
export { isOpen, nextOpening } from "./maintenance-window.ts";
export type { Day, MaintenanceWindow } from "./maintenance-window.ts";
