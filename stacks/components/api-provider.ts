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
    // Objects that are kept on destroy, such as claims and their namespaces, are taken over by the next deployment. Since
    // 4.29 that is an error without this option; earlier versions always did it, and drop the option.
    upsertExistingObjects: true,
    // Their names are fixed: a change is made in place, never by a moment without the object.
    enableConfigMapMutable: true,
    enableSecretMutable: true,
    kubeClientSettings: { timeout: apiTimeoutSeconds },
  };
  return new Provider(name, args, options);
}
