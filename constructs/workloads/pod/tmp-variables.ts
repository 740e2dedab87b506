// The variables that give Ruby a temporary directory. It refuses an emptyDir on disk, which is world-writable without
// the sticky bit, and goes on to TEMP. TMPDIR keeps Python and Node.js, which also read TEMP, at /tmp.
import type { ConfigSource } from "../../config/source.ts";
import type { Identity } from "../../core/identity.ts";
import type { ConfigMap } from "../../kubernetes/types.ts";
import type { ContainerProps, PodProps } from "./props.ts";
import { tmpOwnersOf } from "./scratch.ts";

export const tmpVariables = { TMPDIR: "/tmp", TEMP: "/dev/shm" } as const;

type Field = "env" | "envFrom" | undefined;
type PatchedPod = PodProps & { readonly patch?: { readonly container?: unknown } };

/**
 * The field through which a container gets the variables, or undefined if it does not get them. `env` wins over every
 * `envFrom`, so beside a source with unknown keys they come from a first source, which the later ones override.
 */
export function tmpVariablesField(
  pod: PatchedPod,
  container: ContainerProps,
  keepsOldDefaults = false,
): Field {
  const setEnv = container.tmp?.setEnv ?? pod.tmp?.setEnv;
  if (setEnv === false || hasUsableTmp(container)) return undefined;
  if (setEnv === true) return "env";
  return keepsOldDefaults ? undefined : defaultField(container, patchesFor(pod, container));
}

/** That first source. */
export function tmpVariablesSource({ name }: Identity): ConfigSource {
  const keys = Object.keys(tmpVariables);
  return {
    kind: "configMap",
    objectName: `${name}-tmp-env`,
    namespace: undefined,
    keys,
    revision: undefined,
  };
}

/** Renders its ConfigMap, if a container of the pod uses it. */
export function tmpVariablesConfig(pod: PatchedPod, identity: Identity): ConfigMap | undefined {
  if (tmpOwnersOf(pod).every(({ container }) => tmpVariablesField(pod, container) !== "envFrom"))
    return undefined;
  const metadata = { name: tmpVariablesSource(identity).objectName, labels: identity.labels };
  return { apiVersion: "v1", kind: "ConfigMap", metadata, data: tmpVariables };
}

function hasUsableTmp({ tmp = {}, env = {}, envFrom = [] }: ContainerProps): boolean {
  if (tmp.sticky === true || tmp.medium === "Memory") return true;
  const names = [...Object.keys(env), ...envFrom.flatMap(({ keys = [] }) => keys)];
  return names.some((name) => /^(TMPDIR|TMP|TEMP)$/.test(name));
}

/** The JSON of the patches that can reach a container. Those of the whole pod reach it by its name or its index. */
function patchesFor(pod: PatchedPod, container: ContainerProps): string {
  const { container: ofMain = {}, ...others } = pod.patch ?? {};
  const text = JSON.stringify(others);
  if (container === pod)
    return JSON.stringify(ofMain) + (/"name":"app"|\/containers\/0/.test(text) ? text : "");
  const sides = Object.entries({ ...pod.sidecars, ...pod.init, ...pod.containers });
  const isNamed = sides.some(([name, side]) => side === container && text.includes(`"name":"${name}"`));
  return isNamed || /\/(initContainers\/|containers\/[1-9])/.test(text) ? text : "";
}

function defaultField({ env = {}, envFrom = [] }: ContainerProps, patches: string): Field {
  // Such a JSON patch could fail without these entries of the list.
  const pointerToEntries = Object.keys(env).length === 0 ? /\/env\b/ : /\/env\/\d/;
  if (pointerToEntries.test(patches)) return "env";
  if (/["/](envFrom|TMPDIR|TMP|TEMP)["/]/.test(patches)) return undefined;
  return envFrom.some(({ keys }) => keys === undefined) ? "envFrom" : "env";
}
