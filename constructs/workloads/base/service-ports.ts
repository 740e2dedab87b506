import type { Manifest } from "../../core/manifest.ts";
import type { Ports } from "../pod/probes.ts";
import { listAt, numberAt, podPartOf, textOf } from "../../values/manifest-fields.ts";

interface WorkloadObject {
  readonly object: { readonly node: { readonly id: string } };
  /** The object after the user's patches, or undefined if it has none. */
  readonly patched: Manifest | undefined;
}

/** Returns the main container's ports by name, after patches. */
export function podPortsOf(objects: readonly WorkloadObject[], ports: Ports): Ports {
  const pods = patchedPodsOf(objects);
  const given = listAt(listAt(pods?.spec, "containers")[0], "ports");
  const found = Object.entries(ports).map(([name, number]) => {
    const port = given.find((each) => each["name"] === name);
    return [name, numberAt(port, "containerPort") ?? number] as const;
  });
  return Object.fromEntries(found);
}

/** Returns the name of the pods' ServiceAccount, or undefined if the pods have no patches. */
export function serviceAccountOf(objects: readonly WorkloadObject[]): string | undefined {
  const pods = patchedPodsOf(objects);
  return pods && textOf(pods.spec["serviceAccountName"], "default");
}

/**
 * Returns the Service port for each container port, keyed by container port name. Patches may have renamed or
 * renumbered the Service's ports. A container port that the Service does not target keeps its `standard` number.
 */
export function servicePortsOf(objects: readonly WorkloadObject[], ports: Ports, standard: Ports): Ports {
  const service = objects.find(({ object }) => object.node.id === "service")?.patched;
  const entries = listAt({ ...service }, "spec", "ports");
  const found = Object.entries(ports).map(([name, number]) => {
    const leading = entries.filter(({ targetPort, port }) => {
      const target = textOf(targetPort ?? port);
      return target === name || target === String(number);
    });
    const entry = leading.find((each) => each["name"] === name) ?? leading[0];
    return [name, numberAt(entry, "port") ?? standard[name] ?? number] as const;
  });
  return Object.fromEntries(found);
}

function patchedPodsOf(objects: readonly WorkloadObject[]): ReturnType<typeof podPartOf> {
  return objects.map(({ patched }) => podPartOf({ ...patched })).find((part) => part !== undefined);
}
