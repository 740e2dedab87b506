import * as pulumi from "@pulumi/pulumi";
import type { CloudGroup } from "../cloud-machines.ts";

/** Where the cluster's servers are. */
export interface HetznerPlace {
  readonly location: string;
  readonly networkId: pulumi.Input<string | number>;
}

/** Hands the program's token and the cluster's network to the add-ons that are set to `"cloud"`. */
export function integrateHetzner(
  { role, integration }: CloudGroup,
  { location, networkId }: HetznerPlace,
): void {
  if (role !== "controlPlane" || integration === undefined) return;
  const { token = "" } = integration.options;
  integration.provide({
    region: location,
    settings: (addOn) => ({
      token,
      ...(addOn === "loadBalancer" && { network: pulumi.output(networkId).apply(String) }),
    }),
  });
}
