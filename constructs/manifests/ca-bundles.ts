import { isPlainObject } from "../values/json.ts";

/**
 * Removes the placeholders that manifests put where an operator injects its CA later. Otherwise the next upgrade would
 * replace the injected CA with the placeholder, and the webhook would fail until the operator noticed.
 */
export function withoutCaPlaceholders(manifest: {
  readonly apiVersion: string;
  readonly kind: string;
}): object {
  const path = paths.get(`${manifest.apiVersion} ${manifest.kind}`);
  return path === undefined ? manifest : (withoutPlaceholder(manifest, path) as object);
}

const paths = new Map([
  ["admissionregistration.k8s.io/v1 MutatingWebhookConfiguration", ["webhooks", "clientConfig"]],
  ["admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration", ["webhooks", "clientConfig"]],
  ["apiextensions.k8s.io/v1 CustomResourceDefinition", ["spec", "conversion", "webhook", "clientConfig"]],
  ["apiregistration.k8s.io/v1 APIService", ["spec"]],
]);

/** "Cg==" is a line feed in base64. */
const placeholders: readonly unknown[] = ["", "Cg=="];

function withoutPlaceholder(value: unknown, path: readonly string[]): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutPlaceholder(item, path));
  if (!isPlainObject(value)) return value;
  const [field, ...rest] = path;
  if (field !== undefined)
    return field in value ? { ...value, [field]: withoutPlaceholder(value[field], rest) } : value;
  const { caBundle, ...others } = value;
  return placeholders.includes(caBundle) ? others : value;
}
