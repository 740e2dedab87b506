import { monitoringConfigMaps } from "../../internal/names/platform-constants.ts";
import { yamlSafeJson } from "../../internal/validation/yaml-safe-json.ts";
import type { Identity } from "../core/identity.ts";
import type { ConfigMap } from "../kubernetes/types.ts";

/** Renders a ConfigMap that the monitoring add-on loads. */
export function loadedConfigMap(
  { name, labels }: Pick<Identity, "name" | "labels">,
  kind: keyof typeof monitoringConfigMaps.keys,
  content: object,
): ConfigMap {
  const { label, keys } = monitoringConfigMaps;
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, labels: { ...labels, [label]: kind } },
    data: {
      [keys[kind]]: kind === "rules" ? yamlSafeJson(content, 2) : JSON.stringify(content, undefined, 2),
    },
  };
}
