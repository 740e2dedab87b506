import { isDeepStrictEqual } from "node:util";
import type { OwnerToken } from "../../../clusters/facts.ts";
import { ownerRecordFormat, formatOwnerRecord } from "../../inspection/facts/owner-record.ts";
import { summarizePaths, isEtcdData } from "../../inspection/facts/preexisting.ts";
import { backUpPreexisting } from "../../host-config/host-files/phases.ts";
import { paths } from "../../core/host/paths.ts";
import type { Change, HostView, Phase } from "../../core/host/view.ts";
import { awaitsAdoption } from "../../inspection/facts/adoption.ts";
import { command } from "../../../internal/shell/quote.ts";
import { flush } from "../../core/host/flush.ts";

/** Writes the owner record, so that no other cluster takes the host and only its owner resets it. */
export const claim: Phase = {
  title: "claim",
  isVerifiedLater: true,
  plan: (view) => {
    const token = tokenOf(view);
    const { cluster, facts } = view;
    if (isDeepStrictEqual(facts.owner, { format: ownerRecordFormat, ...token })) return [];
    return [
      ...(awaitsAdoption(facts, view.clusterId) ? [adoptNode(view)] : backUpExistingFiles(view)),
      {
        intent:
          facts.owner === undefined
            ? `claim the host for cluster "${cluster.name}"`
            : `update the host's owner record ${paths.owner}`,
        work: ({ runner, signal }) => runner.write(paths.owner, formatOwnerRecord(token), { signal }),
      },
    ];
  },
};

/** A node that was joined with plain kubeadm keeps its pods and data. */
function adoptNode({ host, clusterId }: HostView): Change {
  const kept = `${paths.containerdConfig}.before-keelson`;
  return {
    intent: `adopt the existing kubeadm node and back up containerd's configuration as ${kept}`,
    work: async ({ runner, signal }) => {
      const keep = command`[ -s ${kept} ] || cp -p ${paths.containerdConfig} ${kept}`;
      await runner.run(`${keep} && ${flush(kept)}`, { signal });
      // An upgrade regenerates the kubelet's configuration from the cluster's and this patch.
      const patch = command`install -D -m 644 ${paths.kubeletConfig} ${paths.kubeletPatch}`;
      await runner.run(`${patch} && ${flush(paths.patches)}`, { signal });
      // keelson's unit reads extra kubelet flags from Debian's location.
      await runner.run(
        "[ -e /etc/default/kubelet ] || [ ! -e /etc/sysconfig/kubelet ] || ln -s /etc/sysconfig/kubelet /etc/default/kubelet",
        { signal },
      );
      if (host.role === "controlPlane") await runner.write(paths.initialized, `${clusterId}\n`, { signal });
    },
  };
}

/** Backs up existing files at paths that the cluster needs. etcd data is never moved. */
function backUpExistingFiles({ facts, cluster }: HostView): readonly Change[] {
  const former = (facts.kubernetes.former ?? []).filter((path) => !isEtcdData(path));
  if (facts.owner !== undefined || former.length === 0) return [];
  const script = backUpPreexisting(former, cluster.network.cni !== "none");
  return [
    {
      intent: `back up the existing files in ${summarizePaths(former).join(", ")}`,
      work: async ({ runner, signal }) => {
        await runner.run("sh -s", { stdin: script, signal });
      },
    },
  ];
}

/** A joined node keeps its recorded version until the last step of its upgrade. */
function tokenOf(view: HostView): Omit<OwnerToken, "format"> {
  const { cluster, clusterId, host, facts } = view;
  const runningVersion = facts.kubernetes.kubeletConf
    ? (facts.owner?.kubernetes ?? view.node?.kubeletVersion)
    : undefined;
  return {
    clusterId,
    clusterName: cluster.name,
    name: host.name,
    nodeName: host.nodeName,
    role: host.role,
    kubernetes: runningVersion ?? cluster.kubernetes,
    ...generationOf(view),
    ...stackOf(view),
  };
}

/** Only a host without a node gets a generation, which thus shows that its repair is done. An outdated one is dropped. */
function generationOf({ facts: { owner }, hostGeneration }: HostView): Pick<OwnerToken, "generation"> {
  const generation = owner === undefined ? hostGeneration : owner.generation;
  return generation && generation === (hostGeneration ?? generation) ? { generation } : {};
}

/** A run outside Pulumi keeps the recorded project and stack. */
function stackOf({ owner, facts, clusterId }: HostView): Pick<OwnerToken, "project" | "stack"> {
  if (owner !== undefined) return { project: owner.project, stack: owner.stack };
  if (facts.owner?.clusterId !== clusterId) return {};
  const { project, stack } = facts.owner;
  return { ...(project !== undefined && { project }), ...(stack !== undefined && { stack }) };
}
