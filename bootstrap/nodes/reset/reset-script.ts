import { shellFile } from "../../../internal/shell/shell-file.ts";
import { managedFileHeader } from "../../inspection/facts/registries.ts";
import {
  backupTimer,
  balancerUnit,
  kubeadmFiles,
  metadataUnit,
  nodeAllowlistUnit,
  podFilterUnit,
  virtualAddressUnit,
  wireguardUnit,
} from "../../core/host/managed.ts";
import { mountDropIns } from "../../core/host/data-folders.ts";
import { paths, pathVariables, stagingFolder } from "../../core/host/paths.ts";

const reset = shellFile(import.meta.url, "./reset.sh");
const release = shellFile(import.meta.url, "./release.sh");

/** The files outside keelson's own folders whose removal needs no further step. */
const files = [
  ...balancerUnit.paths,
  ...virtualAddressUnit.paths,
  paths.allowlistUnit,
  paths.wireguardUnit,
  paths.backupTimer,
  paths.backupUnit,
  paths.renewalTimer,
  paths.renewalUnit,
  paths.containerdUnit,
  paths.kubeletUnit,
  ...Object.values(mountDropIns),
  paths.sysctls,
  paths.formerSysctls,
  paths.modules,
  paths.needrestart,
];

/** The script that removes a cluster's containers, mounts, links, firewall rules and files from a host. */
export function resetScript(role: "controlPlane" | "worker", keepsData = false): string {
  return reset.script({
    ...pathVariables,
    ROLE: role,
    KEEPS_DATA: keepsData,
    UNITS: [
      balancerUnit.name,
      virtualAddressUnit.name,
      nodeAllowlistUnit.name,
      wireguardUnit.name,
      backupTimer,
    ],
    FILES: files,
    STAGING_FOLDERS: [paths.binaries, paths.cniPlugins].map(stagingFolder),
    KUBEADM_FILES: kubeadmFiles,
    METADATA_TABLE: metadataUnit.table,
    POD_FILTER_TABLE: podFilterUnit.table,
    MANAGED_FILE_HEADER: managedFileHeader,
  });
}

/** The script that ends a verified reset: it restores the user's files, and deletes the owner record. */
export function releaseScript(): string {
  return release.script(pathVariables);
}
