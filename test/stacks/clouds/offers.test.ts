import assert from "node:assert/strict";
import { AksCluster } from "../../../stacks/clouds/aks/index.ts";
import { aws } from "../../../stacks/clouds/aws/index.ts";
import { azure } from "../../../stacks/clouds/azure/index.ts";
import { EksCluster } from "../../../stacks/clouds/eks/index.ts";
import { gcp } from "../../../stacks/clouds/gcp/index.ts";
import { GkeCluster } from "../../../stacks/clouds/gke/index.ts";
import { hetzner } from "../../../stacks/clouds/hetzner/index.ts";
import type { Hosts } from "../../../stacks/components/hosts/machines.ts";
import { CloudCluster } from "../../../stacks/index.ts";
import type { MockedEngine } from "../../support/engine/mocked-engine.ts";
import { mockedRun } from "../../support/clouds/mocked-runs.ts";

const east = (letters: string): string[] => letters.split("").map((letter) => `us-east-1${letter}`);
const belgium = (letters: string): string[] => letters.split("").map((letter) => `europe-west1-${letter}`);

/** Each cloud has "common" everywhere, "rare" in one place, and no other size. */
const lookups: MockedEngine["lookups"] = {
  getInstanceTypeOfferings: ({ filters }) => ({
    locations: east({ common: "abe", rare: "b" }[(filters as [{ values: [string] }])[0].values[0]] ?? ""),
  }),
  getAvailabilityZones: () => ({
    names: ["us-east-1-bos-1a", ...east("abe")],
    zoneIds: ["use1-bos1-az1", "use1-az1", "use1-az2", "use1-az3"],
  }),
  getZones: ({ region }) => ({ names: region === "europe-west1" ? belgium("bcd") : [] }),
  getMachineTypes: ({ zone, filter }) => ({
    machineTypes: ["common", ...(zone === "europe-west1-d" ? ["rare"] : [])]
      .filter((name) => filter === `name = "${name}"`)
      .map((name) => ({ name })),
  }),
  getLocation: ({ location }) => ({
    zoneMappings: location === "westus" ? [] : [{ logicalZone: "1" }, { logicalZone: "2" }],
  }),
  getServerType: ({ name }) => ({
    locations: [
      { name: "fsn1", available: name === "common" },
      { name: "nbg1", available: true },
    ],
  }),
};

const base = { size: "common", sshFrom: ["203.0.113.7/32"], price: 1 };
const machines = (plane: Hosts, pool?: Hosts) => () =>
  new CloudCluster("edge", {
    controlPlane: { hosts: plane },
    pools: pool ? { general: { hosts: pool } } : {},
  });
const onAws = (size: string, letters: string) => machines(aws({ ...base, size, zones: east(letters) }));
const onGcp = (size: string, zones: string[]) => machines(gcp({ ...base, size, zones }));
const onAzure = (location: string, zones: string[]) => machines(azure({ ...base, location, zones }));
const onHetzner = (pool: object) => machines(hetzner(base), hetzner({ ...base, ...pool }));
const managed = (pool: object) =>
  ({ kubernetes: "1.35", pools: { general: { ...{ size: "common", price: 1 }, ...pool } } }) as const;
const eks =
  (letters: string, pool = {}) =>
  () =>
    new EksCluster("edge", { ...managed(pool), zones: east(letters) });
const gke =
  (letters: string, pool = {}) =>
  () =>
    new GkeCluster("edge", { ...managed(pool), zones: belgium(letters) });
const aks = (zones: string[]) => () => new AksCluster("edge", { ...managed({}), location: "eastus", zones });

const failing = (message: string): MockedEngine["lookups"] => {
  const fail = (): never => {
    // The SDK reads the details of a gRPC error.
    throw Object.assign(new Error(message), { details: message });
  };
  return Object.fromEntries(Object.keys(lookups).map((name) => [name, fail]));
};

describe("the preview of a cloud program", () => {
  const refused: Readonly<Record<string, readonly [() => unknown, RegExp]>> = {
    "a size that the zone lacks on AWS": [
      onAws("rare", "a"),
      /not available in "us-east-1a"\n.*: "us-east-1b"$/,
    ],
    "a misspelled size on AWS": [onAws("comon", "a"), /describe-instance-type-offerings .* us-east-1"$/],
    "a size that the zone lacks on Google Cloud": [onGcp("rare", belgium("b")), /: "europe-west1-d"$/],
    "a zone that Google Cloud lacks": [
      onGcp("common", belgium("a")),
      /no such zone\nChoose zones from "europe-west1-b"/,
    ],
    "a region that Google Cloud lacks": [onGcp("common", ["europe-west99-a"]), /name of the region/],
    "a zone that Azure lacks": [
      onAzure("eastus", ["1", "3"]),
      /Cannot use "3" .*\nChoose zones from "1", "2"/,
    ],
    "workers that are sold out at Hetzner": [onHetzner({ size: "rare" }), /in "fsn1"\n.*: "nbg1"$/],
    "a control plane that is sold out at Hetzner": [
      machines(hetzner({ ...base, size: "rare" })),
      /: "nbg1"$/,
    ],
    "a zone without EKS": [
      eks("ae"),
      /"us-east-1e" .* no control planes there\n.* from "us-east-1a", "us-east-1b"$/,
    ],
    "a zone that does not exist for EKS": [eks("ah"), /"us-east-1h" .* no such zone/],
    "a size that a zone of EKS lacks": [
      eks("ab", { size: "rare" }),
      /in "us-east-1a"\n.*set the pool's zones .*: "us-east-1b"$/,
    ],
    "a size that a zone of GKE lacks": [gke("cd", { size: "rare", count: 2 }), /in "europe-west1-c"/],
    "a zone that AKS lacks": [aks(["3"]), /Cannot use "3"/],
  };
  for (const [what, [program, message]] of Object.entries(refused)) {
    it(`refuses ${what}`, async () => {
      const { error, state } = await mockedRun(program, { lookups });

      assert.match(error, message);
      const ordered = state.filter(({ type }) => /^(aws|gcp|azure):.*(Instance|Machine|Cluster)$/.test(type));
      assert.deepEqual(ordered, []);
    });

    it(`passes ${what} if the stack has it already`, async () => {
      const { state, outputs } = await mockedRun(program);

      assert.equal((await mockedRun(program, { state, remembered: outputs, lookups })).error, "");
    });

    // Every Hetzner token may list server types.
    if (!what.includes("Hetzner")) {
      it(`passes ${what} if the account may not look it up`, async () => {
        assert.equal((await mockedRun(program, { lookups: failing("UnauthorizedOperation") })).error, "");
      });
    }
  }

  const accepted = {
    "a size where AWS has it": onAws("rare", "b"),
    "a custom machine type, which Google Cloud does not list": onGcp("n2-custom-4-8192", belgium("b")),
    "an EKS pool in the one zone that has its size": eks("ab", { size: "rare", zones: east("b") }),
    "workers where Hetzner has them": onHetzner({ size: "rare", location: "nbg1" }),
  };
  for (const [what, program] of Object.entries(accepted)) {
    it(`accepts ${what}`, async () => {
      assert.equal((await mockedRun(program, { lookups })).error, "");
    });
  }

  const changes = {
    "one more worker of a size that is sold out": [
      onHetzner({ size: "rare" }),
      onHetzner({ size: "rare", count: 2 }),
    ],
    "workers that move to where their size is sold out": [
      onHetzner({ size: "rare", location: "nbg1" }),
      onHetzner({ size: "rare" }),
    ],
    "a control plane's new size that its actual zone lacks": [onAws("common", "a"), onAws("rare", "ba")],
    "a new size of a managed pool": [gke("b"), gke("b", { size: "rare" })],
  } as const;
  for (const [what, [before, after]] of Object.entries(changes)) {
    it(`refuses ${what}`, async () => {
      const { state, outputs } = await mockedRun(before);

      const { error } = await mockedRun(after, { state, remembered: outputs, lookups });

      assert.match(error, /Cannot use the size "rare"/);
    });
  }

  it("passes a managed cluster whose stack has not recorded its sizes", async () => {
    const remembered = { "keelson:index:EksCluster": { clusterId: "edge-1" } };

    assert.equal((await mockedRun(eks("ae", { size: "old" }), { remembered, lookups })).error, "");
  });

  it("warns of zones in an Azure region that lists none", async () => {
    const { error, warnings } = await mockedRun(onAzure("westus", ["1"]), { lookups });

    assert.equal(error, "");
    assert.match(warnings, /no availability zones in "westus"/);
  });

  it("names the command that enables Compute Engine", async () => {
    const disabled = failing('Error 403: "service": "compute.googleapis.com", "reason": "SERVICE_DISABLED"');

    const { error } = await mockedRun(gke("b"), { lookups: disabled });

    assert.match(error, /gcloud services enable compute\.googleapis\.com/);
  });
});
