/**
 * keelson's provider for clouds whose machines and API servers exist only as records. Every resource keeps its checks and
 * its diff, which order the cloud's changes. Those that would connect to something succeed at once.
 */
import { defaultKubernetes } from "../../../clusters/kubernetes-versions.ts";
import { text } from "../../../internal/kube/model/fields.ts";
import type { AnyResource, Call } from "../../../stacks/provider/core/resource.ts";
import { resources } from "../../../stacks/provider/resources/index.ts";
import { runProvider } from "../../../stacks/provider/run.ts";

const offline = new Set(["keelson:index:SshKey", "keelson:index:ClusterIdentity"]);

function withoutHosts(resource: AnyResource): AnyResource {
  const outputsOf = ({ operation }: Call, inputs: unknown): Record<string, unknown> => {
    const all = {
      address: text(inputs, "connection.address"),
      kubernetes: text(inputs, "cluster.kubernetes") || defaultKubernetes,
      kubeconfig: 'clusters: [{ cluster: { server: "https://127.0.0.1:6443" } }]',
      // The state has a set's credentials only among its outputs.
      access: text(inputs, "access"),
      ...{ caCertificate: "ca", facts: {}, pins: {}, services: {}, pending: [] },
    };
    return Object.fromEntries(
      Object.entries(all).filter(([key]) => !operation.preview && resource.outputs.includes(key)),
    );
  };
  return {
    ...resource,
    create: (call, inputs) => Promise.resolve({ outputs: outputsOf(call, inputs) }),
    update: (call, inputs) => Promise.resolve(outputsOf(call, inputs)),
    read: () => Promise.resolve("unchanged"),
    delete: () => Promise.resolve(),
  };
}

await runProvider(
  resources.map((resource) => (offline.has(resource.type) ? resource : withoutHosts(resource))),
);
