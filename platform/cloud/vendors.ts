import { aws } from "./aws.ts";
import { azure } from "./azure.ts";
import { gcp } from "./gcp.ts";
import { hetzner } from "./hetzner.ts";
import { openstack } from "./openstack.ts";
import type { Vendor } from "./vendor.ts";

/** By the name of the function that declares a cloud's machines. */
export const vendors: Readonly<Record<string, Vendor>> = { hetzner, aws, openstack, gcp, azure };
