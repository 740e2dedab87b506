// What the manual's programs expect their reader to supply.
import { generateKeyPairSync } from "node:crypto";
import { emptyLock } from "keelson/clusters";
import type { MockStackOptions } from "keelson/stacks/testing";
import { cloudOutputs } from "../../../test/support/clouds/mocked-clouds.ts";

const capacity = { capacity: { cpu: 8, memoryGib: 32 } };

/** The files in the project's folder. */
export const projectFiles: Readonly<Record<string, object>> = {
  "k8s/settings.yaml": { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" } },
  "edge.kubeconfig": {
    clusters: [{ name: "edge", cluster: { server: "https://edge.invalid" } }],
    users: [{ name: "edge", user: { token: "placeholder" } }],
    contexts: [{ name: "edge", context: { cluster: "edge", user: "edge" } }],
  },
  "fleet.lock.json": emptyLock,
  "fleet-facts.json": {
    version: 1,
    gatheredAt: "2026-11-30T10:00:00Z",
    clusters: { eu1: capacity, eu2: capacity, us1: capacity },
  },
};

const placeholder = "a-placeholder-that-is-long-enough-for-a-key";

/** The settings for which the placeholder is invalid. */
const settings = {
  "keelson:defaults": "recommended",
  sshFrom: "203.0.113.7/32",
  bundleKey: generateKeyPairSync("ed25519").publicKey.export({ type: "spki", format: "pem" }),
  image: "ghcr.io/acme/web:1.4.2",
  kubeconfigs: { eu1: placeholder, eu2: placeholder, us1: placeholder },
};

const outputsByType: Readonly<Record<string, object>> = {
  ...cloudOutputs,
  "proxmoxve:index/vmLegacy:VmLegacy": { ipv4Addresses: [["127.0.0.1"], ["192.0.2.30"]] },
  "pulumi:pulumi:StackReference": {
    outputs: { kubeconfig: placeholder, digestKey: placeholder, profile: { kubernetes: "1.35" } },
    secretOutputNames: [],
  },
};

/** A stack with the recommended defaults, and a value for each setting that the program requires. */
export function stackFor(program: string): MockStackOptions {
  const required = [...program.matchAll(/\.require(?:Secret)?\("(\w+)"\)/g)];
  return {
    config: { ...Object.fromEntries(required.map(([, key = ""]) => [key, placeholder])), ...settings },
    // For keelson's own resources, the placeholders of mockStack must be enough.
    outputs: ({ type }) => (type.startsWith("keelson:") ? undefined : outputsByType[type]),
  };
}
