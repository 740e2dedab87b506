import { paths } from "../host/paths.ts";

const hasCredentials = `[ -s ${paths.kubeletConf} ] && { [ -s ${paths.kubeletCertificate} ] || grep -q client-certificate-data ${paths.kubeletConf}; }`;

const isNotEmpty = (path: string): string => `{ [ -s ${path} ] || [ ! -e ${path} ]; }`;

/** While a change of the configuration is on trial, the next run writes it again anyway. */
const hasConfig = `{ ${isNotEmpty(paths.kubeletConfig)} || [ -s ${paths.kept}/kubelet.yaml ]; }`;

const others = [paths.kubeletFlags, paths.kubeletInstanceConfig, `${paths.pki}/ca.crt`];

/**
 * A shell condition: whether the kubelet has its certificate, and so has joined. Its kubeconfig alone says nothing of that: it
 * may be written before the certificate that it names is asked for. It may also hold the certificate itself. A join of which a
 * power cut left any file empty does not count.
 */
export const hasKubeletCertificate = `{ ${hasCredentials} && ${hasConfig} && ${others.map(isNotEmpty).join(" && ")}; }`;
