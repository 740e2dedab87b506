import { paths } from "./paths.ts";

/** Shell that exports the cluster's proxy variables, if the host has any. */
export const useProxy = `[ ! -s ${paths.proxy} ] || { set -a; . ${paths.proxy}; set +a; }`;
