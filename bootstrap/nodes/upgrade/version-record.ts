import { formatOwnerRecord } from "../../inspection/facts/owner-record.ts";
import { paths } from "../../core/host/paths.ts";
import type { HostView, Phase } from "../../core/host/view.ts";
import { unpinOldImages } from "./old-images.ts";

/** Unpins old images and records the node's Kubernetes version on the host, as the last step of an upgrade. */
export const versionRecord: Phase = {
  title: "version record",
  isVerifiedLater: true,
  plan: (view: HostView) => {
    const { facts } = view;
    const { owner } = facts;
    const { kubernetes } = view.cluster;
    if (!facts.kubernetes.kubeletConf || owner === undefined || owner.kubernetes === kubernetes) return [];
    const text = formatOwnerRecord({ ...owner, kubernetes });
    return [
      ...unpinOldImages(view, owner.kubernetes),
      {
        intent: `record on the host that the node runs Kubernetes ${kubernetes} (was ${owner.kubernetes})`,
        work: ({ runner, signal }) => runner.write(paths.owner, text, { signal }),
      },
    ];
  },
};
