import { Provider } from "@pulumi/kubernetes/provider.js";
import type * as pulumi from "@pulumi/pulumi";

/** A pod network, or connection, that hangs must not hang the run. In seconds. */
const apiTimeoutSeconds = 30;

/** The Kubernetes provider of one cluster. */
export function apiProvider(
  name: string,
  kubeconfig: pulumi.Input<string>,
  clusterIdentifier: pulumi.Input<string>,
  options: pulumi.CustomResourceOptions,
): Provider {
  const args = {
    kubeconfig,
    clusterIdentifier,
    enableServerSideApply: true,
    // Their names are fixed: a change is made in place, never by a moment without the object.
    enableConfigMapMutable: true,
    enableSecretMutable: true,
    kubeClientSettings: { timeout: apiTimeoutSeconds },
  };
  return new Provider(name, args, options);
}
