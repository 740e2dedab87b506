import * as pulumi from "@pulumi/pulumi";
import {
  currentExport,
  type ExportedApp,
  type ProgramExport,
  type SopsKeys,
} from "../../../../delivery/gitops/exported-app.ts";
import { KeelsonError } from "../../../../internal/errors.ts";
import { kindOf } from "../../../../internal/kube/model/object-id.ts";
import { type KubeObject, nameOf, withAnnotations } from "../../../../internal/kube/model/object.ts";
import { dependsOnAnnotation, referenceOf } from "../../../../internal/kube/model/order.ts";
import type { LateValues } from "../../../rendering/late-values.ts";
import type { Plan } from "../../../rendering/plan.ts";

/** The parts of an app that resolve after it has been rendered. */
export interface PendingParts {
  readonly plan: Plan;
  readonly late: LateValues;
  readonly sops: pulumi.Output<SopsKeys> | undefined;
  readonly dependsOn: pulumi.Output<readonly string[]>;
}

/** Gives an app to `keelson export`, if that runs the program. */
export function reportApp(
  app: Omit<ExportedApp, "objects" | "dependsOn" | "sops">,
  parts: PendingParts,
): void {
  const report = currentExport();
  if (report === undefined) return;
  const { plan, late, sops, dependsOn } = parts;
  const where = `${app.cluster}/${app.workload}`;
  const objects = plan.objects.map((object, index) => {
    for (const [path, value] of late.find(object)) {
      const [place, output] = [`${where}: ${path} of ${nameOf(object)}`, late.outputOf(value)];
      expect(report, place, output);
      if (kindOf(object) !== "Secret" || !/^(data|stringData)(\.|$)/u.test(path)) rejectSecret(place, output);
    }
    const declared = object.metadata.annotations?.[dependsOnAnnotation] ?? [];
    const before = (plan.explicit[index] ?? [])
      .flatMap((other) => plan.objects[other] ?? [])
      .map(referenceOf);
    return withAnnotations(object, { [dependsOnAnnotation]: [declared, before].flat().join(",") });
  });
  if (sops !== undefined) expect(report, `${where}: sops.digestKey`, sops);
  expect(report, `${where}: dependsOn`, dependsOn);
  pulumi.output({ objects: late.fill(objects), sops, dependsOn }).apply(({ sops: keys, ...known }) => {
    report.apps.push({
      ...app,
      ...known,
      objects: known.objects as KubeObject[],
      ...(keys && { sops: keys }),
    });
  });
}

/** Lists a value as unknown until it has resolved. Pulumi never calls `apply` for an unknown value. */
function expect(report: ProgramExport, place: string, output: pulumi.Output<unknown>): void {
  report.unknown.push(place);
  output.apply((value) => {
    // pulumi.interpolate turns the missing result of a provider's function into text.
    const isMissing = report.callsFunctions && typeof value === "string" && /\bundefined\b/u.test(value);
    if (value !== undefined && !isMissing) report.unknown.splice(report.unknown.indexOf(place), 1);
  });
}

/** A chart may put a secret value anywhere, but SOPS encrypts only the data of Secrets. */
function rejectSecret(place: string, output: pulumi.Output<unknown>): void {
  pulumi.output(pulumi.isSecret(output)).apply((isSecret) => {
    if (!isSecret) return;
    throw new KeelsonError(
      "KEELSON_NOT_SUPPORTED",
      `Cannot export ${place}: it depends on a secret, and would be written in plain text`,
      {
        fix: "Put the value into a Secret, and have the chart or the object refer to that Secret",
      },
    );
  });
}
