import assert from "node:assert/strict";
import { type MockedEngine, mockEngine, type Registered } from "../engine/mocked-engine.ts";
import { refusalsOf } from "./api-rules.ts";

export const [publicIp, privateIp] = ["198.51.100.1", "10.0.0.5"];

/** What the clouds and keelson's provider add to the inputs. */
export const cloudOutputs = {
  "keelson:index:SshKey": { privateKey: "private key", publicKey: "public key", defaults: 1 },
  "keelson:index:AdminAccess": { kubeconfig: "lasting" },
  "keelson:index:ControlPlane": {
    kubeconfig: `clusters: [{ cluster: { server: "https://${privateIp}:6443" } }]`,
  },
  "hcloud:index/server:Server": { ipv4Address: publicIp, networks: [{ ip: privateIp }] },
  "hcloud:index/loadBalancer:LoadBalancer": { ipv4: "198.51.100.9" },
  "openstack:networking/port:Port": { allFixedIps: [privateIp] },
  "openstack:networking/floatingIp:FloatingIp": { address: publicIp },
  "aws:ec2/instance:Instance": { publicIp: "198.51.100.2", privateIp, availabilityZone: "eu-central-1a" },
  "aws:ec2/eip:Eip": { publicIp },
  "aws:ec2/launchTemplate:LaunchTemplate": { latestVersion: 1 },
  "aws:lb/loadBalancer:LoadBalancer": { dnsName: "balancer.invalid" },
  "aws:eks/nodeGroup:NodeGroup": {
    nodeGroupName: "group",
    resources: [{ autoscalingGroups: [{ name: "asg" }] }],
  },
  "gcp:compute/address:Address": { address: publicIp },
  "gcp:compute/globalAddress:GlobalAddress": { address: "198.51.100.9" },
  "gcp:container/nodePool:NodePool": { name: "pool" },
  "aws:iam/role:Role": { arn: "arn" },
  "aws:eks/cluster:Cluster": {
    name: "cloud-1",
    endpoint: "https://eks.invalid",
    certificateAuthority: { data: "ca" },
  },
  "gcp:compute/instance:Instance": {
    project: "acme",
    name: "instance",
    networkInterfaces: [{ networkIp: privateIp, accessConfigs: [{ natIp: publicIp }] }],
  },
  "gcp:serviceaccount/account:Account": { project: "acme", email: "nodes@acme" },
  "gcp:container/cluster:Cluster": {
    project: "acme",
    endpoint: publicIp,

    masterAuth: { clusterCaCertificate: "ca" },
  },
  "azure:network/publicIp:PublicIp": { ipAddress: publicIp },
  "azure:network/networkInterface:NetworkInterface": { privateIpAddress: privateIp },
  "azure:authorization/userAssignedIdentity:UserAssignedIdentity": {
    clientId: "client",
    principalId: "principal",
  },
  "azure:containerservice/kubernetesCluster:KubernetesCluster": {
    kubeConfigRaw: "lasting",
    oidcIssuerUrl: "issuer",
  },
};

/** Resets Pulumi's mocks for each test of the calling suite. `more` overrides the outputs of some types. */
export function mockedClouds(more: Readonly<Record<string, object>> = {}): {
  readonly valueOf: MockedEngine["valueOf"];
  readonly manifests: MockedEngine["manifests"];
  readonly manifest: MockedEngine["manifest"];
  readonly warnings: () => readonly string[];
  readonly all: (type: string) => readonly Registered[];
  /** Asserts that the first resource of a type has these inputs, among others. */
  readonly has: (type: string, inputs: object) => void;
  /** Makes the cloud answer these lookups. */
  readonly answer: (lookups: MockedEngine["lookups"]) => void;
} {
  let engine: MockedEngine;
  beforeEach(async () => {
    engine = await mockEngine({ remembered: { ...cloudOutputs, ...more } });
  });
  afterEach(() => {
    engine.close();
    assert.deepEqual(engine.registered.flatMap(refusalsOf), [], "the clouds must accept every resource");
  });
  const all = (type: string): readonly Registered[] =>
    engine.registered
      .filter((each) => each.type.endsWith(`:${type}`))
      .toSorted((a, b) => a.name.localeCompare(b.name));
  return {
    valueOf: (output) => engine.valueOf(output),
    manifests: (app) => engine.manifests(app),
    manifest: (kind, app) => engine.manifest(kind, app),
    all,
    warnings: () => engine.warnings,
    answer: (lookups) => void Object.assign(engine.lookups, lookups),
    has(type, inputs) {
      assert.partialDeepStrictEqual(all(type)[0]?.inputs, inputs);
    },
  };
}
