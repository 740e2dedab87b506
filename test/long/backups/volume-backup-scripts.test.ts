import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { copyFile, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AwsClient } from "aws4fetch";
import { SecretRef, Volume, type VolumeBackup, type VolumeProps, Worker } from "../../../constructs/index.ts";
import { render } from "../../../constructs/testing/index.ts";
import { at, listAt } from "../../../constructs/values/manifest-fields.ts";
import { type Artifact, localTarget } from "../../../internal/toolchain/artifact.ts";
import { resolveArtifact } from "../../../internal/toolchain/resolve.ts";
import { settings } from "../../../internal/toolchain/settings.ts";
import { restoreAfter } from "../../support/engine/restore-history.ts";
import { type CommandResult, type Intervention, runCommand, succeed } from "../../support/harness/command.ts";
import { skipBecause } from "../../support/harness/skip.ts";
import { type S3Server, startS3Server } from "../../support/s3/s3-server.ts";
import { unpackPackages } from "../../tools/image-files.ts";
import { resticArtifact, resticPackages } from "../../tools/restic-image.ts";

type Restore = NonNullable<VolumeProps["restore"]>;

/** BusyBox ends a listing silently, and with 0, after an I/O error. */
const silentListing = "find() { :; }";

/** The oldest minor that the guide allows in a user's own image. */
const oldestRestic: Artifact = {
  name: "restic",
  version: "0.18.1",
  target: localTarget(),
  files: ["restic"],
  condaForge: {
    build: "ha8f183a_0",
    sha256: { restic: "47daa03e0cca13bfe1e2fc215c394c8cb1f068a0059d90fd7098a3b7bea28e30" },
  },
  build: { module: "none", packages: {}, go: "1.26.0", minutes: 0 },
};

for (const restic of [resticArtifact(), oldestRestic])
  describe(`the containers that back up and restore a volume, with BusyBox, an S3 server and restic ${restic.version}`, function () {
    this.timeout(600_000);
    let root = "";
    let server: S3Server | undefined;
    let secrets: Record<string, string>;
    let backup: VolumeBackup;

    before(async function () {
      if (process.getuid?.() !== 0) skipBecause(this, "needs root");
      root = await mkdtemp(join(tmpdir(), "keelson-restic-"));
      await unpackPackages(
        [...resticPackages, "busybox-static"],
        join(root, "image"),
        settings({ origin: "build" }),
      );
      const from = join(root, "image/usr/bin");
      await mkdir(join(root, "bin"));
      const applets = succeed(await runCommand(join(from, "busybox"), ["--list"]))
        .stdout.trim()
        .split("\n");
      for (const name of applets) await symlink(join(from, "busybox"), join(root, "bin", name));
      for (const name of ["jq", "flock"]) await symlink(join(from, name), join(root, "bin", name));
      const { directory } = await resolveArtifact(restic, settings());
      // The app's user may be unable to reach the toolchain's cache.
      await copyFile(join(directory, "restic"), join(root, "bin/restic"));
      await sh(root, "chmod 755 .");
      server = await startS3Server();
      const { endpoint, region } = server;
      const { accessKeyId, secretAccessKey } = await server.makeBucket("backups");
      secrets = {
        AWS_ACCESS_KEY_ID: accessKeyId,
        AWS_SECRET_ACCESS_KEY: secretAccessKey,
        password: "right",
        wrong: "wrong",
      };
      const secret = new SecretRef("backups");
      backup = {
        to: "s3://backups/shop/",
        endpoint,
        region,
        credentials: secret,
        password: secret.value("password"),
        user: 1000,
      };
    });

    beforeEach(() => {
      backup = { ...backup, folder: randomUUID() };
    });

    after(async () => {
      await server?.stop();
      await rm(root, { recursive: true, force: true });
    });

    async function sh(folder: string, script: string): Promise<string> {
      return succeed(await runCommand("sh", ["-ec", `cd ${folder}; ${script}`])).stdout;
    }

    /** A new volume as the kubelet prepares it, after the app has run a script in it. */
    async function volumeWith(script = "true"): Promise<string> {
      const folder = join(root, randomUUID(), "data");
      await sh(root, `install -d -m 2777 -g 10001 ${folder}; install -d -m 777 ${folder}/../tmp`);
      await asApp(folder, script);
      return folder;
    }

    const app = ["--reuid=1000", "--regid=0", "--groups=10001"];

    async function asApp(volume: string, script: string): Promise<string> {
      return succeed(await runCommand("setpriv", [...app, "sh", "-ec", `cd ${volume}; ${script}`])).stdout;
    }

    /** Runs a rendered container's command with its variables. `command` replaces the former. */
    function run(
      volume: string,
      container: unknown,
      command?: readonly string[],
      when?: Intervention,
    ): Promise<CommandResult> {
      const variables = listAt(container, "env").map((each): [string, unknown] => [
        String(each["name"]),
        each["value"] ?? secrets[String(at(each, "valueFrom", "secretKeyRef", "key"))],
      ]);
      const env = {
        ...(Object.fromEntries(variables) as Record<string, string>),
        MOUNTS: join(volume, ".."),
        RESTIC_CACHE_DIR: join(volume, "../tmp/cache"),
        LD_LIBRARY_PATH: join(root, "image/usr/lib/x86_64-linux-gnu"),
      };
      const words = command ?? ([at(container, "command"), at(container, "args") ?? []].flat() as string[]);
      const path = `PATH=${volume}/../tmp:${root}/bin`;
      const added = (at(container, "securityContext", "capabilities", "add") ?? []) as string[];
      const capabilities = `--bounding-set=-all${added.map((name) => `,+${name.toLowerCase()}`).join("")}`;
      const user = at(container, "securityContext", "runAsUser") === 0 ? [capabilities] : app;
      // A container's command is its first process, for which signals have no default action.
      const isolated = ["--pid", "--fork", "--mount-proc", "setpriv", ...user, "env", path, ...words];
      return runCommand("unshare", isolated, { env, ...(when && { when }) });
    }

    function containers(
      more: Partial<VolumeBackup>,
      restore: Restore,
    ): Readonly<Record<"backup" | "restore", unknown>> {
      const rendering = render((chart) => {
        const volume = new Volume(chart, "uploads", { size: "1Gi", backup: { ...backup, ...more }, restore });
        new Worker(chart, "app", { image: "app:1", volumes: { data: { path: "/data", volume } } });
      });
      const pod = ["spec", "template", "spec"];
      return {
        backup: listAt(rendering.get("CronJob"), "spec", "jobTemplate", ...pod, "containers")[0],
        restore: listAt(rendering.get("Deployment"), ...pod, "initContainers")[0],
      };
    }

    const backUp = (volume: string, more: Partial<VolumeBackup> = {}): Promise<CommandResult> =>
      run(volume, containers(more, {}).backup);
    const restore = (
      volume: string,
      request: Restore,
      more: Partial<VolumeBackup> = {},
    ): Promise<CommandResult> => run(volume, containers(more, request).restore);
    const listing = (volume: string): Promise<string> =>
      sh(volume, "find . -mindepth 1 ! -name .keelson-backup -printf '%p %y %U:%G %m %s %T@ %l\\n' | sort");
    const text = (volume: string): Promise<string> => readFile(join(volume, "file"), "utf8");

    /** Replaces a command with a shell function, because Debian's BusyBox prefers its applets to the PATH. */
    function restoreWith(definition: string, volume: string, request: Restore): Promise<CommandResult> {
      const { restore: container } = containers({}, request);
      const [shell = "", flag = "", script = ""] = at(container, "command") as string[];
      return run(volume, container, [shell, flag, `${definition}\n${script}`]);
    }

    async function countBackups(volume: string): Promise<number> {
      const repository = `s3:${backup.endpoint as string}/backups/shop/${String(backup.folder)}`;
      const list = await run(volume, containers({}, {}).backup, [
        "restic",
        "-r",
        repository,
        "snapshots",
        "--json",
      ]);
      return (JSON.parse(succeed(list).stdout) as unknown[] | null)?.length ?? 0;
    }

    function assertRefused({ exitCode, output }: CommandResult, pattern: RegExp): void {
      assert.match(output, pattern);
      assert.notEqual(exitCode, 0);
    }

    it("restores names, owners and modes once, although two pods start together", async () => {
      const source = await volumeWith(
        "mkdir -p cache sealed/cache; echo 1 >'-a b'; echo 2 >sealed/cache/x; echo 3 >..c; chmod 400 ..c; chmod 555 sealed; ln -s nowhere link; touch cache/y",
      );
      succeed(await backUp(source, { exclude: ["cache"] }));
      await asApp(source, "rm -r cache");
      const target = await volumeWith();

      const results = await Promise.all([restore(target, "whenEmpty"), restore(target, "whenEmpty")]);

      assert.equal(results.filter((each) => succeed(each).output.includes("Restored backup")).length, 1);
      assert.equal(await listing(target), await listing(source));
    });

    it("leaves a first volume untouched, but does not start an app without the backup that it requests", async () => {
      const volume = await volumeWith();

      succeed(await restore(volume, "whenEmpty"));
      succeed(await backUp(volume));

      assert.equal(await sh(volume, "ls -A"), "");
      assertRefused(await restore(volume, {}), /there is no backup/);
      const password = { ...backup.password, key: "wrong" };
      assertRefused(
        await restore(volume, "whenEmpty", { password }),
        /wrong password[^]*cannot open the repository/,
      );
      const known = secrets;
      secrets = { ...known, AWS_ACCESS_KEY_ID: "unknown" };
      const denied = await restore(volume, "whenEmpty");
      secrets = known;
      assertRefused(denied, /cannot create the repository/);
    });

    it("deletes old backups, but none for a new, emptied or restored volume", async () => {
      const first = await volumeWith();
      for (const version of ["a", "b", "c"]) {
        await asApp(first, `echo ${version} >file`);
        succeed(await backUp(first, { keep: 1 }));
      }
      assert.equal(await countBackups(first), 1);
      const [fresh, restored] = [await volumeWith("echo new >file"), await volumeWith()];

      assertRefused(await backUp(fresh, { keep: 1 }), /has backups of another volume/);
      await asApp(first, "rm file");
      succeed(await backUp(first, { keep: 1 }));
      succeed(await restore(restored, {}));
      succeed(await backUp(restored, { keep: 1 }));

      assert.equal(await text(restored), "c\n");
      assert.equal(await countBackups(first), 2);
    });

    it("stops the backups of a copy while its original still takes some", async () => {
      const [original, copy] = [await volumeWith("echo a >file"), await volumeWith()];
      succeed(await backUp(original));
      succeed(await restore(copy, {}));
      succeed(await backUp(copy));

      succeed(await backUp(original));

      assertRefused(await backUp(copy), /has backups of another volume/);
    });

    it("overwrites data once for each consent, and only if the backup exists", async () => {
      const volume = await volumeWith("echo a >file");
      succeed(await backUp(volume));
      const between = new Date().toISOString();
      await asApp(volume, "echo b >file");
      succeed(await backUp(volume));
      await asApp(
        volume,
        "echo c >file; mkdir -p extra/inner; touch extra/inner/x; chmod 0 extra/inner extra",
      );

      succeed(await restore(volume, "whenEmpty"));
      assertRefused(await restore(volume, {}), /the volume has data/);
      assertRefused(
        await restore(volume, { at: "2020-01-01T00:00:00+01:00", overwrite: "one" }),
        /no backup from 2019-12-31T23:00:00Z/,
      );
      assert.equal(await text(volume), "c\n");

      succeed(await restore(volume, { at: between, overwrite: "one" }));
      assert.equal(await sh(volume, "ls; cat file"), "file\na\n");

      await asApp(volume, "echo d >file");
      succeed(await restore(volume, { at: between, overwrite: "one" }));
      assertRefused(await restore(volume, { overwrite: "one" }), /the volume has data/);
      assert.equal(await text(volume), "d\n");
    });

    it("does not overwrite data again if the volume's record is unreadable", async () => {
      const volume = await volumeWith("echo a >file");
      succeed(await backUp(volume));
      succeed(await restore(volume, { overwrite: "one" }));
      await asApp(volume, "echo b >file; chmod 222 .keelson-backup");

      assertRefused(await restore(volume, { overwrite: "one" }), /\.keelson-backup is unreadable/);
      assert.equal(await text(volume), "b\n");

      await asApp(volume, "chmod 664 .keelson-backup");
      succeed(await restore(volume, { overwrite: "one" }));
      assert.equal(await text(volume), "b\n");
    });

    for (const request of [{ overwrite: "one" }, {}, "whenEmpty"] as const)
      it(`keeps newer files whichever reads of the volume fail, with ${JSON.stringify(request)}`, async () => {
        const source = await volumeWith("echo a >file");
        succeed(await backUp(source));
        const restored = await volumeWith();
        succeed(await restore(restored, request));
        await asApp(restored, "echo b >file");
        const faults = ["cat", "grep", "sed", "find"].map((reader) => `${reader}() { return 2; }`);

        for (const fault of [...faults, ...faults.map((each) => `${each}; ${silentListing}`)]) {
          await restoreWith(fault, restored, request);

          assert.equal(await text(restored), "b\n", fault);
        }
        succeed(await restore(restored, request));
        assert.equal(await text(restored), "b\n");
      });

    it("keeps files that a listing misses in a volume without a record", async () => {
      succeed(await backUp(await volumeWith("echo a >file")));
      const silentBelowRoot = 'find() { [ "$2" != -maxdepth ] || command find "$@"; }';

      for (const request of [{}, "whenEmpty"] as const)
        for (const files of ["echo b >file", "mkdir -p data/sub; echo b >data/sub/file"]) {
          const volume = await volumeWith(files);
          const before = await listing(volume);

          assertRefused(await restoreWith(silentListing, volume, request), /is unreadable/);
          assertRefused(await restoreWith(silentBelowRoot, volume, request), /the volume has data/);

          assert.equal(await listing(volume), before);
        }
    });

    it("keeps the download until all of its files are in place", async () => {
      const source = await volumeWith("echo a >file");
      succeed(await backUp(source));
      const target = await volumeWith("mkdir -p empty/sub");

      const skipped = await restoreWith("mv() { :; }", target, "whenEmpty");
      succeed(await restore(target, "whenEmpty"));

      assert.notEqual(skipped.exitCode, 0);
      assert.equal(await listing(target), await listing(source));
    });

    it("finishes an interrupted restore before the app starts, and takes no backup until then", async () => {
      const source = await volumeWith("echo a >file; echo b >other");
      succeed(await backUp(source));
      const target = await volumeWith("echo old >file");
      const interrupted = await restoreWith('mv() { command mv "$@"; exit 137; }', target, {
        overwrite: "one",
      });
      assert.equal(interrupted.exitCode, 137);

      assertRefused(await backUp(target), /a restore was interrupted/);
      assertRefused(await restoreWith("cat() { return 1; }", target, "whenEmpty"), /is unreadable/);
      succeed(await restore(target, "whenEmpty"));

      assert.equal(await listing(target), await listing(source));
    });

    it("leaves all old or all new files whenever its pod is deleted", async () => {
      const source = await volumeWith("mkdir sub; echo a >file; for n in $(seq 150); do echo a >$n; done");
      succeed(await backUp(source));
      const outcomes = new Set<"old" | "new">();

      for (const command of ["restic", "sync", "mktemp", "mv", "rmdir"]) {
        const target = await volumeWith("mkdir sub; echo b >sub/file; echo b >file");
        const before = await listing(target);
        // The kubelet's grace period ends with the first deletion, which can take any time.
        const killed = 'rm() { [ ! -e "$2" ] || { command rm "$@"; exit 137; }; }';
        const deleted = `${command}() { kill 1; command ${command} "$@"; }; ${killed}`;

        await restoreWith(deleted, target, { overwrite: "one" });

        const left = (await listing(target)).replaceAll(/^\.\/\.keelson-.*\n/gm, "");
        assert.ok([before, await listing(source)].includes(left), command);
        outcomes.add(left === before ? "old" : "new");
        succeed(await restore(target, { overwrite: "one" }));
        assert.equal(await listing(target), await listing(source));
      }
      assert.equal(outcomes.size, 2);
    });

    it("leaves no volume half empty because of files that it may not delete", async () => {
      const source = await volumeWith("echo a >file");
      succeed(await backUp(source));
      const target = await volumeWith("echo b >file; mkdir sub");
      await sh(target, "install -d -m 755 theirs; touch theirs/file");
      const before = await listing(target);

      assertRefused(await restore(target, { overwrite: "one" }), /"\/theirs" belongs to another user/);
      assert.equal(await listing(target), before);

      await sh(target, "mv theirs sub; chmod +t .; touch sticky");
      assertRefused(await restore(target, { overwrite: "one" }), /"\/sticky" belongs to another user/);

      await sh(target, "chmod -t .; install -d -m 755 mount-point");
      assertRefused(await restore(target, { overwrite: "one" }), /is restored, but some old files/);
      assert.equal(await sh(target, "ls; cat file"), "file\na\n");
      succeed(await backUp(target));

      succeed(await restore(target, { overwrite: "one" }, { user: "root" }));
      assert.equal(await listing(target), await listing(source));
    });

    it("finishes a restore that was killed before it had removed the old files", async () => {
      const source = await volumeWith("echo a >file");
      succeed(await backUp(source));
      const target = await volumeWith("echo b >file; mkdir sub; echo b >sub/file");
      await restoreWith('mv() { command mv "$@"; exit 137; }', target, { overwrite: "one" });
      await asApp(target, "mkdir sub; echo c >sub/file");
      await sh(target, "install -d -m 755 mount-point");

      succeed(await restore(target, { overwrite: "one" }));

      assert.equal(await listing(target), await listing(source));
    });

    it("keeps the old files if the download fails", async () => {
      const volume = await volumeWith("echo a >file");
      succeed(await backUp(volume));
      await asApp(volume, "echo b >file");
      const failing = `#!/bin/sh\n${root}/bin/restic "$@" && [ "$1" != restore ]\n`;
      await writeFile(join(volume, "../tmp/restic"), failing, { mode: 0o755 });

      assert.notEqual((await restore(volume, { overwrite: "one" })).exitCode, 0);
      assert.equal(await text(volume), "b\n");

      await rm(join(volume, "../tmp/restic"));
      succeed(await restore(volume, { overwrite: "one" }));
      assert.equal(await text(volume), "a\n");
    });

    it("neither starts an app nor takes a backup if a stored backup is unreadable", async () => {
      const volume = await volumeWith("echo a >file");
      succeed(await backUp(volume));
      const [accessKeyId = "", secretAccessKey = ""] = [
        secrets["AWS_ACCESS_KEY_ID"],
        secrets["AWS_SECRET_ACCESS_KEY"],
      ];
      const client = new AwsClient({
        accessKeyId,
        secretAccessKey,
        service: "s3",
        region: String(backup.region),
      });
      const damaged = `${backup.endpoint as string}/backups/shop/${String(backup.folder)}/snapshots/${"a".repeat(64)}`;
      assert.ok((await client.fetch(damaged, { method: "PUT", body: "x".repeat(200) })).ok);

      assertRefused(await restore(await volumeWith(), "whenEmpty"), /cannot read all backups/);
      assertRefused(await backUp(volume), /cannot read all backups/);
    });

    it("shows restic's messages while it still retries", async () => {
      const volume = await volumeWith();
      const seen = join(volume, "../tmp/seen");
      const retrying = `#!/bin/sh\necho retrying >&2; until [ -e ${seen} ]; do sleep 0.1; done; exit 1\n`;
      await writeFile(join(volume, "../tmp/restic"), retrying, { mode: 0o755 });
      const when = {
        isDue: (output: string) => output.includes("retrying"),
        act: () => {
          writeFileSync(seen, "");
        },
      };

      const result = await run(volume, containers({}, "whenEmpty").restore, undefined, when);

      assertRefused(result, /cannot open the repository/);
    });

    it("restores several owners as root, without the attributes that it may not set", async () => {
      const [volume, target] = [await volumeWith("echo a >file"), await volumeWith()];
      const capability =
        "os.setxattr('theirs', 'security.capability', struct.pack('<5I', 2 << 24, 1024, 0, 0, 0))";
      await sh(
        volume,
        `install -o 1001 -g 1002 -m 2750 file theirs; python3 -c "import os, struct; ${capability}"`,
      );
      succeed(await backUp(volume, { user: "root" }));

      succeed(await restore(target, {}, { user: "root" }));

      assert.equal(await listing(target), await listing(volume));
    });

    it("does not start empty after its location has changed, but accepts backups and files there", async () => {
      const moved = await restoreAfter([{ backup: { ...backup, folder: "former" } }, { backup }]);
      const [used, empty] = [await volumeWith("echo a >file"), await volumeWith()];

      assertRefused(await run(empty, moved), /no backup, but .* backed up to \S+\/backups\/shop\/former/);
      // This creates a repository without backups.
      succeed(await backUp(empty));
      assertRefused(await run(empty, moved), /no backup, but/);

      succeed(await run(used, moved));
      succeed(await backUp(used));
      succeed(await run(empty, moved));
      assert.equal(await text(empty), "a\n");
    });

    /** Has restic read two large files first, and runs a command while the file "c.part" waits for its turn. */
    async function busyVolume(meanwhile: string): Promise<string> {
      const volume = await volumeWith("truncate -s 200M a b; echo a >file; echo b >c.part");
      const watching = `#!/bin/sh
        [ "$1" = backup ] || exec ${root}/bin/restic "$@"
        (until ls -l /proc/$$/fd | grep -q c.part; do kill -0 $$ || exit; done; ${meanwhile}) 2>/dev/null &
        exec ${root}/bin/restic "$@"`;
      await writeFile(join(volume, "../tmp/restic"), watching, { mode: 0o755 });
      return volume;
    }

    it("keeps a backup during which a file was renamed", async () => {
      const [volume, target] = [await busyVolume("mv c.part c.jpg"), await volumeWith()];

      assert.match(succeed(await backUp(volume)).output, /c\.part: no such file/);

      succeed(await restore(target, {}));
      assert.equal(await text(target), "a\n");
    });

    it("takes the next backup after one that was cut short, and left its lock", async () => {
      const volume = await busyVolume("kill -9 $$");
      assert.notEqual((await backUp(volume)).exitCode, 0);
      await sh(volume, "rm a b ../tmp/restic");

      succeed(await backUp(volume));

      assert.equal(await countBackups(volume), 1);
    });

    it("fails for files that it cannot read, or whose owner it cannot restore", async () => {
      const volume = await volumeWith("echo a >file");
      await sh(volume, "install -o 1001 -m 600 file theirs");

      assertRefused(await backUp(volume), /could not read the files/);
      assert.equal(await countBackups(volume), 0);

      await sh(volume, "chmod 644 theirs");
      assertRefused(await backUp(volume), /"\/theirs" belongs to 1001:10001/);
      assertRefused(await restore(await volumeWith(), {}), /"\/theirs" belongs to 1001:10001/);
    });
  });
