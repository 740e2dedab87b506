import type { KubeObject } from "../../internal/kube/model/object.ts";

/** The output in which the Kubernetes provider keeps the inputs that it has last applied. */
export const inputsOutput = "__inputs";

/** The object as the program declared it, which the Kubernetes provider keeps among the outputs. */
export function inputsOf({ outputs }: { readonly outputs: Readonly<Record<string, unknown>> }): KubeObject {
  return (outputs[inputsOutput] ?? outputs) as KubeObject;
}

/** The output in which the Kubernetes provider records the field manager that it chose for an object. */
export const fieldManagerOutput = "__fieldManager";
