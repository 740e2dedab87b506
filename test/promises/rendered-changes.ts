/** The release whose own rendering is in `<version>/rendered.json.br`. */
export const lastRelease = "0.4.0";

/**
 * How today's objects differ from that release's. `at` matches "PROGRAM OWNER KIND NAMESPACE/NAME.PATH added", or
 * "removed" or "changed". A change of a pod template restarts pods, so it must be a correction and needs an upgrade note.
 */
export const renderedChanges: readonly { readonly at: RegExp; readonly reason: string }[] = [
  {
    at: / ClusterRole \/keelson-load-balancer-(controller|speaker)\.rules changed$/,
    reason: "MetalLB needs TokenReviews and SubjectAccessReviews to serve its metrics. No pod restarts",
  },
  {
    at: / Deployment video\/(patched|unknown-keys)\.spec\.template\.spec\.containers\.0\.env removed$/,
    reason: "keelson's TMPDIR hid the one that the user's envFrom may have",
  },
  {
    at: / video\/unknown-keys(-tmp-env added|\.spec\.template\.spec\.containers\.0\.envFrom changed)$/,
    reason: "Beside a Secret with unknown keys, TMPDIR is a default from a ConfigMap",
  },
  {
    at: / CronJob \S+-backup(-0)?\.spec\.jobTemplate\.\S+\.command\.2 changed$/,
    reason:
      "A file that is renamed during a backup no longer fails it. Only the next Job gets the new script",
  },
  {
    at: / Secret keelson-postgres\/plugin-barman-cloud-values\.data\.values changed$/,
    reason: "A failover needs the backup plugin, so its pod leaves a lost node sooner. No database restarts",
  },
  {
    at: / Cluster shop\/db\.spec\.storage\.resizeInUseVolumes added$/,
    reason: "The operator stopped at a claim that cannot expand. No pod restarts",
  },
];
