import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { localMachines, type Machine } from "../../machines/index.ts";
import { resolve } from "../../toolchain/index.ts";
import { problemOf, upEventSchema } from "../support/event-schema.ts";
import { NewUser } from "../support/new-user.ts";
import { skipWithoutLocalMachines } from "../support/skip.ts";

const guide = readFileSync("docs/guides/first-cluster.md", "utf8");
const blocks = [...guide.matchAll(/^```(\w+)\n([\s\S]*?)^```/gm)].map(([, kind = "", text = ""]) => ({
  kind,
  text,
}));
const fleet = "guide";

describe("The guide to a first cluster, on what is committed", function () {
  this.timeout(1_200_000);
  let user: NewUser;
  let machines: readonly Machine[];

  before(async function () {
    skipWithoutLocalMachines(this);
    user = await NewUser.arrive();
    machines = await Promise.all(
      [1, 2, 3, 4, 5].map((n) => localMachines().create({ name: `${fleet}-${n}`, fleet })),
    );
    await user.write(".ssh/id_ed25519", machines[0]!.privateKey);
    await user.type(
      `export KEELSON='${pathToFileURL(process.cwd()).href}' PATH="$PATH:${(await resolve("kubectl")).directory}"`,
    );
  });

  after(async () => {
    for (const name of await localMachines().list(fleet)) await localMachines().destroy(name);
    await user.leave();
  });

  /** The reader's addresses, and an image that machines without a way to a registry have. */
  const program = (): string =>
    blocks
      .find(({ kind }) => kind === "ts")!
      .text.replace("10.0.0.11", machines[0]!.address)
      .replace("10.0.0.21", machines[1]!.address)
      .replace(/nginxinc[^"]+/, "keelson.dev/demo:1")
      .replace("  pools:", '  extraImages: ["demo"],\n  pools:');

  it("leads to an app that answers, with every command as it is written", async () => {
    let said = "";

    for (const { kind, text } of blocks) {
      if (kind === "sh") said = await user.type(text);
      else if (kind === "yaml") await user.write("platform/Pulumi.yaml", text);
      else await user.write("platform/index.ts", program());
    }

    assert.equal(said.match(/ Ready /g)?.length, 2, said);
    const url = `http://${machines[1]!.address}:30080`;
    assert.ok(said.includes(url), said);
    assert.equal((await fetch(url)).status, 200);
  });

  it("goes on with a report of the cluster and its app", async () => {
    const page = await user.type("npx keelson report >/dev/null; cat report.html");

    assert.match(page, /What is due.*Nodes of edge.*Components of shop.*any address.*Findings in shop/s);
  });

  it("shows a worker that joins on a terminal, without colours", async () => {
    await user.write(
      "platform/index.ts",
      program().replace("w1:", `w2: { address: "${machines[2]!.address}" }, w1:`),
    );

    const screen = await user.type(
      "CI= TERM=xterm NO_COLOR=1 script -qfec 'stty cols 120 rows 30; node_modules/.bin/keelson up --yes' /dev/null",
    );

    assert.match(screen, /edge\/w2 +packages +\d+s +install packages.*edge\/w2 +done .*Done/s);
    assert.doesNotMatch(screen, /\[\d+(;\d+)*m/);
  });

  it("tells programs of a worker that leaves", async () => {
    await user.write("platform/index.ts", program());

    const lines = (await user.type("npx keelson up --yes --json")).trim().split("\n");

    const events = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
    for (const event of events) assert.equal(problemOf(upEventSchema, event), undefined);
    assert.ok(events.some(({ type, host }) => type === "step" && host === "w2"));
  });

  it("ends with hosts that are free for the highly available template", async () => {
    const addresses = machines.map(({ address }) => address);
    await user.type("pulumi destroy --yes --skip-preview");

    const said =
      await user.type(`npx keelson init ../ha -t ha --control-plane ${addresses.slice(0, 3).join()} --workers ${addresses.slice(3).join()}
      cd ../ha; ln -s ../platform/node_modules .
      pulumi stack init dev; pulumi config set --secret sshKey <~/.ssh/id_ed25519; npm run preview`);

    assert.match(said, /^ +cp3: join the control plane with kubeadm$/m);
  });
});
