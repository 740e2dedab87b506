/**
 * The version from which tests upgrade to the default one. They share it, because each version has to be built. It is
 * the newest patch of its minor, which an upgrade from an earlier minor also passes through.
 */
export const previousKubernetes = "1.35.12";
