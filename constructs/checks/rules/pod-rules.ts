import { containersByPath } from "../../../internal/kube/model/pod-template.ts";
import { findAt, type FindingText } from "../../core/exceptions.ts";
import type { Finding, FindingCode } from "../../core/finding.ts";
import type { Rendered } from "../../core/rendered.ts";
import {
  isSecret,
  looksSecret,
  secretArgumentText,
  secretArgumentIndexes,
} from "../../../internal/validation/secret-patterns.ts";
import type { Workload } from "../../capacity/workloads.ts";
import { at, listAt, numberAt, type Part, textAt } from "../../values/manifest-fields.ts";

/** Reports pod specs that the API server or kubelet would reject, including patched and raw ones. */
export function findInPods(_: readonly Rendered[], workloads: readonly Workload[]): readonly Finding[] {
  return workloads.flatMap((workload) => {
    const found: Finding[] = [];
    const find: Find = (code, path, flaw) => {
      found.push(findAt(workload.rendered.object, code, `${workload.path}.${path}`, flaw));
    };
    const volumes = listAt(workload.pod, "volumes").map((volume) => textAt(volume, "name"));
    const claims = listAt(workload.rendered.json, "spec", "volumeClaimTemplates");
    const mountable = [...volumes, ...claims.map((claim) => textAt(claim, "metadata", "name"))];
    volumes.forEach((name, index) => {
      checkName(find, `volumes.${index}.name`, name);
    });
    for (const [path, container] of containersByPath(workload.pod)) {
      checkName(find, `${path}.name`, textAt(container, "name"));
      checkMounts(find, path, container, mountable);
      checkPorts(find, path, container);
      checkUser(find, path, container, workload.pod);
      // keelson's constructs report this themselves, at the property that the user set.
      if (workload.labels["app.kubernetes.io/managed-by"] !== "keelson") checkSecrets(find, path, container);
    }
    return found;
  });
}

type Find = (code: FindingCode, path: string, flaw: FindingText) => void;

function checkName(find: Find, path: string, name: string): void {
  if (name === "" || (name.length <= 63 && /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/.test(name))) return;
  find("invalid-name", path, {
    message: `"${name}" is not a valid container or volume name`,
    fix: "Use at most 63 lower-case letters, digits and hyphens, and start and end with a letter or digit",
  });
}

function checkMounts(find: Find, path: string, container: Part, volumes: readonly string[]): void {
  listAt(container, "volumeMounts").forEach((mount, index) => {
    const name = textAt(mount, "name");
    if (name === "" || volumes.includes(name)) return;
    find("invalid-value", `${path}.volumeMounts.${index}.name`, {
      message: `the container mounts volume "${name}", which the pod does not define`,
      fix: volumes.length === 0 ? "Add the volume to the pod's volumes" : `Use one of ${volumes.join(", ")}`,
    });
  });
}

function checkPorts(find: Find, path: string, container: Part): void {
  listAt(container, "ports").forEach((port, index) => {
    const [number, name] = [numberAt(port, "containerPort"), textAt(port, "name")];
    if (number !== undefined && (number < 1 || number > 65_535)) {
      find("invalid-value", `${path}.ports.${index}.containerPort`, {
        message: `${number} is not a valid port number`,
        fix: "Use a number from 1 to 65535",
      });
    }
    const isName = name.length <= 15 && /^[a-z0-9]+(-[a-z0-9]+)*$/.test(name) && /[a-z]/.test(name);
    if (name === "" || isName) return;
    find("invalid-name", `${path}.ports.${index}.name`, {
      message: `"${name}" is not a valid port name`,
      fix: "Use at most 15 lower-case letters, digits and single hyphens, with at least one letter",
    });
  });
}

/** The API server accepts runAsUser 0 with runAsNonRoot, but the kubelet does not start the container. */
function checkUser(find: Find, path: string, container: Part, pod: Part): void {
  const of = (field: string): unknown =>
    at(container, "securityContext", field) ?? at(pod, "securityContext", field);
  if (of("runAsUser") !== 0 || of("runAsNonRoot") !== true) return;
  find("root-refused", `${path}.securityContext.runAsUser`, {
    message: "the container has both runAsUser: 0 and runAsNonRoot: true, so the kubelet will not start it",
    fix: "Use a non-zero UID, or set runAsNonRoot: false if the namespace's Pod Security level allows root",
  });
}

function checkSecrets(find: Find, path: string, container: Part): void {
  listAt(container, "env").forEach((variable, index) => {
    const [name, value] = [textAt(variable, "name"), textAt(variable, "value")];
    if (!isSecret(name, value) && !looksSecret(name, value)) return;
    find("secret-suspected", `${path}.env.${index}.value`, {
      message: `environment variable ${name} looks like a plaintext secret, which anyone who can read the object can see`,
      fix: "Store the value in a Secret, and refer to it with valueFrom.secretKeyRef",
    });
  });
  for (const field of ["command", "args"]) {
    const words = at(container, field);
    if (!Array.isArray(words)) continue;
    for (const index of secretArgumentIndexes(words.map(String)))
      find("secret-suspected", `${path}.${field}.${index}`, secretArgumentText);
  }
}
