// How keelson asks for one machine. The built-in clouds and a program's own providers implement the same function.
import type * as pulumi from "@pulumi/pulumi";
import type { Arch } from "./architecture.ts";

/** Declares the Pulumi resources of one machine. keelson calls it for every machine in every run. */
export type DeclareMachine = (request: MachineRequest) => Machine;

/** The settings of one machine. */
export interface MachineRequest {
  /** The logical name for the machine's resource, such as `edge-cp1` or `edge-general-2-3fa9c`. */
  readonly name: string;
  /** Its position in the control plane or pool, from 0. A worker and its successor have the same one. */
  readonly index: number;
  readonly size: string;
  /** Undefined if the program sets none. */
  readonly image: string | undefined;
  /** Undefined if the program sets no `zones`. */
  readonly zone: string | undefined;
  /** Undefined if the program sets none. */
  readonly arch: Arch | undefined;
  /** A secret `#cloud-config` with the host name, the SSH host key and the user `keelson`. It changes when keys are rotated. */
  readonly userData: pulumi.Output<string>;
  /**
   * The options for the machine's resource, which order its creation and replacement. Add your own with
   * `pulumi.mergeOptions`. Other resources of the machine may have them too, under other names.
   */
  readonly options: pulumi.CustomResourceOptions;
}

/** A declared machine. */
export interface Machine {
  /** The resource that has the request's `name` and `options`. It must be a custom resource, not a component. */
  readonly resource: pulumi.CustomResource;
  /** Its IP address in the network that the nodes share. The machine must have it on an interface. */
  readonly privateAddress: pulumi.Input<string>;
  /**
   * The address for SSH and for clients outside that network. With it, keelson reaches the API through SSH, unless you set
   * `apiAccess` or an `endpoint`.
   * @default - the private address
   */
  readonly publicAddress?: pulumi.Input<string> | undefined;
  /**
   * A value that changes when the machine is created again, and only then. Set it if the provider reuses IDs.
   * @default - the resource's ID
   */
  readonly id?: pulumi.Input<string>;
  /** The Node's `spec.providerID`, such as `hcloud://123`, for a cloud controller or a CSI driver. @default - none */
  readonly providerId?: pulumi.Input<string>;
  /** The Node's name, for a controller that finds a machine by it. @default - the host's logical name */
  readonly nodeName?: string;
}
