// `keelson up --only` creates nothing but its apps and the sources of their values.
import * as pulumi from "@pulumi/pulumi";
import { KeelsonError } from "../../../internal/errors.ts";
import { listed } from "../../../internal/validation/listed.ts";
import { ProgramRun } from "../../guard/program-run.ts";
import { promiseOf } from "../../pulumi-internals/promise-of.ts";
import { parentOf, typeAndNameOf } from "../../pulumi-internals/resource-tree.ts";
import { stateBeforeRun } from "../../sdk/stack-facts.ts";

/** Checks the `dependsOn` of a Workload before its registration, which Pulumi would refuse with advice about --target. */
export function checkingDependencies(
  workload: string,
  options: pulumi.ComponentResourceOptions | undefined,
): pulumi.ComponentResourceOptions | undefined {
  if (options?.dependsOn === undefined || !ProgramRun.current().updatesAlone(workload)) return options;
  const dependsOn = promiseOf(pulumi.output<unknown>(options.dependsOn)).then(async (given) => {
    const resources = [given].flat().filter((each) => pulumi.Resource.isInstance(each));
    await requireExisting(workload, resources);
    return resources;
  });
  return { ...options, dependsOn };
}

/** Rejects if a partial run would update an app without creating these resources, which it needs and the state lacks. */
export async function requireExisting(workload: string, needed: readonly pulumi.Resource[]): Promise<void> {
  const run = ProgramRun.current();
  const existing = new Set([
    ...(await stateBeforeRun()).map(({ urn }) => urn),
    ...(run.only?.sources?.targets ?? []),
  ]);
  const urns = await Promise.all(needed.map(({ urn }) => promiseOf(urn)));
  const apps = needed.filter((each) => run.undeployed.has(each)).map((each) => typeAndNameOf(each)[1]);
  const others = needed.filter(
    (each, index) => !existing.has(urns[index] ?? "") && !run.undeployed.has(each) && !isTargeted(run, each),
  );
  const names = [...new Set([...apps, ...others.map((each) => typeAndNameOf(each)[1])])];
  if (names.length === 0) return;
  const flags = names.map((name) => `--only ${name}`).join(" ");
  throw new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    `Cannot update only app "${workload}": it needs ${listed(names.map((name) => `"${name}"`))}, which the stack has not deployed yet`,
    { fix: `${others.length === 0 ? `Add \`${flags}\`, or run` : "Run"} \`keelson up\` without --only` },
  );
}

/** Whether a resource is one of the run's Workloads, or is below one. */
function isTargeted(run: ProgramRun, resource: pulumi.Resource | undefined): boolean {
  if (resource === undefined) return false;
  const [type, name] = typeAndNameOf(resource);
  return type === "keelson:index:Workload" ? run.updatesAlone(name) : isTargeted(run, parentOf(resource));
}
