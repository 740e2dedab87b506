import { currentRun, onNewResource } from "../../pulumi-internals/current-run.ts";

const runs = new WeakMap<object, { count: number }>();

/**
 * A number that grows with each resource that the program declares, besides those of Helm charts. An app function
 * that changes it cannot be called again, because Pulumi refuses a second resource of the same name.
 */
export function declaredResources(): number {
  const known = runs.get(currentRun());
  if (known !== undefined) return known.count;
  const run = { count: 0 };
  runs.set(currentRun(), run);
  onNewResource((type) => {
    if (type !== "keelson:index:GeneratedSecrets") run.count += 1;
  });
  return run.count;
}
