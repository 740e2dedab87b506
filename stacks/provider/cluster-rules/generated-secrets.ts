// The inventory of the provider's secret outputs. A test fails if an output is in neither table, or if a new
// `secretGeneration` leaves a generated one unchanged.

/** The secrets that resources generate, by type. The input `secretGeneration` of each rotates them. */
export const generatedSecrets: Readonly<Record<string, { readonly output: string; readonly what: string }>> =
  {
    "keelson:index:ClusterIdentity": { output: "identity", what: "CAs, recovery key and other cluster keys" },
    "keelson:index:SshKey": { output: "privateKey", what: "SSH or digest key" },
    "keelson:index:LocalMachine": { output: "privateKey", what: "SSH login key of a local machine" },
    "keelson:index:AdminAccess": { output: "kubeconfig", what: "admin token" },
  };

/** The secret outputs that are signed with one of those, or repeat it, and so change with it. */
export const derivedSecrets: Readonly<Record<string, readonly string[]>> = {
  "keelson:index:ControlPlane": ["kubeconfig"],
  "keelson:index:ApiProxy": ["kubeconfig"],
  // `historyKey` is not rotated. It opens only what a reader of the app's Secrets could have read, and forges no release.
  "keelson:index:AppliedSet": ["access", "untriedAccess", "historyKey", "kept"],
  "keelson:index:DeletionGuard": ["access"],
  "keelson:index:FirstBoot": ["privateKey"],
};
