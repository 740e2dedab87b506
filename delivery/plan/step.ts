import type { Field } from "../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import type { DesiredObject } from "../inventory/desired.ts";
import type { FieldChange } from "../diff.ts";

/** The plan for one object. */
export interface Step {
  readonly wanted: DesiredObject;
  readonly live: KubeObject | undefined;
  /** The field manager to apply it as. It is another set's if the object comes from that set. */
  readonly manager: string;
  /** The Workload that hands the object over. @default - none */
  readonly comesFrom?: string;
  /** Whether to force conflicts with other field managers. */
  readonly force: boolean;
  /** Whether the object exists, but is not in the set yet. */
  readonly isAdopted: boolean;
  /** The fields that keep their live values. */
  readonly ignoredPaths: readonly string[];
  /** The fields that were added with kubectl, and that the step removes. @default - none */
  readonly added?: Field;
  /** Whether the live object shows that applying it would change nothing, so that no request is needed. */
  readonly isUpToDate: boolean;
  /** Live objects that must be gone first: an earlier run of a Job, or an autoscaler that would undo the change. */
  readonly deleteFirst: readonly KubeObject[];
  /** Running versions of a Job that does not run itself. They hold up nothing but the deletions. @default [] */
  readonly deleteLast?: readonly KubeObject[];
  /** Drift that is reported but not corrected; undefined if the object is applied. */
  readonly drift: readonly FieldChange[] | undefined;
}
