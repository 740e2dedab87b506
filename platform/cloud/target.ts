import type { Late } from "../../constructs/index.ts";
import type { CloudAddOnKey, CloudOptions } from "./options.ts";

/** The cloud that a cluster's machines run in, as the add-ons that are set to `"cloud"` see it. */
export interface CloudTarget {
  /** The name of the function that declares the machines: `hetzner`. */
  readonly cloud: string;
  /** The name with which the controllers mark what they create. */
  readonly clusterName: string;
  /** The region of the control plane, or its location on Hetzner. Empty if it is not known. */
  readonly region: string;
  readonly options: CloudOptions;
  readonly settings: (addOn: CloudAddOnKey) => CloudSettings;
}

/** The credentials and the configuration of one controller. */
export interface CloudSettings {
  /** The content of its Secret. */
  readonly data: Readonly<Record<string, Late<string>>>;
  /** Changes with `data`. Controllers read their Secret only when they start, so their pods are annotated with this. */
  readonly digest: Late<string>;
}
