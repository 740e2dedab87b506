import type { Network } from "../../../clusters/cluster.ts";
import type { FirewallFacts, HostFacts, HostStateFacts } from "../../../clusters/facts.ts";
import { rangesOf } from "../../../clusters/settings/dual-stack.ts";
import { balancerUnit, cloudSetupUnits, networkManagerUnit } from "../../core/host/managed.ts";
import { withoutRoutesToPods } from "../../inspection/preflight/check-host-gateway.ts";
import { blankFacts } from "../../inspection/facts/blank.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import type { HostView } from "../../core/host/view.ts";
import { checkSpace } from "../../inspection/preflight/check-space.ts";
import { withFreedSpace } from "./freed-space.ts";

/** Predicts the view of a host after its reset, with the space that this frees if the host is short of it. */
export async function viewAfterReset<View extends HostView>(
  view: View,
  runner: Runner | undefined,
  signal: AbortSignal,
): Promise<View> {
  const reset = { ...view, facts: afterReset(view.facts, view.cluster.network), node: undefined };
  if (runner === undefined || checkSpace(reset).length === 0) return reset;
  return { ...reset, facts: await withFreedSpace(runner, reset.facts, signal) };
}

const components = ["etcd", "kube-apiserver", "kube-controller", "kube-scheduler"];

/** Predicts a host's facts after a reset: packages and kernel settings stay, and backed-up files are restored. Pure. */
export function afterReset(facts: HostFacts, network: Network): HostFacts {
  const { kubernetes, images } = blankFacts({ name: facts.hostname });
  const { former } = facts.kubernetes;
  const balances = facts.units[balancerUnit.name]?.active === true;
  // A kubelet that is starting or exiting has no name in the facts.
  const stopped = ["kubelet", "", ...(balances ? ["haproxy"] : [])];
  if (facts.owner?.role === "controlPlane") stopped.push(...components);
  const listening = facts.listening.filter(({ process }) => !stopped.includes(process));
  const registries = Object.entries(facts.registries ?? {}).filter(([, { isOurs }]) => !isOurs);
  const { found = {}, owned = [] } = facts.hostFiles ?? {};
  const unowned = Object.entries(found).filter(([path]) => !owned.includes(path));
  const folders = Object.entries(facts.folders ?? {});
  const empty = {
    listening,
    files: {},
    registries: Object.fromEntries(registries),
    hostFiles: { found: Object.fromEntries(unowned), owned: [] },
    ...unitsAfterReset(facts),
    running: [],
    ...(facts.hostState && { hostState: hostStateAfterReset(facts.hostState) }),
    ...networkAfterReset(facts, network),
    firewall: firewallAfterReset(facts.firewall),
    folders: Object.fromEntries(folders.map(([path, folder]) => [path, { ...folder, hasData: false }])),
    dueHooks: [],
    traces: [],
    kubernetes: { ...kubernetes, ...(former && { former }) },
    images,
  };
  const left: { -readonly [Name in keyof HostFacts]: HostFacts[Name] } = { ...facts, ...empty };
  delete left.owner;
  delete left.awaitedMounts;
  return left;
}

/** A reset removes the routes of keelson's pod network, and the address that the kubelet registered. */
function networkAfterReset(facts: HostFacts, network: Network): Pick<HostFacts, "routes" | "ipv6"> {
  const pods = network.cni === "none" ? [] : rangesOf(network, "podCidr");
  const ipv6 = facts.ipv6 && { ...facts.ipv6 };
  delete ipv6?.registered;
  return {
    routes: withoutRoutesToPods(facts, pods),
    ...(ipv6 && { ipv6 }),
  };
}

/** The cluster's units are gone, and the host's own are unmasked. */
function unitsAfterReset({ units, swap, hostState }: HostFacts): Pick<HostFacts, "units" | "swap"> {
  const { maskedUnits = [] } = hostState ?? {};
  const enabled = { active: false, enabled: true, stale: false };
  const cloudSetup = maskedUnits.filter((unit) => cloudSetupUnits.includes(unit));
  const networkManager = units[networkManagerUnit];
  return {
    units: {
      ...(networkManager && { [networkManagerUnit]: networkManager }),
      ...Object.fromEntries(cloudSetup.map((unit) => [unit, enabled])),
    },
    swap: {
      ...swap,
      configured: [...swap.configured, ...maskedUnits.filter((unit) => !cloudSetup.includes(unit))],
    },
  };
}

function hostStateAfterReset(state: HostStateFacts): HostStateFacts {
  const { installedPackages = [], loadedModules = [], inhibitDelaySeconds, hasRaisedInhibitDelay } = state;
  // The host's own delay is hidden by keelson's, which it only got because its own was too short.
  const delay = inhibitDelaySeconds !== undefined && {
    inhibitDelaySeconds: hasRaisedInhibitDelay ? 0 : inhibitDelaySeconds,
  };
  return { installedPackages, loadedModules, ...delay };
}

/** Takes every rule for keelson's if it added any, so a preview may also list a port that the host's own rules keep open. */
function firewallAfterReset(firewall: FirewallFacts): FirewallFacts {
  const left = { ...firewall, open: firewall.undo === undefined ? firewall.open : {} };
  delete left.undo;
  delete left.allowlistScript;
  delete left.refusals;
  return left;
}
