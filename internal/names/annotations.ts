/** Marks an object that is not a Secret, but has data of one. Previews do not show its values. */
export const holdsSecretsAnnotation = "keelson.dev/holds-secrets";
