import type * as pulumi from "@pulumi/pulumi";
import type { EtcdMachines } from "../provider/hosts/etcd-machines.ts";
import type { FirstBootInputs } from "../provider/resources/first-boot.ts";
import { KeelsonResource, withOutputs } from "./keelson-resource.ts";
import { connectionWithSecrets, type Generation, type HostArgs } from "./resources.ts";

export interface FirstBootArgs {
  /** The machine's ID in the cloud. */
  readonly machine: pulumi.Input<string>;
  readonly connection: HostArgs["connection"];
  /** Its address in the private network. */
  readonly privateAddress?: pulumi.Input<string>;
  /** The size of a control plane host, which reboots when it is resized. */
  readonly size?: string | undefined;
  /** Set for a control plane host. */
  readonly etcd?: EtcdMachines | undefined;
  /** The private half of the connection's `hostKey`. A secret. */
  readonly hostPrivateKey?: pulumi.Input<string>;
  /** Set if keelson does not generate the machine's keys. */
  readonly ownKeys?: pulumi.Input<FirstBootInputs["ownKeys"]>;
  /** Changes when such a machine is reinstalled. */
  readonly generation?: Generation | undefined;
  readonly cluster?: { readonly timeoutScale: number | undefined };
}

/** Waits until a new machine has booted and accepts SSH logins with its key. */
export class FirstBoot extends KeelsonResource {
  /** The machine's SSH address. */
  declare readonly address: pulumi.Output<string>;
  /** The login key that works. A secret. Undefined until the keys are rotated. */
  declare readonly privateKey: pulumi.Output<string | undefined>;
  /** The host keys that the machine may present, one per line. Undefined until generated keys are rotated. */
  declare readonly hostKey: pulumi.Output<string | undefined>;

  constructor(name: string, args: FirstBootArgs, options?: pulumi.CustomResourceOptions) {
    const inputs = { ...args, connection: connectionWithSecrets(args.connection) };
    super(
      "keelson:index:FirstBoot",
      name,
      withOutputs(inputs, ["address", "privateKey", "hostKey"]),
      options,
    );
  }
}
