import { valueAt } from "../../internal/kube/model/fields.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import { nameOf } from "../../internal/kube/model/object.ts";
import { listed } from "../../internal/validation/listed.ts";
import type { Finding } from "./finding.ts";
import type { Member } from "./members.ts";

const replicas = "spec.replicas";

/**
 * Reports an object that was changed in the cluster. Pure.
 *
 * @param revertsEdits whether the program allows no edit. Otherwise one is reported only if something fails with it
 */
export function driftOf({ app: where, object, changes }: Member, revertsEdits = false): readonly Finding[] {
  const common = {
    code: "KEELSON_DRIFT",
    kind: "drift",
    where,
    explains: [`edit ${keyOf(object)}`],
  } as const;
  if (changes.edited.includes(replicas) && valueAt(object, replicas) === 0) {
    const { name, namespace = "" } = object.metadata;
    const run = [
      "kubectl",
      "scale",
      `${object.kind.toLowerCase()}/${name}`,
      "--replicas=1",
      "-n",
      namespace,
    ] as const;
    const fix =
      "Start a pod with the command. `pulumi up --refresh` restores the program's number of replicas";
    return [{ ...common, message: `${nameOf(object)} was scaled to zero, and not by the program`, fix, run }];
  }
  const edited = changes.edited.filter((field) => field !== replicas);
  const parts = [
    ...(edited.length === 0 ? [] : [`kubectl has set ${listed(edited, 5)}`]),
    ...(changes.removed.length === 0 ? [] : [`it lacks ${listed(changes.removed, 5)}`]),
  ];
  if (parts.length === 0) return [];
  const added = revertsEdits
    ? ""
    : ". An update keeps fields that the program does not set, so remove those with kubectl";
  return [
    {
      ...common,
      message: `${nameOf(object)} differs from the program: ${parts.join(", and ")}`,
      fix: `Run \`pulumi up --refresh\` to revert the change, or make it in the program too${added}`,
      run: ["up", "--", "--refresh"],
      // A webhook or the API server may drop a field, and no update reverts a claim's size.
      isSuspect: !revertsEdits || edited.length === 0 || object.kind === "PersistentVolumeClaim",
    },
  ];
}
