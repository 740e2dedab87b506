// Pulumi deletes resources at the end of a run, unless one is replaced with `deleteBeforeReplace`. To delete a machine in
// the middle of a run, a new machine therefore takes over its URN through an alias, and replaces it. The engine first
// deletes what would be replaced with the old machine, in reverse order: its load balancer members, then its node.
import * as pulumi from "@pulumi/pulumi";

/** The resource types of the clouds' machines. */
export const machineTypes: ReadonlySet<string> = new Set([
  "hcloud:index/server:Server",
  "openstack:compute/instance:Instance",
  "aws:ec2/instance:Instance",
  "gcp:compute/instance:Instance",
  "azure:compute/linuxVirtualMachine:LinuxVirtualMachine",
]);

export interface Takeover {
  /** The logical name of the machine to delete. Undefined if there is none after all. */
  readonly replaces: Promise<string | undefined>;
  /** What must exist before it is deleted. */
  readonly after: Promise<pulumi.Resource[]>;
}

const takeovers = new WeakMap<pulumi.Resource, Map<string, Takeover>>();

/** Makes the machine that is about to be declared under this parent and name replace another one. */
export function takeOver(parent: pulumi.Resource, name: string, takeover: Takeover): void {
  takeovers.set(parent, (takeovers.get(parent) ?? new Map<string, Takeover>()).set(name, takeover));
}

/** A transformation for the machines' parent, so that no cloud has to know about takeovers. */
export const applyTakeovers: pulumi.ResourceTransformation = ({ type, name, props, opts }) => {
  const takeover = machineTypes.has(type) && opts.parent && takeovers.get(opts.parent)?.get(name);
  if (!takeover) return undefined;
  const replacing: pulumi.CustomResourceOptions = {
    aliases: [{ name: takeover.replaces.then((old) => old ?? name) }],
    dependsOn: takeover.after,
    deleteBeforeReplace: true,
    // The user data always differs, because it has the host key.
    replaceOnChanges: ["*"],
  };
  // An ignored property would keep the old machine's value, such as its image or host key.
  return { props, opts: { ...pulumi.mergeOptions(opts, replacing), ignoreChanges: [] } };
};
