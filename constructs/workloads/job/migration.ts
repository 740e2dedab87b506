import { Construct } from "constructs";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import { reportDraft } from "../../checks/findings.ts";
import { Draft } from "../../core/draft.ts";
import { isExternal, isImported, portOf } from "../../networking/uses/resolve.ts";
import { isPlainObject } from "../../values/json.ts";
import type { Application } from "../base/application.ts";
import type { ApplicationProps } from "../base/recipe.ts";
import { usesOf } from "../pod/env.ts";
import { Job } from "./job.ts";
import type { JobProps, MigrationProps } from "./props.ts";

/** Volumes are left out because the old pods still mount them, and `rights` because each Job should get its own. */
const inherited = [
  "command",
  "user",
  "size",
  "envFrom",
  "tmp",
  "writableRoot",
  "pullSecrets",
  "podLabels",
  "podAnnotations",
  "files",
  "shared",
  "sidecars",
  "priority",
  "nodes",
  "mtls",
  "traces",
] as const;

/** Adds the Job of a workload's `migrate`, after the workload's databases and before its pods. */
export function addMigration(
  workload: Application,
  props: ApplicationProps & MigrationProps,
): Job | undefined {
  const { migrate } = props;
  const pods = workload.node.tryFindChild("deployment") ?? workload.node.tryFindChild("statefulSet");
  // A workload with invalid properties renders nothing.
  if (migrate === undefined || pods === undefined || !hasCommand(workload, migrate)) return undefined;
  const to = props.access?.to;
  const merged: JobProps = {
    ...pickDefined(props, inherited),
    ...(to !== undefined && { access: { to } }),
    image: props.image,
    name: `${workload.name}-migrate`,
    ...migrate,
    env: { ...props.env, ...migrate.env },
    uses: { ...props.uses, ...migrate.uses },
  };
  const job = new Job(workload, "migrate", merged);
  const object = job.node.tryFindChild("job");
  if (object === undefined) return job;
  pods.node.addDependency(object);
  object.node.addDependency(...databasesOf(workload, merged));
  return job;
}

/** Without a command of its own, the Job would start the app's server and never complete. */
function hasCommand(workload: Application, migrate: unknown): boolean {
  if (isPlainObject(migrate) && (migrate["command"] ?? migrate["args"]) !== undefined) return true;
  const draft = new Draft(new Construct(workload, "migrate"));
  draft.report("invalid-value", "command", {
    message: "a migration needs a command or args",
    fix: 'Set the command that migrates and exits, such as migrate: { command: ["bin/migrate"] }',
  });
  reportDraft(draft.construct, draft, () => []);
  return false;
}

/** The stateful services of the same app that a Job uses. Stateless ones may need the new version to become ready. */
function databasesOf(workload: Application, props: JobProps): readonly Construct[] {
  return usesOf(props).flatMap(([, dependency]) => {
    const used: unknown =
      isExternal(dependency) || isImported(dependency) ? undefined : portOf(dependency).service;
    const isOwn = Construct.isConstruct(used) && used.node.root === workload.node.root;
    return isOwn && used.node.tryFindChild("deployment") === undefined ? [used] : [];
  });
}
