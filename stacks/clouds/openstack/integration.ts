import { ApplicationCredential } from "@pulumi/openstack/identity/applicationCredential.js";
import { getAuthScopeOutput, type GetAuthScopeResult } from "@pulumi/openstack/identity/getAuthScope.js";
import { SecGroup } from "@pulumi/openstack/networking/secGroup.js";
import { SecGroupRule } from "@pulumi/openstack/networking/secGroupRule.js";
import * as pulumi from "@pulumi/pulumi";
import { KeelsonError } from "../../../internal/errors.ts";
import type { CloudAddOnKey } from "../../../platform/cloud/options.ts";
import type { CloudIntegration } from "../../components/hosts/cloud-integration.ts";
import type { CloudGroup } from "../cloud-machines.ts";
import { oncePerCluster, tagsOf } from "../common.ts";
import type { OpenstackNetwork } from "./network.ts";

/** Where the cluster's servers are. */
interface OpenstackPlace {
  readonly region: string | undefined;
  readonly subnetId: pulumi.Input<string>;
  /** The subnet's CIDR block. */
  readonly subnetRange: pulumi.Input<string>;
  /** The network of floating IPs. Without one, load balancers get only a private address. */
  readonly floatingNetworkId: pulumi.Input<string> | undefined;
}

/**
 * Declares the credentials of the add-ons that are set to `"cloud"`.
 *
 * @returns the IDs of the security groups that the group's ports need for them
 */
export function integrateOpenstack(
  group: CloudGroup,
  network: OpenstackNetwork,
  zone: string | undefined,
): pulumi.Output<string>[] {
  const { role, integration } = group;
  if (role === "bastion" || integration === undefined) return [];
  // An existing network for private machines may have no way to the outside.
  const isInternal =
    !integration.loadBalancer || (group.network.existing !== undefined && !group.publicAddresses);
  const place: OpenstackPlace = {
    region: network.where.region,
    subnetId: network.subnetIn(zone),
    subnetRange: group.network.cidr,
    floatingNetworkId: isInternal ? undefined : network.outside().id,
  };
  if (role === "controlPlane") provideAccount(group, integration, place);
  return integration.loadBalancer ? [nodePortsGroup({ ...group, place }, {})] : [];
}

/** The controller could manage security groups itself, but Pulumi would take them off the ports again. */
const nodePortsGroup = oncePerCluster((group: CloudGroup & { readonly place: OpenstackPlace }) => {
  const { region, subnetRange } = group.place;
  const name = `services-of-${group.cluster}`;
  const where = region === undefined ? {} : { region };
  const options = { parent: group.parent };
  const { id } = new SecGroup(
    name,
    { ...where, tags: [`keelson-stack=${tagsOf(group)["keelson-stack"]}`] },
    options,
  );
  const rule = {
    ...where,
    securityGroupId: id,
    direction: "ingress",
    ethertype: "IPv4",
    portRangeMin: 30_000,
    portRangeMax: 32_767,
    remoteIpPrefix: subnetRange,
  };
  for (const protocol of ["tcp", "udp"])
    new SecGroupRule(`${name}-${protocol}`, { ...rule, protocol }, options);
  return id;
});

function provideAccount(group: CloudGroup, integration: CloudIntegration, place: OpenstackPlace): void {
  const { clusterName, options } = integration;
  const { authUrl, applicationCredential, caCertificate } = options;
  const { parent, secretGeneration } = group;
  const where = place.region === undefined ? {} : { region: place.region };
  const scope = getAuthScopeOutput({ ...where, name: clusterName }, { parent });
  const permissions: pulumi.Resource[] = [];
  const declareCredential = (addOn: CloudAddOnKey): ApplicationCredential => {
    // OpenStack cannot change a credential, so another description replaces it.
    const generation = secretGeneration === undefined ? "" : `, generation ${secretGeneration}`;
    const description = `platform.${addOn} of cluster ${clusterName}${generation}`;
    const roles = scope.apply(memberRoles);
    const name = `${group.cluster}-${addOn === "storage" ? "volumes" : "load-balancers"}`;
    const made = new ApplicationCredential(
      name,
      { ...where, description, roles },
      // The next run may be by another user, whose roles must not replace the credential.
      { parent, additionalSecretOutputs: ["secret"], ignoreChanges: ["roles"] },
    );
    permissions.push(made);
    return made;
  };
  const configOf = (addOn: CloudAddOnKey): pulumi.Output<string> => {
    const { id, secret } = applicationCredential ?? declareCredential(addOn);
    return iniOf({
      Global: {
        "auth-url": authUrl ?? scope.apply(identityEndpoint),
        region: place.region ?? scope.region,
        "application-credential-id": id,
        "application-credential-secret": secret,
        "ca-file": caCertificate && "/etc/config/ca.crt",
      },
      ...(addOn === "loadBalancer" && { LoadBalancer: balancerSettings(place) }),
    });
  };
  integration.provide({
    region: place.region,
    permissions,
    settings: (addOn) => ({
      "cloud.conf": configOf(addOn),
      ...(caCertificate !== undefined && { "ca.crt": caCertificate }),
    }),
  });
}

type Section = Record<string, pulumi.Input<string> | undefined>;

function balancerSettings({ subnetId, floatingNetworkId }: OpenstackPlace): Section {
  return {
    "subnet-id": subnetId,
    "floating-network-id": floatingNetworkId,
    "internal-lb": String(floatingNetworkId === undefined),
    // Without health checks, a load balancer sends requests to nodes that are down or have no pod.
    "create-monitor": "true",
  };
}

function iniOf(sections: Record<string, Section>): pulumi.Output<string> {
  const line = ([key, value = ""]: [string, string | undefined]): string =>
    value === "" ? "" : `${key} = "${value.replaceAll(/["\\]/g, "\\$&")}"\n`;
  return pulumi.output(sections).apply((known) =>
    Object.entries(known)
      .map(([name, section]) => `[${name}]\n${Object.entries(section).map(line).join("")}`)
      .join(""),
  );
}

/** A credential has all roles of its creator by default, who may be an administrator. */
function memberRoles({ roles }: GetAuthScopeResult): string[] {
  const names = roles.map(({ roleName }) => roleName);
  const wanted = names.filter((name) => /^(_?member_?|reader|load-balancer_member|creator)$/i.test(name));
  if (wanted.some((name) => /^_?member_?$/i.test(name))) return wanted;
  throw new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    `Cannot create an application credential for the cluster: your OpenStack user lacks the role "member", and has ${names.join(", ")}`,
    {
      fix: "Create a credential with the roles that your cloud needs, and pass it as platform.cloud.applicationCredential",
    },
  );
}

function identityEndpoint({ serviceCatalogs, region }: GetAuthScopeResult): string {
  const endpoints = serviceCatalogs
    .flatMap(({ type, endpoints }) => (type === "identity" ? endpoints : []))
    .filter((endpoint) => endpoint.interface === "public");
  const found = endpoints.find((endpoint) => endpoint.region === region) ?? endpoints[0];
  if (found !== undefined) return found.url;
  throw new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    "Cannot configure the OpenStack controllers: the service catalog has no public identity endpoint",
    { fix: "Set platform.cloud.authUrl to the value of OS_AUTH_URL" },
  );
}
