import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { aws } from "../../../stacks/clouds/aws/index.ts";
import { azure } from "../../../stacks/clouds/azure/index.ts";
import { shapeDigest } from "../../../stacks/clouds/common.ts";
import { gcp } from "../../../stacks/clouds/gcp/index.ts";
import { hetzner } from "../../../stacks/clouds/hetzner/index.ts";
import { openstack } from "../../../stacks/clouds/openstack/index.ts";
import type { Hosts } from "../../../stacks/components/hosts/machines.ts";
import { CloudCluster } from "../../../stacks/index.ts";
import { type MockedRun, mockedRun, stateAfter } from "../../support/clouds/mocked-runs.ts";

const base = { size: "small", sshFrom: ["203.0.113.7/32"], price: 1 };
const balanced = { loadBalancer: { ports: { 80: 30_080 } }, maxSurge: 1 };
const inZones = (prefix: string, letters: string): string[] => letters.split("").map((each) => prefix + each);
const onAws = (letters: string, more = {}) =>
  aws({ ...base, zones: inZones("eu-central-1", letters), ...more });
const onGcp = (letters: string, more = {}) =>
  gcp({ ...base, zones: inZones("europe-west3-", letters), ...more });
const onAzure = (more = {}) => azure({ ...base, location: "swedencentral", ...more });
const onHetzner = (more = {}) => hetzner({ ...base, ...more });
const onOpenstack = (more = {}) => openstack({ ...base, image: "debian", ...more });

const cluster = (plane: Hosts, pool?: Hosts) => () =>
  new CloudCluster("edge", {
    controlPlane: { hosts: plane },
    pools: pool ? { general: { hosts: pool } } : {},
  });
const names = (run: MockedRun, type: string): string[] => run.all(type).map(({ name }) => name);

describe("a pool that moves on Google Cloud", () => {
  const backends = (run: MockedRun): string[] =>
    (
      pulumi.runtime.unwrapRpcSecret(run.all("BackendService")[0]!.inputs["backends"]) as { group: string }[]
    ).map(({ group }) => group.replace(/^edge-general-80-europe-west3-(.*)-id$/, "$1"));
  const network = (subnet: pulumi.Input<string>) => ({ network: { id: "vpc", cidr: "10.1.0.0/16", subnet } });

  it("keeps its former zone as a backend until a later run finds that zone empty", async () => {
    const state = await stateAfter(cluster(onGcp("a"), onGcp("a", balanced)));
    const moved = cluster(onGcp("a"), onGcp("b", balanced));

    const first = await mockedRun(moved, { state });
    const resumed = await mockedRun(moved, { state: [...state, ...first.state.filter(isNewIn(state))] });
    const later = await mockedRun(moved, { state: first.state });

    assert.deepEqual([first, resumed, later].map(backends), [["b", "a"], ["b", "a"], ["b"]]);
    assert.deepEqual(names(later, "NetworkEndpointGroup"), ["edge-general-80-europe-west3-b"]);
  });

  const forms: Readonly<Record<string, (name: string) => pulumi.Input<string>>> = {
    "a string": (name) => name,
    "an Output": (name) => pulumi.output(`projects/p/regions/europe-west3/subnetworks/${name}`),
    "a secret": (name) => pulumi.secret(name),
  };
  for (const [form, inputOf] of Object.entries(forms))
    it(`keeps the group of its former subnetwork, and then the name of the new one, given as ${form}`, async () => {
      const inSubnet = (name: string) =>
        cluster(onGcp("a", network("one")), onGcp("a", { ...balanced, ...network(inputOf(name)) }));
      const state = await stateAfter(inSubnet("one"));

      const first = await mockedRun(inSubnet("two"), { state });
      const later = await mockedRun(inSubnet("two"), { state: first.state });
      const last = await mockedRun(inSubnet("two"), { state: later.state });

      const [next = "", former] = backends(first);
      assert.match(next, /^a-[\da-f]{5}$/);
      assert.deepEqual([former, backends(later), backends(last)], ["a", [next], [next]]);
      assert.deepEqual(first.all("NetworkEndpointGroup")[0]?.ignored, ["subnetwork"]);
      for (const type of ["NetworkEndpoint", "BackendService"])
        assert.ok(first.all(type)[0]?.dependsOn.includes(`edge-general-80-europe-west3-${next}`), type);
    });

  it("keeps a group that an earlier version has named after its subnetwork", async () => {
    const program = cluster(onGcp("a", network("one")), onGcp("a", { ...balanced, ...network("two") }));
    const own = `a-${shapeDigest({ subnetwork: "two" })}`;
    const state = JSON.stringify(await stateAfter(program)).replaceAll(
      "80-europe-west3-a",
      `80-europe-west3-${own}`,
    );

    const run = await mockedRun(program, { state: JSON.parse(state) as MockedRun["state"] });

    assert.deepEqual(backends(run), [own]);
  });

  it("needs no subnetwork for the zone that it leaves", async () => {
    const only = (letter: string) => ({ network: { subnets: { [`europe-west3-${letter}`]: letter } } });
    const inZone = (letter: string) =>
      cluster(onGcp("c", network("c")), onGcp(letter, { ...balanced, ...only(letter) }));

    const run = await mockedRun(inZone("b"), { state: await stateAfter(inZone("a")) });

    assert.deepEqual([run.error, backends(run)], ["", ["b", "a"]]);
  });
});

describe("machines that move on AWS", () => {
  const subnets = (run: MockedRun): unknown => run.all("LoadBalancer")[0]?.inputs["subnets"];

  it("never take a subnet from their load balancer, which the provider would replace", async () => {
    const moved = cluster(onAws("c"), onAws("b", balanced));

    const first = await mockedRun(moved, {
      state: await stateAfter(cluster(onAws("c"), onAws("a", balanced))),
    });
    const later = await mockedRun(moved, { state: first.state });

    const both = ["edge-eu-central-1b-id", "edge-eu-central-1a-id"];
    assert.deepEqual([subnets(first), subnets(later)], [both, both]);
  });

  it("leave their load balancer one subnet per zone of an existing VPC", async () => {
    const vpc = { id: "vpc", cidr: "10.1.0.0/16", subnet: "c1" };
    const inSubnets = (...ids: string[]) => {
      const network = { subnets: Object.fromEntries(ids.map((id) => [`eu-central-1${id[0]}`, id])) };
      return cluster(
        onAws("c", { network: vpc }),
        onAws(ids.map((id) => id[0]).join(""), { ...balanced, network }),
      );
    };
    const lookups = {
      getSubnet: ({ id }: Record<string, unknown>) => ({ availabilityZone: `eu-central-1${String(id)[0]}` }),
    };

    const run = await mockedRun(inSubnets("b2"), { state: await stateAfter(inSubnets("a1", "b1")), lookups });

    assert.deepEqual(subnets(run), ["b2", "a1"]);
  });

  it("keep the subnet of a control plane machine when another zone is listed first", async () => {
    const run = await mockedRun(cluster(onAws("ba")), { state: await stateAfter(cluster(onAws("a"))) });

    assert.deepEqual(names(run, "Subnet"), ["edge-eu-central-1a"]);
  });
});

describe("a control plane", () => {
  const three = { count: 3 };
  const refused: Readonly<Record<string, readonly [Hosts, Hosts, RegExp]>> = {
    "zone on AWS": [
      onAws("a"),
      onAws("b"),
      /cp1 is in "eu-central-1a"\nKeep "eu-central-1a" in the control plane's zones/,
    ],
    "zone for one of three machines": [
      onAws("abc", three),
      onAws("ab", three),
      /data, and cp3 is in "eu-central-1c"\n/,
    ],
    "region behind a bastion": [
      onGcp("a", { bastion: true }),
      onGcp("", { zones: ["us-east1-b"], bastion: true }),
      /to "us-east1-b"/,
    ],
    "region on Azure": [onAzure(), onAzure({ location: "eastus" }), /location back to "swedencentral"/],
    "zone on Azure": [onAzure({ zones: ["1"] }), onAzure({ zones: ["2"] }), /Keep "1"/],
    "location on Hetzner": [
      onHetzner(),
      onHetzner({ location: "nbg1", ...three }),
      /location back to "fsn1"/,
    ],
    "zone on OpenStack": [onOpenstack({ zones: ["a"] }), onOpenstack({ zones: ["b"] }), /Keep "a"/],
    "region on OpenStack": [
      onOpenstack({ region: "one" }),
      onOpenstack({ region: "two" }),
      /region back to "one"/,
    ],
  };
  for (const [what, [before, after, message]] of Object.entries(refused)) {
    it(`is refused another ${what}, before any cloud resource is declared`, async () => {
      const run = await mockedRun(cluster(after), { state: await stateAfter(cluster(before)) });

      assert.match(run.error, message);
      assert.deepEqual(
        run.state.filter(({ type }) => !/^(keelson|pulumi):/.test(type)),
        [],
      );
    });
  }

  const accepted: Readonly<Record<string, readonly [Hosts, Hosts]>> = {
    "grow into more zones": [onGcp("b"), onGcp("abc", three)],
    "give up the zones of the machines that it removes": [onAws("abc", three), onAws("a")],
    "get zones after Azure has placed its first machine": [
      onAzure(),
      onAzure({ zones: ["1", "2"], ...three }),
    ],
  };
  for (const [what, [before, after]] of Object.entries(accepted)) {
    it(`may ${what}`, async () => {
      const run = await mockedRun(cluster(after), { state: await stateAfter(cluster(before)) });

      assert.equal(run.error, "");
    });
  }

  it("may stay in several Hetzner locations", async () => {
    const [first, others] = [onHetzner(), onHetzner({ location: "nbg1", ...three })];
    const state = await stateAfter(cluster(first));
    const grown = [...state, ...(await stateAfter(cluster(others))).filter(isNewIn(state))];

    assert.equal((await mockedRun(cluster(others), { state: grown })).error, "");
  });
});

function isNewIn(state: MockedRun["state"]): (resource: MockedRun["state"][number]) => boolean {
  return ({ urn }) => !state.some((each) => each.urn === urn);
}
