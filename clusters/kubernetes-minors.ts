/** Everything that keelson needs to know about one Kubernetes minor. Versions have no leading `v`. */
export interface KubernetesMinor {
  /** For example `1.35`. */
  readonly minor: string;
  /** The newest patch that this release knows of. Upgrades across several minors pass through it. */
  readonly newestPatch: number;
  /** The patches that have a Go module in `internal/toolchain/modules/kubernetes`. Keep each while its minor is supported: clusters run it. */
  readonly buildablePatches: readonly number[];
  /** The patch that `scripts/generate-kubernetes.ts` generates the types and schemas of the constructs from. */
  readonly schemaPatch: number;
  /** The day on which the Kubernetes project stops publishing patches, as endoflife.date lists it. */
  readonly endOfLife: string;
  /** keelson applies CoreDNS itself, so this may differ from kubeadm's default, and minors may share a version. */
  readonly coredns: string;
  /** The tag of the pause image, from `kubeadm config images list`. */
  readonly pause: string;
  /** The oldest Go that builds it. */
  readonly go: string;
  /**
   * The feature gates that the previous minor let users set and this one does not, separated by whitespace. A component does
   * not start with a removed gate, or with a locked gate set to the other value. Taken from the components' sources.
   */
  readonly featureGates: Readonly<Record<"removed" | "lockedOn" | "lockedOff", string>>;
  /** kubeadm's own feature gates that this minor removes. */
  readonly removedKubeadmGates: readonly string[];
}

/** The supported minors, oldest first. CONTRIBUTING.md describes how to add one. */
export const kubernetesMinors: readonly KubernetesMinor[] = [
  {
    minor: "1.34",
    newestPatch: 13,
    buildablePatches: [4],
    schemaPatch: 4,
    endOfLife: "2026-10-27",
    coredns: "1.13.2",
    pause: "3.10.1",
    go: "1.25.0",
    featureGates: { removed: "", lockedOn: "", lockedOff: "" },
    removedKubeadmGates: [],
  },
  {
    minor: "1.35",
    newestPatch: 12,
    buildablePatches: [4, 12],
    schemaPatch: 12,
    endOfLife: "2027-02-28",
    coredns: "1.13.2",
    pause: "3.10.1",
    go: "1.25.0",
    featureGates: {
      removed: `AllowServiceLBStatusOnNonLB ComponentSLIs CronJobsScheduledAnnotation LoadBalancerIPMode
        PodIndexLabel ProbeHostPodSecurityStandards SizeMemoryBackedVolumes StatefulSetAutoDeletePVC
        StrictCostEnforcementForVAP StrictCostEnforcementForWebhooks
        UserNamespacesPodSecurityStandards`,
      lockedOn: `AggregatedDiscoveryRemoveBetaType DisableAllocatorDualWrite DynamicResourceAllocation
        ExecProbeTimeout ImageMaximumGCAge InPlacePodVerticalScaling JobManagedBy
        PodObservedGenerationTracking PreferSameTrafficDistribution SupplementalGroupsPolicy
        SystemdWatchdog`,
      lockedOff: "AllowOverwriteTerminationGracePeriodSeconds",
    },
    removedKubeadmGates: ["WaitForAllControlPlaneComponents"],
  },
  {
    minor: "1.36",
    newestPatch: 8,
    buildablePatches: [3, 8],
    schemaPatch: 8,
    endOfLife: "2027-06-28",
    coredns: "1.14.7",
    pause: "3.10.2",
    go: "1.26.0",
    featureGates: {
      removed: `CSIMigrationPortworx HonorPVReclaimPolicy InPlacePodVerticalScalingAllocatedStatus
        InTreePluginPortworxUnregister MemoryManager ServiceTrafficDistribution
        StructuredAuthorizationConfiguration TopologyAwareHints
        WatchFromStorageWithoutResourceVersion`,
      lockedOn: `CSIServiceAccountTokenSecrets DRAAdminAccess DeclarativeValidation
        DisableNodeKubeProxyVersion ExternalServiceAccountTokenSigner ImageVolume InOrderInformers
        KubeletFineGrainedAuthz KubeletPSI KubeletPodResourcesDynamicResources
        KubeletPodResourcesGet MutableCSINodeAllocatableCount NodeLogQuery ProcMountType
        SELinuxChangePolicy SELinuxMountReadWriteOncePod TopologyManagerPolicyOptions
        UserNamespacesSupport VolumeAttributesClass`,
      lockedOff: "GitRepoVolumeDriver SeparateCacheWatchRPC",
    },
    removedKubeadmGates: ["ControlPlaneKubeletLocalMode"],
  },
  {
    minor: "1.37",
    newestPatch: 4,
    buildablePatches: [3, 4],
    schemaPatch: 3,
    endOfLife: "2027-10-28",
    coredns: "1.14.7",
    pause: "3.10.2",
    go: "1.26.0",
    featureGates: {
      removed: `AnonymousAuthConfigurableEndpoints AnyVolumeDataSource APIServerTracing
        AuthorizeNodeWithSelectors AuthorizeWithSelectors BtreeWatchCache ConsistentListFromCache
        GangScheduling JobBackoffLimitPerIndex JobPodReplacementPolicy JobSuccessPolicy
        LogarithmicScaleDown OrderedNamespaceDeletion PodLifecycleSleepAction
        PodLifecycleSleepActionAllowZero PreventStaticPodAPIReferences RelaxedDNSSearchValidation
        ResilientWatchCacheInitialization RetryGenerateName SchedulerQueueingHints SidecarContainers
        StreamingCollectionEncodingToJSON StreamingCollectionEncodingToProtobuf
        StructuredAuthenticationConfiguration WorkloadAwarePreemption`,
      lockedOn: `DisableCPUQuotaWithExclusiveCPUs DRAExtendedResource DRAPrioritizedList
        DRAResourceClaimDeviceStatus HostnameOverride HPAConfigurableTolerance
        InPlacePodVerticalScalingInitContainers NodeDeclaredFeatures PLEGOnDemandRelist
        PodReadyToStartContainersCondition RelaxedServiceNameValidation
        WatchCacheInitializationPostStartHook`,
      lockedOff: "DeclarativeValidationTakeover",
    },
    removedKubeadmGates: ["NodeLocalCRISocket", "PublicKeysECDSA"],
  },
];

/**
 * All minors use the same etcd. kubeadm 1.37 would install 3.7, but members older than 3.6.11 have no rolling upgrade to it.
 * registry.k8s.io has only the releases that kubernetes/k8s.io has promoted.
 */
export const etcdRelease = { etcd: "3.6.14", etcdSuffix: "-0" } as const;
