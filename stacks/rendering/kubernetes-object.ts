import * as pulumi from "@pulumi/pulumi";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { fieldManagerOutput, inputsOutput } from "../pulumi-internals/kubernetes-state.ts";
import { kubernetesSdk } from "../sdk/kubernetes-sdk.ts";

/** An object as `@pulumi/kubernetes` takes it; any value in it may be an Output. */
export type ObjectInputs = KubeObject;

/**
 * A Kubernetes object of any kind. It uses the type token of its class in `@pulumi/kubernetes`, so that the provider
 * treats it accordingly: it waits for Deployments, and keeps the data of Secrets secret.
 */
export class KubernetesObject extends pulumi.CustomResource {
  /** The name and namespace that the object has in the cluster. */
  declare readonly metadata: pulumi.Output<{ readonly name: string; readonly namespace?: string }>;
  /** The live spec, including defaults. Undefined for objects without a spec. */
  declare readonly spec: pulumi.Output<Readonly<Record<string, unknown>> | undefined>;
  /** The live status. */
  declare readonly status: pulumi.Output<unknown>;
  /** The name under which the provider applies the object. */
  declare readonly [fieldManagerOutput]: pulumi.Output<string | undefined>;
  /** The object as the provider has last applied it. */
  declare readonly [inputsOutput]: pulumi.Output<unknown>;

  constructor(name: string, object: ObjectInputs, options: pulumi.CustomResourceOptions) {
    const secrets = isSecret(object) ? ["data", "stringData"] : [];
    const outputs = {
      spec: undefined,
      status: undefined,
      [fieldManagerOutput]: undefined,
      [inputsOutput]: undefined,
    };
    const inputs: Record<string, unknown> = { ...outputs, ...withoutNulls(object) };
    for (const key of secrets) if (key in inputs) inputs[key] = pulumi.secret(inputs[key]);
    super(typeOf(object), name, inputs, {
      ...options,
      version: kubernetesSdk(`declare "${name}"`).version,
      additionalSecretOutputs: secrets,
    });
  }
}

/**
 * The provider dropped null fields until 4.29, and keeps them since. A null that appears in an immutable field, such as
 * `creationTimestamp` of a claim template, would differ from the state and replace the object.
 */
function withoutNulls<Value>(value: Value): Value {
  if (Array.isArray(value)) return value.map(withoutNulls) as Value;
  // Outputs and promises are left as they are.
  if (
    typeof value !== "object" ||
    value === null ||
    pulumi.Output.isInstance(value) ||
    value instanceof Promise
  )
    return value;
  const fields = Object.entries(value).filter(([, inner]) => inner !== null);
  return Object.fromEntries(fields.map(([key, inner]) => [key, withoutNulls(inner)])) as Value;
}

function typeOf({ apiVersion, kind }: ObjectInputs): string {
  return `kubernetes:${apiVersion === "v1" ? "core/v1" : apiVersion}:${kind}`;
}

function isSecret({ apiVersion, kind }: ObjectInputs): boolean {
  return apiVersion === "v1" && kind === "Secret";
}
