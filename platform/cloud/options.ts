import type { Patchable } from "../patch.ts";
import type { ChartOptions } from "../upstream-chart.ts";

/** The keys of the add-ons that can be set to `"cloud"`. */
export type CloudAddOnKey = "storage" | "loadBalancer";

/** Options of `platform.cloud`. `Secret` is the type in which a program passes secret strings. */
export interface CloudOptions<Secret = unknown> {
  /**
   * For Hetzner, where it is required: an API token with read and write permission that only this cluster uses. Hetzner
   * has no API to create one.
   */
  readonly token?: Secret;
  /** For OpenStack: the credential of the controllers. @default - keelson creates one for each add-on */
  readonly applicationCredential?: { readonly id: Secret; readonly secret: Secret };
  /** For OpenStack: the URL of Keystone. @default - the public identity endpoint in the service catalog */
  readonly authUrl?: string;
  /** For OpenStack: the CA of its APIs, as PEM. @default - the public CAs */
  readonly caCertificate?: string;
  /**
   * The name with which the controllers mark what they create. It must be unique in the cloud account, and must never
   * change, so set it to the old name before you rename the project or the stack.
   * @default - the cluster's name and a digest of the project's and the stack's
   */
  readonly clusterName?: string;
  /** Options of `storage: "cloud"`. @default {} */
  readonly storage?: CloudStorageOptions;
  /** Options of `loadBalancer: "cloud"`. @default {} */
  readonly loadBalancer?: CloudChartOptions;
}

/** Changes how the vendor's chart is installed. */
export interface CloudChartOptions extends ChartOptions, Patchable {
  /** For Google, which publishes no charts: replaces images, by container name, such as `driver` or `controller`. @default {} */
  readonly images?: Readonly<Record<string, `${string}:${string}`>>;
  /**
   * Text that is appended to the controller's `cloud.conf`, if it has one. It overrides earlier lines. It is INI on OpenStack and
   * for the cloud controllers of AWS and Google, and YAML on Azure.
   * @default ""
   */
  readonly config?: string;
}

export interface CloudStorageOptions extends CloudChartOptions {
  /**
   * The driver's StorageClass parameters, by the name under which volumes request the class. They are merged over
   * those of keelson's standard class.
   * @default - only `standard`
   * @example
   * classes: { fast: { type: "io2", iops: "10000" } }
   */
  readonly classes?: Readonly<Record<string, Readonly<Record<string, string>>>>;
}
