import type { Profile } from "../../../clusters/profile.ts";
import { isHost } from "../../networking/access.ts";
import type { Draft } from "../../core/draft.ts";
import { sourcesOf, usesOf } from "../pod/env.ts";
import { apiServerPeer } from "../rbac/api-server-egress.ts";
import { isImported, resolve } from "../../networking/uses/resolve.ts";
import type { ApplicationProps } from "./recipe.ts";
import type { ConfigSource } from "../../config/source.ts";

/** Reports references to missing ConfigMap or Secret keys, and to objects in another namespace. */
export function checkConfigReferences(draft: Draft, props: ApplicationProps, own: string | undefined): void {
  const misplaced = new Set<string>();
  for (const { fieldPath, source, key, isVariable } of sourcesOf(props)) {
    const { kind, objectName, namespace, keys } = source;
    if (kind === "csi" && isVariable) {
      draft.report("config-unreadable", fieldPath, {
        message: `"${objectName}" comes from the Secrets Store CSI driver, which provides files but not environment variables`,
        fix: 'Mount it instead: files: { "/etc/secrets": secret }',
      });
    }
    if (isVariable) checkIsText(draft, fieldPath, source, key);
    if (key !== undefined && keys?.includes(key) === false) {
      draft.report("config-unreadable", fieldPath, {
        message: `the ConfigMap or Secret "${objectName}" has no key "${key}"`,
        fix: `Use one of ${keys.join(", ")}`,
      });
    }
    if (namespace !== undefined && namespace !== own && !misplaced.has(fieldPath)) {
      // A dependency may provide several variables from one Secret.
      misplaced.add(fieldPath);
      draft.report("config-unreadable", fieldPath, {
        message: `"${objectName}" is in namespace "${namespace}", but pods can read ConfigMaps and Secrets only from their own namespace`,
        fix: /(^|\.)uses\.[^.]+$/.test(fieldPath)
          ? "It has this dependency's credentials. Declare the workload in the dependency's namespace"
          : "Create it in a chart with the workload's namespace",
      });
    }
  }
}

function checkIsText(draft: Draft, fieldPath: string, source: ConfigSource, key: string | undefined): void {
  if (key === undefined || source.binaryKeys?.includes(key) !== true) return;
  draft.report("config-unreadable", fieldPath, {
    message: `the key "${key}" of "${source.objectName}" is binary, so the kubelet cannot use it for an environment variable`,
    fix: 'Mount it with files, or read the file as text: readFileSync(path, "utf8")',
  });
}

/** Reports egress that is open to every IP address although `access.to` restricts the workload. */
export function checkUnrestrictedEgress(
  draft: Draft,
  props: ApplicationProps,
  { clusterSet }: Profile,
): void {
  const named = (props.access?.to ?? []).map((peer, index) => [`access.to.${index}`, [peer]] as const);
  const used = usesOf(props).map(
    ([path, dependency]) => [path, resolve(dependency).peers.map(({ peer }) => peer)] as const,
  );
  for (const [fieldPath, dependency] of usesOf(props)) {
    if (clusterSet !== "mcs" || !isImported(dependency) || dependency.cidrs !== undefined) continue;
    draft.report("host-unrestricted", fieldPath, {
      message:
        "a NetworkPolicy cannot select pods in other clusters, so this import allows egress to every address",
      fix: "List the other clusters' pod CIDRs, such as cidrs: [\"10.32.0.0/16\"], or suppress this finding with the construct's `allow` property",
    });
  }
  if (apiServerPeer(props.rights, props.access?.to) !== undefined) {
    draft.report("host-unrestricted", "rights", {
      message:
        "the API server's address is unknown, so the NetworkPolicy allows egress to ports 443 and 6443 on every address",
      fix: "Add the API server's address, such as access: { to: [{ cidr: \"10.0.0.10/32\", ports: [6443] }] }, or suppress this finding with the construct's `allow` property",
    });
  }
  for (const [fieldPath, peers] of [...named, ...used]) {
    if (!peers.some(isHost)) continue;
    draft.report("host-unrestricted", `${fieldPath}.host`, {
      message: "a NetworkPolicy cannot match host names, so egress to this port is allowed on every address",
      fix: "List the host's addresses with cidrs: [\"203.0.113.0/24\"] in uses or { cidr, ports } in access.to, or suppress this finding with the construct's `allow` property",
    });
  }
}
