// Recognizes the init containers that `restore` adds to a pod, in objects that are already rendered.
import { listAt, type Part, textAt } from "../internal/kube/model/manifest-fields.ts";

/** The restore containers of a pod spec. */
export function restoreContainersIn(pod: Part | undefined): readonly Part[] {
  return listAt(pod, "initContainers").filter((each) => variableOf(each, "RESTIC_CACHE_DIR") !== "");
}

/** The literal value of a container's variable. Empty if it has none. */
export function variableOf(container: Part, name: string): string {
  const entry = listAt(container, "env").find((each) => each["name"] === name);
  return textAt(entry, "value");
}
