/**
 * The version that tests upgrade to from the default one. They share it, because each version has to be built. It is the
 * newest patch of its minor, which an upgrade to a later minor also passes through.
 */
export const nextKubernetes = "1.36.8";
