import { list, satisfying } from "../../../internal/validation/schema.ts";
import { isConfigSource } from "../../config/source.ts";
import { check } from "../../core/check.ts";
import type { Draft } from "../../core/draft.ts";
import type { PodSpec } from "../../kubernetes/types.ts";
import type { PodProps } from "./props.ts";

type Pulling = Pick<PodProps, "pullSecrets">;

export function pullSecretsOf({ pullSecrets = [] }: Pulling): Pick<PodSpec, "imagePullSecrets"> {
  const names = new Set(pullSecrets.map((each) => (typeof each === "string" ? each : each.objectName)));
  return names.size === 0 ? {} : { imagePullSecrets: [...names].map((name) => ({ name })) };
}

// A user may pass the credentials themselves by mistake, so the message does not quote the value.
const schema = list(
  satisfying(
    "the name of a Secret, or a Secret, SecretRef or StoredSecret",
    (value) =>
      typeof value === "string"
        ? /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(value)
        : isConfigSource(value) && value.kind === "secret",
    { secret: true },
  ),
);

/** Validates `pullSecrets`. `namespace` is that of the pods. */
export function checkPullSecrets(
  draft: Draft,
  { pullSecrets }: Pulling,
  namespace: string | undefined,
): void {
  if (pullSecrets === undefined || !check(draft, "pullSecrets", pullSecrets, schema)) return;
  pullSecrets.forEach((secret, index) => {
    if (typeof secret === "string" || (secret.namespace ?? namespace) === namespace) return;
    draft.report("config-unreadable", `pullSecrets.${index}`, {
      message: `"${secret.objectName}" is in namespace "${String(secret.namespace)}", but pods can use pull secrets only from their own namespace`,
      fix: "Create it in a chart with the workload's namespace",
    });
  });
}
