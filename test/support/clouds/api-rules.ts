/**
 * What the APIs of AWS, Google Cloud and Azure or Pulumi's bridges refuse, and the Terraform providers do not always check. The
 * sources are the clouds' API references and the auto-naming in `provider/` of the three bridges. The providers' own rules
 * run in test/long/clouds/terraform-*.test.ts.
 */
import { contains, parseCidr } from "../../../clusters/cidr.ts";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import type { Values } from "./json-server.ts";

interface Declared {
  readonly type: string;
  readonly name: string;
  readonly inputs: Values;
}

/** The reasons for which a resource would be refused. */
export function refusalsOf({ type, name, inputs }: Declared): readonly string[] {
  const key = type.replace(/\/\w+:/, ":");
  const pattern = names[key] ?? (key.startsWith("gcp:compute:") ? computeName : undefined);
  const given = inputs["name"];
  // Every bridge appends at most eight characters to the logical name.
  const physical = typeof given === "string" ? given : `${name}-0123456`;
  const isMisnamed = pattern !== undefined && !unnamed.has(key) && !pattern.test(physical);
  const broken = Object.entries(rules[key] ?? {}).filter(([, holds]) => !holds(inputs));
  const reasons = [...(isMisnamed ? [`invalid name "${physical}"`] : []), ...broken.map(([rule]) => rule)];
  return reasons.map((reason) => `${key} ${name}: ${reason}`);
}

const computeName = /^[a-z]([-a-z\d]{0,61}[a-z\d])?$/;
const unnamed = new Set(["gcp:compute:NetworkEndpoint"]);
const upTo = (most: number): RegExp => new RegExp(`^[a-z\\d][-.\\w]{0,${most - 1}}$`, "i");

/** The pattern of a name in the cloud. */
const names: Readonly<Record<string, RegExp>> = {
  "gcp:container:NodePool": /^[a-z][-a-z\d]{0,39}$/,
  "azure:lb:LoadBalancer": upTo(80),
  "azure:network:NetworkInterface": upTo(80),
  "azure:network:NetworkSecurityGroup": upTo(80),
  "azure:network:PublicIp": upTo(80),
  "azure:network:Subnet": upTo(80),
  "azure:network:VirtualNetwork": upTo(64),
  // The bridge limits the automatic names of all other Azure types to 24 characters.
  "azure:armmsi:FederatedIdentityCredential": upTo(24),
  "azure:authorization:UserAssignedIdentity": upTo(24),
  "azure:lb:BackendAddressPool": upTo(24),
  "azure:lb:Probe": upTo(24),
  "azure:lb:Rule": upTo(24),
  "azure:network:ApplicationSecurityGroup": upTo(24),
  "azure:network:NatGateway": upTo(24),
};

type Rule = (inputs: Values) => boolean;

const numberAt = (inputs: Values, path: string): number => Number(valueAt(inputs, path));
const listAt = (inputs: Values, path: string): readonly Values[] => (valueAt(inputs, path) ?? []) as Values[];

const rules: Readonly<Record<string, Readonly<Record<string, Rule>>>> = {
  "aws:eks:NodeGroup": {
    "desiredSize must be from minSize to maxSize": (inputs) => {
      const [min = 0, desired = 0, max = 0] = ["minSize", "desiredSize", "maxSize"].map((key) =>
        numberAt(inputs, `scalingConfig.${key}`),
      );
      return min <= desired && desired <= max;
    },
    "maxUnavailable must not exceed maxSize": (inputs) =>
      numberAt(inputs, "updateConfig.maxUnavailable") <= numberAt(inputs, "scalingConfig.maxSize"),
    "a label's key and value must have 1 to 63 characters": ({ labels = {} }) =>
      Object.entries(labels as Record<string, string>).every((pair) =>
        pair.every((text) => /^.{1,63}$/.test(text)),
      ),
  },
  "gcp:compute:Instance": {
    "a network tag must be a valid name": ({ tags = [] }) =>
      (tags as string[]).every((tag) => computeName.test(tag)),
  },
  "gcp:container:NodePool": {
    "a count must be a whole number": ({ nodeCount = 0, initialNodeCount = 0 }) =>
      [nodeCount, initialNodeCount].every((count) => Number.isInteger(count)),
  },
  "azure:containerservice:KubernetesCluster": {
    "dnsServiceIp must be in serviceCidr": (inputs) =>
      contains(
        parseCidr(String(valueAt(inputs, "networkProfile.serviceCidr")))!,
        String(valueAt(inputs, "networkProfile.dnsServiceIp")),
      ),
  },
  "azure:network:NetworkSecurityGroup": {
    "rules must have distinct names and priorities": (inputs) => {
      const all = listAt(inputs, "securityRules");
      return ["name", "priority"].every((key) => new Set(all.map((rule) => rule[key])).size === all.length);
    },
  },
};
