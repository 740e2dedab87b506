import { upgradePath } from "../../../clusters/kubernetes-versions.ts";
import type { Problem } from "../../../internal/errors.ts";

/** The nodes whose kubelets are too old for an upgrade, as after they have missed earlier ones. Pure. */
export function laggingKubelets(kubelets: ReadonlyMap<string, string>, wanted: string): readonly Problem[] {
  return [...kubelets].flatMap(([where, version]): Problem[] => {
    const path = upgradePath(version, wanted);
    if (!("why" in path)) return [];
    return [
      {
        code: "KEELSON_NOT_SUPPORTED",
        where,
        message: `runs kubelet ${version} and cannot be upgraded to ${wanted} ${path.why}`,
        fix: `${path.fix}, with this node running. If it is lost, remove it from the program before you upgrade`,
      },
    ];
  });
}
