import type * as pulumi from "@pulumi/pulumi";
import type { BareMetalClusterArgs } from "./bare-metal-args.ts";
import { mapValues } from "../../sdk/map-values.ts";
import { parseArguments } from "../arguments.ts";
import {
  byPurpose,
  declarePoolMembers,
  gatewayEntrance,
  type GroupBalancer,
  warnOfLostAddresses,
} from "../hosts/cloud-balancers.ts";
import { cloudIntegration } from "../hosts/cloud-integration.ts";
import { publicKubeconfig, rejectAnnouncedAddresses } from "../hosts/cloud-network.ts";
import {
  allWorkers,
  cloudPoolTaints,
  controlPlaneDraining,
  generationsOf,
  hostsOf,
  publicAddresses,
  rejectDuplicateHostNames,
  splitControlPlane,
  toHostArgs,
  withMachines,
} from "../hosts/host-groups.ts";
import { type HostGroup, areCloudMachines, integrationsOf, machinesIn } from "../hosts/machines.ts";
import { exposeCluster, SshClusterComponent } from "./ssh-cluster-component.ts";
import { declareCluster } from "./ssh-cluster.ts";

export type { BareMetalClusterArgs, BareMetalHost, Pool } from "./bare-metal-args.ts";

/**
 * A Kubernetes cluster that keelson bootstraps with kubeadm over SSH, on your own hosts or on cloud machines.
 *
 * @example
 * const edge = new BareMetalCluster("edge", {
 *   ssh: { user: "ops", privateKey: new pulumi.Config().requireSecret("sshKey") },
 *   controlPlane: { hosts: { cp1: { address: "10.0.0.11" } } },
 *   pools: { general: { hosts: { w1: { address: "10.0.0.21" } } } },
 * });
 * export const kubeconfig = edge.kubeconfig;
 */
export class BareMetalCluster extends SshClusterComponent {
  /** The class as messages name it. */
  protected static readonly kind: string = "BareMetalCluster";
  /** The cloud that all its nodes run in. */
  readonly cloud: string | undefined;
  /** The public addresses of the cloud load balancers, under `controlPlane` and under the names of pools. */
  readonly loadBalancers: Readonly<Record<string, pulumi.Output<string>>>;

  constructor(name: string, given: BareMetalClusterArgs, options?: pulumi.ComponentResourceOptions) {
    given = parseArguments("BareMetalClusterArgs", `${new.target.kind} "${name}"`, given);
    super("keelson:index:BareMetalCluster", name, {}, options);
    const machines = machinesIn(given.controlPlane.hosts);
    const disposable = hostsOf(given).every(areCloudMachines);
    this.cloud = disposable ? machines?.cloud : undefined;
    rejectAnnouncedAddresses({ name, cloud: this.cloud }, given.platform, given.controlPlane.endpoint);
    const balancers: Record<string, GroupBalancer> = {};
    const serving = Promise.withResolvers<Awaited<HostGroup["serving"]>>();
    const integration = cloudIntegration(name, given.platform, this.cloud);
    const integrations = integrationsOf(given.platform);
    const args = withMachines(given, {
      cluster: name,
      parent: this,
      balancers,
      integration,
      integrations,
      serving: serving.promise,
    });
    const { apiBalancer, appBalancers } = byPurpose(balancers);
    const apiAddress = apiBalancer?.declareMembers().address;
    rejectDuplicateHostNames(name, hostsOf(args));
    const { endpoint, hosts } = args.controlPlane;
    const { ofHosts, settings } = splitControlPlane(args.controlPlane);
    const cluster = declareCluster(this, name, args, {
      controlPlane: mapValues(hosts, (host, key) => toHostArgs(args, key, host, ofHosts)),
      workers: allWorkers(name, args),
      poolTaints: cloudPoolTaints(given),
      settings,
      draining: controlPlaneDraining(name, args),
      generations: generationsOf(hosts),
      disposable,
      entrance: gatewayEntrance(name, appBalancers, given.platform),
      integration,
      ...(machines?.opensApi && { publish: (kubeconfig) => publicKubeconfig(kubeconfig, hosts, apiAddress) }),
      ...(endpoint === undefined ? {} : { endpoint }),
    });
    const members = declarePoolMembers(appBalancers, cluster);
    serving.resolve(members.serving);
    exposeCluster(this, cluster, {
      nodeAddresses: publicAddresses(args),
      gatewayAddress: members.gatewayAddress,
    });
    this.loadBalancers = { ...(apiAddress && { controlPlane: apiAddress }), ...members.addresses };
    this.#storeOutputs(hostsOf(given).some((group) => machinesIn(group) !== undefined));
  }

  /** The next run compares the load balancers with its own. */
  #storeOutputs(hasMachines: boolean): void {
    const { kubeconfig, clusterId, loadBalancers } = this;
    if (hasMachines) warnOfLostAddresses(this, Object.keys(loadBalancers));
    this.registerOutputs({ kubeconfig, clusterId, ...(hasMachines && { loadBalancers }) });
  }
}
