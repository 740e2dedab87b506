import * as pulumi from "@pulumi/pulumi";
import { configureStore } from "../state/releases.ts";
import { withProviderVersion } from "./keelson-resource.ts";

const config = new pulumi.Config("keelson");

configureStore(() => ({ store: config.get("store"), storeKey: config.get("storeKey") }));

/**
 * An explicit instance of keelson's provider, for stacks that set `pulumi:disable-default-providers`. Pass the same one
 * to every component. It has no arguments, and reads the stack's configuration as the default provider does.
 *
 * @example
 * const providers = [new Provider("keelson")];
 * const lab = new LocalCluster("lab", {}, { providers });
 */
export class Provider extends pulumi.ProviderResource {
  constructor(name: string, _args: Readonly<Record<string, never>> = {}, options?: pulumi.ResourceOptions) {
    const inputs = { store: config.get("store"), storeKey: config.getSecret("storeKey") };
    super("keelson", name, inputs, withProviderVersion(options));
  }
}
