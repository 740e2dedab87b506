/** The images that the demo needs in addition to those of Kubernetes. */
export const extraImages = ["podinfo", "metallb-controller", "metallb-speaker"] as const;
