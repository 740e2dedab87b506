import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { emptyLock, parseFleetFacts, serializeLock } from "../../../fleet/index.ts";
import { appAnswers } from "../../support/clouds/cloud-cluster.ts";
import { CloudMachines } from "../../support/clouds/cloud-machines.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { EksService } from "../../support/clouds/eks-service.ts";
import { HetznerApi } from "../../support/clouds/hetzner-api.ts";
import { OpenstackApi } from "../../support/clouds/openstack-api.ts";
import { openstackPlugin } from "../../support/clouds/openstack-plugin.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

describeLong("one fleet of a local cluster, Hetzner, OpenStack and EKS", () => {
  let hetzner: HetznerApi;
  let openstack: OpenstackApi;
  let eks: EksService;
  let stack: CloudStack;
  let lock: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    hetzner = await HetznerApi.start(new CloudMachines("fleet-hetzner"));
    openstack = await OpenstackApi.start(new CloudMachines("fleet-openstack"));
    eks = new EksService();
    const env = {
      ...openstack.env,
      ...(await eks.start()),
      ...hetzner.env,
      PATH: await openstackPlugin(),
    };
    stack = await CloudStack.open("test/e2e/programs/cloud-fleet", env);
    lock = join(await mkdtemp(join(tmpdir(), "keelson-clouds-")), "fleet.lock.json");
    await writeFile(lock, serializeLock(emptyLock));
    await stack.set({ lock });
  });

  after(async () => {
    for (const cloud of [hetzner, openstack, eks]) await cloud.stop();
    await stack.forget();
    await rm(join(lock, ".."), { recursive: true });
  });

  it("is created by one up, and gets a release in waves", async () => {
    await stack.up();
    eks.tokens.expireAll();

    succeed(await stack.keelson("fleet", "up", "--lock", lock));

    for (const address of [
      await stack.output<string>("localAddress"),
      hetzner.server("hetzner").address,
      openstack.server("openstack").address,
      ...eks.workers,
    ])
      await appAnswers(address);
  });

  it("has providers, regions and prices among its facts", async () => {
    const { clusters } = parseFleetFacts(
      succeed(await stack.keelson("fleet", "facts", "--lock", lock)).stdout,
    );

    assert.partialDeepStrictEqual(clusters, {
      hetzner: { provider: "hetzner", region: "fsn1" },
      openstack: { provider: "openstack", region: "RegionOne" },
      local: {},
    });
    assert.ok(clusters["hetzner"]!.price!.cpuHour < clusters["eks"]!.price!.cpuHour);
  });

  it("leaves all clouds empty", async () => {
    succeed(await stack.pulumi("destroy", "--yes"));

    assert.deepEqual([...hetzner.list(), ...openstack.list(), ...eks.made.keys()], []);
  });
});
