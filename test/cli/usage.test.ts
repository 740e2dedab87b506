import assert from "node:assert/strict";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { newKeyPair } from "../../internal/ssh/new-key.ts";
import { runCommand } from "../support/harness/command.ts";

interface Result {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

describe("The keelson executable", () => {
  let home = "";
  before(async () => {
    home = await mkdtemp(join(tmpdir(), "keelson-usage-"));
    await Promise.all(["bin", ".pulumi"].map((folder) => mkdir(join(home, folder))));
    await writeFile(join(home, ".pulumi/credentials.json"), '{"current":"file://~"}');
    await writeFile(join(home, "Pulumi.yaml"), "name: shop\n");
    // Answers `pulumi stack export --show-secrets --stack NAME` with the file of that name.
    const pulumi =
      '#!/bin/sh\n[ "$1" = version ] && echo v3.249.0 && exit\nfor last; do :; done\nexec /bin/cat "$HOME/$last.json"';
    await writeFile(join(home, "bin/pulumi"), pulumi, { mode: 0o755 });
    await writeFile(join(home, "prod.json"), stackWith("edge"));
    await writeFile(join(home, "new.json"), '{"version":3,"deployment":{}}');
    await writeFile(join(home, "odd.json"), stackWith("list"));
  });
  after(() => rm(home, { recursive: true }));

  /** Runs the command line, with `~` for the project's folder. */
  async function keelson(line: string): Promise<Result> {
    const args = line
      .split(" ")
      .filter((word) => word !== "")
      .map((word) => word.replace("~", home));
    // The cache spares every run but the first the stripping of types.
    const env = [
      "-i",
      `HOME=${home}`,
      `PATH=${join(home, "bin")}`,
      `NODE_COMPILE_CACHE=${join(home, "cache")}`,
    ];
    const { exitCode, stdout, output } = await runCommand("env", [
      ...env,
      process.execPath,
      "cli/main.ts",
      ...args,
    ]);
    return { exitCode, stdout, stderr: output.replace(stdout, "") };
  }

  for (const [line, problem, advice] of [
    ["snapshott", '"keelson": unknown command "snapshott"', "Did you mean snapshot? Run `keelson --help`"],
    [
      "logs w1 --folow",
      '"keelson logs": unknown option "--folow"',
      "Did you mean --follow? Run `keelson logs --help`",
    ],
    [
      "snapshot --no-such-option",
      '"keelson snapshot": unknown option "--no-such-option"',
      "Usage: keelson snapshot <command>. Run `keelson snapshot --help`",
    ],
  ] as const) {
    it(`answers "${line}" with two lines instead of the help`, async () => {
      const stderr = `Cannot run ${problem}\n${advice} for details [KEELSON_INVALID_INPUT]\n`;

      assert.deepEqual(await keelson(line), { exitCode: 1, stdout: "", stderr });
    });
  }

  it("suggests the subcommand of snapshot that was probably meant", async () => {
    const { stderr } = await keelson("snapshot lst -C ~ -s prod");

    assert.match(
      stderr,
      /^Warning: "lst" is read as the name of a cluster\. Did you mean `keelson snapshot list`\?/,
    );
  });

  it("names a stack that was never deployed", async () => {
    assert.match((await keelson("autoscale -C ~ -s new")).stderr, /^Cannot autoscale stack "new"/);
  });

  it("shows the commands by task if none is given, and the error after them", async () => {
    const { exitCode, stdout, stderr } = await keelson("");

    assert.deepEqual({ exitCode, stdout }, { exitCode: 1, stdout: "" });
    assert.match(stderr, /^Back up and recover:\n {2}keelson snapshot <command> /m);
    assert.match(
      stderr,
      /\n\nCannot run "keelson": a subcommand is required\n.*\[KEELSON_INVALID_INPUT\]\n$/,
    );
    assert.doesNotMatch(stderr, /keelson snapshots|^Commands:/m);
  });

  for (const [words, offered] of [
    ["snap", ["snapshot"]],
    ["snapshot l", ["list"]],
    ["autoscale --d", ["--debug"]],
  ] as const) {
    it(`completes "${words}" without deprecated names`, async () => {
      const { stdout } = await keelson(`complete -- ${words}`);

      assert.deepEqual(stdout.match(/^\S+(?=\t)/gm), offered);
    });
  }

  // The cluster has no hosts, so each command ends without a connection, and each in its own way.
  for (const [earlier, current, outcome] of [
    ["snapshot edge", "snapshot create edge", /Cannot take a snapshot/],
    ["snapshots", "snapshot list", /^No snapshots were found/],
    ["snapshots edge --verify --json", "snapshot verify edge --json", /"problem":"no snapshot was found/],
    ["autoscale --dry-run", "autoscale --preview", /Cannot autoscale stack/],
  ] as const) {
    it(`runs "${earlier}" as "${current}", with one more line on stderr`, async () => {
      const [before, now] = await Promise.all([
        keelson(`${earlier} -C ~ -s prod`),
        keelson(`${current} -C ~ -s prod`),
      ]);

      const [notice = ""] = /^Warning: `.+` is deprecated\. Use `.+` instead\.\n/.exec(before.stderr) ?? [];
      assert.notEqual(notice, "", before.stderr);
      assert.deepEqual(before, { ...now, stderr: notice + now.stderr });
      assert.match(now.stdout + now.stderr, outcome);
    });
  }

  it("does not report that there are no snapshots if it cannot read the hosts", async () => {
    const { privateKey, publicKey: hostKey } = newKeyPair();
    const connection = { address: "127.0.0.1", port: 1, user: "root", privateKey, hostKey };
    const cp1 = { role: "controlPlane", nodeName: "cp1", nodeAddress: "127.0.0.1", connection };
    await writeFile(join(home, "down.json"), stackWith("edge", { cp1 }));

    const { exitCode, stdout, stderr } = await keelson("snapshot list --json -C ~ -s down");

    assert.deepEqual([exitCode, stdout], [1, ""]);
    assert.match(stderr, /connection refused\nCannot list snapshots: none was found, but not every host/);
  });

  it("writes the recovery key to the file of --output, or of --to", async () => {
    await Promise.all(
      ["--output ~/new.key", "--to ~/old.key"].map((option) =>
        keelson(`recovery-key -C ~ -s prod ${option}`),
      ),
    );

    for (const file of ["new.key", "old.key"])
      assert.match(await readFile(join(home, file), "utf8"), /^KEY-OF-edge$/m);
  });

  it("applies options that stand before a subcommand of snapshot", async () => {
    const { exitCode, stdout, stderr } = await keelson("snapshot -C ~ -s prod --json verify");

    assert.deepEqual({ exitCode, stderr }, { exitCode: 1, stderr: "" });
    assert.equal((JSON.parse(stdout) as { cluster: string }).cluster, "edge");
  });

  for (const [line, outcome] of [
    ["snapshot list -s odd --to ~", /"list" is read as the name of a cluster.*\nCannot take a snapshot/],
    ["snapshot list list -s odd", /^No snapshots were found/],
    ["snapshots -s odd", /^No snapshots were found/],
    ["snapshot list -s prod --output ~", /^Cannot run "keelson snapshot list": unknown option "--output"/],
  ] as const) {
    it(`tells a subcommand from a cluster of that name in "${line}"`, async () => {
      const { stdout, stderr } = await keelson(`${line} -C ~`);

      assert.match(stdout + stderr, outcome);
    });
  }
});

function stackWith(name: string, hosts = {}): string {
  const identity = { clusterId: "0123", recovery: { key: `KEY-OF-${name}` } };
  const type = "keelson:index:ControlPlane";
  const inputs = { cluster: { name, kubernetes: "1.35.12" }, identity, hosts };
  return JSON.stringify({
    deployment: { resources: [{ urn: `urn:pulumi:prod::shop::${type}::${name}`, type, inputs }] },
  });
}
