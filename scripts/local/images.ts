/** The images beside Kubernetes' own that the program of `npm start` needs. */
export const extraImages = ["demo", "metallb-controller", "metallb-speaker"] as const;
