/** The release whose own rendering is in `<version>/rendered.json.br`. */
export const lastRelease = "0.5.0";

/**
 * How today's objects differ from that release's. `at` matches "PROGRAM OWNER KIND NAMESPACE/NAME.PATH added", or
 * "removed" or "changed". A change of a pod template restarts pods, so it must be a correction and needs an upgrade note.
 */
export const renderedChanges: readonly { readonly at: RegExp; readonly reason: string }[] = [
  {
    at: / \w+ keelson-(gateway|certificates)\/(traefik|cert-manager)\.\S+(\/version|\.image) changed$/,
    reason: "Traefik and cert-manager have newer patches. The upgrade notes list their restart",
  },
  {
    at: / Deployment keelson-certificates\/cert-manager\.\S+\.args\.2 changed$/,
    reason: "This flag names the image of the ACME solver, which has cert-manager's version",
  },
  {
    at: / CustomResourceDefinition \/\w+\.traefik\.io\.\S+(\/version changed| added)$/,
    reason: "Traefik's newer patch adds TLS settings to its servers transports",
  },
  {
    at: /^(examples\/volume-backup\.ts:1|programs\.md:(1828|1857)) .+\.(initContainers|jobTemplate\S+containers)\.0\.command\.2 changed$/,
    reason:
      "The scripts for volumes refuse one that is unreadable, and swap files by renaming. The upgrade notes list the restart",
  },
];
