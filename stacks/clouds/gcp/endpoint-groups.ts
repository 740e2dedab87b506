import type { Instance } from "@pulumi/gcp/compute/instance.js";
import { NetworkEndpoint } from "@pulumi/gcp/compute/networkEndpoint.js";
import { NetworkEndpointGroup } from "@pulumi/gcp/compute/networkEndpointGroup.js";
import * as pulumi from "@pulumi/pulumi";
import { KeelsonError } from "../../../internal/errors.ts";
import { promiseOf } from "../../pulumi-internals/promise-of.ts";
import { shapeDigest } from "../common.ts";
import type { CloudLoadBalancer } from "../load-balancer.ts";
import { storedOfType } from "../placed.ts";
import { gcpName } from "./common.ts";
import type { GroupNetwork } from "./network.ts";

/** Where the members of a load balancer are. */
export interface MemberPlace {
  readonly parent: pulumi.Resource;
  readonly zones: readonly string[];
  readonly network: GroupNetwork;
}

/** A network endpoint group in the stack's state. */
interface StoredGroup {
  /** Its logical name. */
  readonly name: string;
  readonly zone: string;
  readonly subnetwork: string;
  readonly hasEndpoints: boolean;
}

interface DeclaredGroups {
  readonly wanted: readonly { readonly zone: string; readonly group: NetworkEndpointGroup }[];
  readonly former: readonly NetworkEndpointGroup[];
}

/**
 * A network endpoint group in each zone. Without `to`, its endpoints are whole machines.
 *
 * Pulumi updates a backend service before it creates the machines of a new zone or subnetwork. So `groups` also has the
 * former groups for as long as they have endpoints, and a later run deletes them.
 */
export function endpointGroups(
  name: string,
  { port, to }: { readonly port: number; readonly to?: number },
  place: MemberPlace,
): { readonly groups: pulumi.Output<string[]>; readonly add: CloudLoadBalancer["add"] } {
  const declared = declareGroups(name, to === undefined ? "GCE_VM_IP" : "GCE_VM_IP_PORT", place);
  const { parent } = place;
  const add: CloudLoadBalancer["add"] = (member, { resource, privateAddress }, dependsOn) => {
    // A control plane machine stays in its zone when `zones` changes, so its position does not tell the zone.
    const { zone, name: instance } = resource as Instance;
    const group = zone.apply(async (actual) => {
      const found = (await declared).wanted.find((each) => each.zone === actual);
      if (found !== undefined) return found.group;
      throw new KeelsonError(
        "KEELSON_INVALID_INPUT",
        `Cannot add "${member}" to its load balancer: the machine is in "${actual}", which zones does not list`,
        { fix: `Add "${actual}" to zones` },
      );
    });
    const endpoint = {
      zone,
      instance,
      networkEndpointGroup: group.name,
      ipAddress: privateAddress,
      port: to,
    };
    return [new NetworkEndpoint(`${member}-${port}`, endpoint, { parent, dependsOn })];
  };
  const ids = declared.then(({ wanted, former }) =>
    [...wanted.map(({ group }) => group), ...former].map(({ id }) => id),
  );
  return { groups: pulumi.output(ids), add };
}

/** The names of the groups depend on their subnetworks, which may be Outputs. */
async function declareGroups(
  name: string,
  networkEndpointType: string,
  { parent, zones, network }: MemberPlace,
): Promise<DeclaredGroups> {
  const common = { networkEndpointType, network: network.id };
  const stored = storedGroups(name);
  const subnetworks = zones.map((zone) => pulumi.output(network.subnetworkIn(zone)));
  const known = await Promise.all(subnetworks.map(promiseOf));
  const wanted = zones.map((zone, index) => {
    const own = nameFor(name, { zone, subnetwork: known[index] }, stored);
    const settings = { ...common, zone, subnetwork: subnetworks[index] };
    return { zone, own, group: new NetworkEndpointGroup(own, settings, { parent }) };
  });
  const former = stored
    .filter((each) => each.hasEndpoints && !wanted.some(({ own }) => own === each.name))
    .map(({ name: own, zone }) => {
      // The program may no longer name the group's subnetwork. Any other one keeps the order of deletion.
      const settings = { ...common, zone, subnetwork: subnetworks[0] };
      return new NetworkEndpointGroup(own, settings, { parent, ignoreChanges: ["subnetwork"] });
    });
  return { wanted, former };
}

/**
 * A group cannot change its subnetwork, so a zone's next group needs another name while both exist. A preview does not
 * know a subnetwork that the update creates, so that name is not derived from it.
 */
function nameFor(
  balancer: string,
  { zone, subnetwork }: { readonly zone: string; readonly subnetwork: string | undefined },
  stored: readonly StoredGroup[],
): string {
  const inZone = stored.filter((each) => each.zone === zone);
  const same = inZone.find((each) => each.subnetwork === lastPart(subnetwork));
  const free = namesIn(balancer, zone).find((each) => !inZone.some(({ name }) => name === each));
  return same?.name ?? free ?? groupName(balancer, zone, lastPart(subnetwork));
}

/** A zone has two groups during a move, and more only if that move is interrupted by another. */
function namesIn(balancer: string, zone: string): readonly string[] {
  return [undefined, "2", "3", "4"].map((variant) => groupName(balancer, zone, variant));
}

function groupName(balancer: string, zone: string, subnetwork?: string): string {
  return gcpName(`${balancer}-${zone}${subnetwork === undefined ? "" : `-${shapeDigest({ subnetwork })}`}`);
}

function storedGroups(balancer: string): readonly StoredGroup[] {
  const endpoints = storedOfType("gcp:compute/networkEndpoint:NetworkEndpoint");
  const inUse = new Set(endpoints.map(({ outputs }) => lastPart(outputs["networkEndpointGroup"])));
  return storedOfType("gcp:compute/networkEndpointGroup:NetworkEndpointGroup").flatMap(
    ({ name, outputs }) => {
      const [zone, subnetwork] = [lastPart(outputs["zone"]), lastPart(outputs["subnetwork"])];
      const isOwn = [...namesIn(balancer, zone), groupName(balancer, zone, subnetwork)].includes(name);
      return isOwn ? [{ name, zone, subnetwork, hasEndpoints: inUse.has(lastPart(outputs["name"])) }] : [];
    },
  );
}

/** The provider reports some names as links. A secret subnetwork is a secret in the state too. */
function lastPart(value: unknown): string {
  const link: unknown = pulumi.runtime.unwrapRpcSecret(value);
  return typeof link === "string" ? link.slice(link.lastIndexOf("/") + 1) : "";
}
