import * as pulumi from "@pulumi/pulumi";
import { chartOf, helmReleaseIdOf, hookPhasesOf, isDeleteHook } from "../../../../delivery/hooks.ts";
import { deleteHooksType } from "../../../guard/stored-apps.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";

/**
 * Registers one component for each chart of a set that has delete hooks. It makes them appear in the preview of
 * `pulumi destroy`, which runs no program, and tells a later run which charts the set had.
 */
export function registerDeleteHooks(
  label: string,
  objects: readonly KubeObject[],
  options: pulumi.ComponentResourceOptions,
): void {
  for (const [id, all] of Map.groupBy(objects.filter(isDeleteHook), helmReleaseIdOf)) {
    const hooks = all.map((hook) => `${hook.kind} ${hook.metadata.name} (${hookPhasesOf(hook).join(", ")})`);
    new DeleteHooks(`${label}/${id}`, { chart: chartOf(all[0] ?? {}), hooks }, options);
  }
}

class DeleteHooks extends pulumi.ComponentResource {
  constructor(
    name: string,
    { chart, hooks }: { chart: string; hooks: string[] },
    options: pulumi.ComponentResourceOptions,
  ) {
    super(deleteHooksType, name, { hooks }, options);
    this.registerOutputs({ chart });
  }
}
