import * as pulumi from "@pulumi/pulumi";
import { KeelsonError } from "../../internal/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { compareStrings } from "../../internal/validation/stable-json.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { plainInputs, runIsolated } from "../pulumi-internals/run-mocked.ts";
import { objectsInState } from "../state/set-inputs.ts";
import { placeholderOutputs } from "./placeholders.ts";

/** A resource as the program declared it. */
export interface MockedResource {
  /** Its Pulumi type, such as `keelson:index:WorkerNode`. */
  readonly type: string;
  /** Its logical name. */
  readonly name: string;
  /** Its inputs, with secrets in plain text. */
  readonly inputs: Readonly<Record<string, unknown>>;
}

/** The stack for which `mockStack` runs a program. */
export interface MockStackOptions {
  /** The project's name. @default "project" */
  readonly project?: string;
  /** The stack's name. @default "stack" */
  readonly stack?: string;
  /** The configuration. A key without a colon belongs to the project. Pulumi.yaml is not read. @default {} */
  readonly config?: Readonly<Record<string, unknown>>;
  /** Returns further outputs of a resource, such as those of a StackReference. @default - its inputs, and placeholders */
  readonly outputs?: (resource: MockedResource) => object | undefined;
  /** Answers the functions of providers, such as `getAmi`. @default - they return their arguments */
  readonly call?: pulumi.runtime.Mocks["call"];
}

/** What a program declared. */
export interface MockedStack<Result> {
  /** All resources and components, sorted by name. */
  readonly resources: readonly MockedResource[];
  /** What the program returned, with its Outputs resolved. */
  readonly outputs: pulumi.Unwrap<Result>;
  /**
   * The Kubernetes objects of a Workload on a cluster, with either engine.
   *
   * @throws KeelsonError KEELSON_INVALID_INPUT if the Workload is not on that cluster
   */
  objects(cluster: string, workload: string): readonly KubeObject[];
}

/**
 * Runs a program against Pulumi's mocks, without the Pulumi CLI, hosts or clusters. Rejects with the program's first
 * error, also one inside an Output.
 *
 * @example
 * const stack = await mockStack(() => import("./index.ts"), { config: { "keelson:defaults": "recommended" } });
 * const deployment = stack.objects("edge", "shop").find(({ kind }) => kind === "Deployment");
 */
export async function mockStack<Result>(
  program: () => Result | Promise<Result>,
  options: MockStackOptions = {},
): Promise<MockedStack<Result>> {
  const { project = "project", stack = "stack", config = {} } = options;
  const resources: MockedResource[] = [];
  const mocks: pulumi.runtime.Mocks = {
    call: options.call ?? (({ inputs }) => inputs as Record<string, unknown>),
    newResource: ({ type, name, inputs }) => {
      const resource = { type, name, inputs: plainInputs(inputs as object) };
      resources.push(resource);
      const state = {
        ...(inputs as object),
        ...placeholderOutputs(type, name),
        ...options.outputs?.(resource),
      };
      return { id: `${name}-id`, state };
    },
  };
  const outputs = await runIsolated(async () => {
    await pulumi.runtime.setMocks(mocks, project, stack, false, "organization");
    pulumi.runtime.setAllConfig(configOf(project, config));
    return await promiseOf<unknown>(pulumi.output(await program()));
  });
  resources.sort((left, right) => compareStrings(left.name, right.name));
  return {
    resources,
    outputs: outputs as pulumi.Unwrap<Result>,
    objects: (cluster, workload) => objectsOf(resources, `${cluster}/${workload}`),
  };
}

function configOf(project: string, config: Readonly<Record<string, unknown>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(config).map(([key, value]) => [
      key.includes(":") ? key : `${project}:${key}`,
      typeof value === "string" ? value : JSON.stringify(value),
    ]),
  );
}

function objectsOf(resources: readonly MockedResource[], label: string): readonly KubeObject[] {
  const set = resources.find(({ type, name }) => type === "keelson:index:AppliedSet" && name === label);
  const objects = objectsInState(set?.inputs ?? {});
  if (objects !== undefined) return objects;
  const own = resources.filter(
    ({ type, name }) => type.startsWith("kubernetes:") && name.startsWith(`${label}/`),
  );
  if (own.length > 0) return own.map(({ inputs }) => inputs as KubeObject);
  const [cause, fix] =
    set === undefined
      ? ["the program declares none", "Pass the name of a cluster, and then that of a Workload on it"]
      : [
          "its lock file selects them from the release store",
          "Test the app with render() of keelson/constructs/testing",
        ];
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot list the objects of "${label}": ${cause}`, { fix });
}
