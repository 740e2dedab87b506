/** Joins names for a message, which stays short on a large cluster. */
export function listed(names: readonly string[], max = 10): string {
  const more = names.length > max ? ` and ${names.length - max} more` : "";
  return names.slice(0, max).join(", ") + more;
}
