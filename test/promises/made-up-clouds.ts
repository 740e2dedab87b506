import { kubeClient } from "../../internal/kube/client.ts";
import type { Harness } from "../stacks/provider/support/harness.ts";
import { startApiServer } from "../support/kube/api-server.ts";
import { FakeRunner } from "../support/ssh/fake-runner.ts";

/** What stands in recorded states where the API of the managed cluster is; a test puts its own server there. */
const recorded = { server: "https://eks.invalid", authority: "bWFuYWdlZCBjbHVzdGVyJ3MgQ0E=" };

/** What the managed cluster's API serves. */
const resources = ["ServiceAccount", "Secret", "ClusterRoleBinding"].map((kind) => ({
  kind,
  name: `${kind.toLowerCase()}s`,
  namespaced: !kind.startsWith("Cluster"),
  verbs: ["get", "patch"],
}));

/** The clouds of a recorded program: what they add to the inputs of their resources, and the API of a managed cluster. */
export interface MadeUpClouds {
  readonly outputsOf: (type: string, name: string) => object;
  /** Points a recorded text at the running API server. */
  readonly toLive: (text: string) => string;
  readonly toRecorded: (text: string) => string;
  /** Lets the provider's delivery reach the managed cluster's API. */
  readonly attach: (harness: Harness) => void;
  readonly stop: () => Promise<void>;
}

export async function startClouds(): Promise<MadeUpClouds> {
  const token = Buffer.from("made-up token").toString("base64");
  const api = await startApiServer(() => ({ body: { resources, items: [], data: { token } } }));
  const server = `https://127.0.0.1:${api.port}`;
  const authority = Buffer.from(api.certificate).toString("base64");
  const outputsOf = (type: string, name: string): object => {
    const last = name.includes("general") ? 21 : 11;
    const byType: Readonly<Record<string, object>> = {
      "hcloud:index/server:Server": {
        ipv4Address: `198.51.100.${last}`,
        networks: [{ ip: `10.0.0.${last}` }],
      },
      "aws:iam/role:Role": { arn: "arn" },
      "aws:eks/nodeGroup:NodeGroup": { nodeGroupName: "group" },
      "aws:eks/cluster:Cluster": { name, endpoint: server, certificateAuthority: { data: authority } },
    };
    return byType[type] ?? {};
  };
  return {
    outputsOf,
    toLive: (text) => text.replaceAll(recorded.server, server).replaceAll(recorded.authority, authority),
    toRecorded: (text) => text.replaceAll(server, recorded.server).replaceAll(authority, recorded.authority),
    attach: ({ world: { delivery } }) => {
      const others = delivery.connect;
      const connect: typeof others = (access) =>
        access.kubeconfig.includes(server) ? kubeClient(access) : others(access);
      Object.assign(delivery, { connect });
    },
    stop: api.stop,
  };
}

/** Lets every machine of a cloud accept the first login. */
export function bootMachines({ world }: Harness): void {
  const openPool = world.openPool.bind(world);
  world.openPool = (...args) => ({
    ...openPool(...args),
    get: (name) =>
      new FakeRunner(name, [
        ["true", ""],
        [/^ip -brief/, "eth1 UP 10.0.0.11/32 10.0.0.21/32"],
      ]),
  });
}
