import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type CloudReport, examineClouds } from "../../cli/doctor/clouds.ts";

const link = "https://google.invalid/compute/v1/projects/p/zones/z";
const arn = "arn:aws:eks:r:0:nodegroup/c";

/** For each cloud: the stack state, what its CLI lists, and the command that deletes the orphaned resource. */
const rows = {
  hcloud: {
    state: { id: "1" },
    tool: "hcloud",
    asked: "server",
    listed: [
      { id: 1, name: "a" },
      { id: 2, name: "b" },
    ],
    fix: "hcloud server delete 2",
  },
  openstack: {
    state: { id: "1" },
    tool: "openstack",
    asked: "server",
    listed: [
      { ID: "1", Name: "a" },
      { ID: "a b", Name: "b" },
    ],
    fix: "openstack server delete 'a b'",
  },
  aws: {
    state: { outputs: { arn: `${arn}/a/1`, region: "r" } },
    tool: "aws",
    asked: "get-resources",
    listed: [{ ResourceARN: `${arn}/a/1` }, { ResourceARN: `${arn}/b/2` }],
    fix: "aws eks delete-nodegroup --cluster-name c --nodegroup-name b --region r",
  },
  gcp: {
    state: { id: "projects/p/zones/z/instances/a", outputs: { project: "p" } },
    tool: "gcloud",
    asked: "instances",
    listed: ["a", "b"].map((name) => ({ name, zone: link, selfLink: `${link}/instances/${name}` })),
    fix: "gcloud compute instances delete b --zone z --project p",
  },
  azure: {
    state: { id: "/subscriptions/s/group/a" },
    tool: "az",
    asked: "resource",
    listed: [
      { id: "/subscriptions/s/GROUP/a", name: "a" },
      { id: "/GROUP/b", name: "b" },
    ],
    fix: "az resource delete --ids /GROUP/b --subscription s",
  },
};

describe("keelson doctor for clouds", () => {
  const { PATH } = process.env;
  let directory: string;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "keelson-doctor-"));
    // Keeps any real cloud CLI off the PATH.
    process.env["PATH"] = directory;
  });

  afterEach(async () => {
    process.env["PATH"] = PATH;
    await rm(directory, { recursive: true });
  });

  const install = (tool: string, script: string): Promise<void> =>
    writeFile(join(directory, tool), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const examine = (deployment: object): Promise<readonly CloudReport[]> =>
    examineClouds({
      exported: JSON.stringify({ deployment }),
      directory,
      stack: () => Promise.resolve("organization/shop/prod"),
      signal: new AbortController().signal,
    });

  for (const [cloud, { state, tool, asked, listed, fix }] of Object.entries(rows)) {
    it(`reports a resource that ${tool} lists with the stack's tag but the state lacks`, async () => {
      await install(
        tool,
        `case "$*" in *${asked}*shop-prod*) echo '${JSON.stringify(listed)}';; *) echo '[]';; esac`,
      );

      const [report] = await examine({ resources: [{ type: `${cloud}:a:B`, ...state }] });

      assert.deepEqual(
        report?.problems.map((each) => each.fix?.split(": ")[1]),
        [fix],
      );
    });
  }

  for (const [tool, fix] of [
    ["hcloud", "load-balancer delete 2"],
    ["openstack", "loadbalancer delete --cascade 2"],
  ] as const) {
    it(`reports an orphaned load balancer that ${tool} lists`, async () => {
      await install(tool, `case "$1" in load*) echo '[{"id":2,"name":"b"}]';; *) echo '[]';; esac`);

      const [report] = await examine({ resources: [{ type: `${tool}:a:LoadBalancer`, id: "1" }] });

      assert.equal(report?.problems[0]?.fix?.split(": ")[1], `${tool} ${fix}`);
    });
  }

  describe("in an AWS network", () => {
    const outputs = { arn: "arn:aws-cn:ec2:r:7:any", region: "r", vpcId: "vpc-1" };
    const vpc = { type: "aws:ec2/vpc:Vpc", urn: "vpc", id: "vpc-1", outputs };
    const subnet = {
      type: "aws:ec2/subnet:Subnet",
      urn: "subnet",
      id: "subnet-1",
      outputs,
      dependencies: ["vpc"],
    };
    const ownGroup = { type: "aws:ec2/securityGroup:SecurityGroup", id: "sg-1", dependencies: ["vpc"] };
    const interfaces = [
      { description: "aws-K8S-i-1", status: "available" },
      { instance: "i-2" },
      { description: "ELB a1b2" },
      { description: "ELB net/web/3" },
      { description: "Interface for NAT Gateway nat-4" },
      { description: "VPC Endpoint Interface vpce-5" },
      { description: "RDSNetworkInterface" },
    ].map((each, index) => ({
      id: `eni-${index}`,
      status: "in-use",
      description: "",
      instance: "",
      ...each,
    }));
    const groups = [1, 2].map((number) => ({ GroupId: `sg-${number}`, GroupName: `k8s-elb-${number}` }));

    beforeEach(() =>
      install(
        "aws",
        `case "$*" in
          *network-interfaces*subnet-1*) echo '${JSON.stringify(interfaces)}';;
          *security-groups*vpc-1*) echo '${JSON.stringify(groups)}';;
          *) echo '[]';;
        esac`,
      ),
    );

    it("lists what blocks its deletion, with the command that deletes the owner", async () => {
      const [report] = await examine({ resources: [vpc, subnet, ownGroup] });

      assert.deepEqual(
        report?.problems.map(({ fix }) => fix?.split(": aws ").at(-1)),
        [
          "ec2 delete-network-interface --network-interface-id eni-0 --region r",
          "ec2 terminate-instances --instance-ids i-2 --region r",
          "elb delete-load-balancer --load-balancer-name a1b2 --region r",
          "elbv2 delete-load-balancer --load-balancer-arn arn:aws-cn:elasticloadbalancing:r:7:loadbalancer/net/web/3 --region r",
          "ec2 delete-nat-gateway --nat-gateway-id nat-4 --region r",
          "ec2 delete-vpc-endpoints --vpc-endpoint-ids vpce-5 --region r",
          "Delete or move the resource that it belongs to, which its description names",
          "ec2 delete-security-group --group-id sg-2 --region r",
        ],
      );
      assert.match(report.problems[0]?.message ?? "", /blocks the deletion of subnet subnet-1/);
    });

    it("reports nothing while a cluster of the stack runs there", async () => {
      const cluster = { type: "aws:eks/cluster:Cluster", id: "cloud", dependencies: ["subnet"] };

      assert.deepEqual(await examine({ resources: [vpc, subnet, cluster] }), [
        { cloud: "aws", problems: [] },
      ]);
    });
  });

  it("reports an interrupted creation, even without the cloud's CLI", async () => {
    const resource = { type: "hcloud:a:Server", inputs: { name: "edge-cp1-1a" } };

    const reports = await examine({ pending_operations: [{ type: "creating", resource }] });

    assert.partialDeepStrictEqual(reports, [
      { problems: [{ where: "Server edge-cp1-1a" }], unasked: '"hcloud" is not installed' },
    ]);
  });

  it("queries the project's clouds after a destroy, and reports a failed query", async () => {
    await writeFile(join(directory, "package.json"), '{ "dependencies": { "@pulumi/hcloud": "1" } }');
    await install("hcloud", "echo no token >&2; exit 1");

    assert.deepEqual(await examine({}), [
      { cloud: "hcloud", problems: [], unasked: '"hcloud" failed: no token', isUnfinished: false },
    ]);
  });
});
