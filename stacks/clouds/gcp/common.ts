import { Network } from "@pulumi/gcp/compute/network.js";
import { Router } from "@pulumi/gcp/compute/router.js";
import { RouterNat } from "@pulumi/gcp/compute/routerNat.js";
import { Subnetwork } from "@pulumi/gcp/compute/subnetwork.js";
import type * as pulumi from "@pulumi/pulumi";
import { type Owner, shapeDigest, shortened, tagsOf } from "../common.ts";
import type { GuardedOwner } from "../managed-fixed.ts";
import { zonesOf } from "../schemas.ts";

/** Zones of one region. */
export const gcpZones = zonesOf(/^([a-z]+-[a-z]+\d+)-[a-z]$/, "europe-west3-a", 1);

export function regionOf([zone = ""]: readonly string[]): string {
  return zone.slice(0, -2);
}

/**
 * A logical name from which Pulumi derives a valid name of Compute Engine: at most 63 characters, in lower case, and
 * starting with a letter. `most` leaves room for the eight characters that Pulumi appends.
 */
export function gcpName(name: string, most = 55): string {
  return shortened(name.toLowerCase().replace(/^(?=\d)/, "k"), most);
}

/** The name of a machine's resource, if Pulumi cannot derive one from the logical name, which a machine must keep. */
export function explicitName(owner: Owner, name: string): { readonly name?: string } {
  return gcpName(name) === name ? {} : { name: `${gcpName(name)}-${shapeDigest(tagsOf(owner))}` };
}

/** A VPC network and one of its subnetworks, by name or link. */
export interface GcpNetwork {
  readonly network: pulumi.Input<string>;
  readonly subnetwork: pulumi.Input<string>;
}

export function gcpNetwork(
  { cluster, parent, checked }: GuardedOwner,
  region: string,
  ipCidrRange: string,
): GcpNetwork {
  const name = gcpName(cluster);
  const network = new Network(name, { autoCreateSubnetworks: false }, { parent, dependsOn: checked ?? [] })
    .id;
  const range = { network, region, ipCidrRange, privateIpGoogleAccess: true };
  return { network, subnetwork: new Subnetwork(name, range, { parent }).id };
}

/** Gives the machines of a network that have no public address a route to the internet. */
export function cloudNat(
  { cluster, parent }: Owner,
  region: string,
  { network }: GcpNetwork,
): pulumi.Resource {
  const name = gcpName(cluster);
  return new RouterNat(
    name,
    {
      region,
      router: new Router(name, { region, network }, { parent }).name,
      natIpAllocateOption: "AUTO_ONLY",
      sourceSubnetworkIpRangesToNat: "ALL_SUBNETWORKS_ALL_IP_RANGES",
      // By default, all pods of a node share 64 connections to one destination.
      enableDynamicPortAllocation: true,
      enableEndpointIndependentMapping: false,
    },
    { parent },
  );
}
