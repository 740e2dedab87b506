import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { waitFor } from "../../../internal/waiting/wait.ts";
import type { Settings } from "../../e2e/programs/volumes/index.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { succeed } from "../../support/harness/command.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { type S3Server, startS3Server } from "../../support/s3/s3-server.ts";
import { resticImage } from "../../../constructs/workloads/volume-backup/restic.ts";
import { resolveResticImage } from "../../tools/restic-image.ts";

const namespaces = ["shop", "ledger", "legacy"];
const up = ["up", "--yes"];

describe("apps with volume backups that lost all machines and their stack's state", function () {
  this.timeout(900_000);
  this.bail(true);
  let stack: MetalStack<Settings>;
  let server: S3Server | undefined;
  let access: Awaited<ReturnType<S3Server["makeBucket"]>>;
  let local: string;
  let node = "cp1";
  let original: Readonly<Record<string, string>>;

  const kubectl = (words: string): Promise<string> =>
    stack.run(node, `/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);
  const inLedger = (pod: number, script: string): Promise<string> =>
    kubectl(`-n ledger exec db-${pod} -c app -- sh -c '${script}'`);

  function program(): Settings {
    const { name: bucket, ...rest } = access;
    const backup = { to: { s3: { bucket, prefix: "etcd", ...rest } } };
    return {
      controlPlane: { hosts: stack.hosts(node), schedulable: true, backup },
      platform: { storage: true },
      image: resticImage,
      bucket: { endpoint: String(access.endpoint), region: String(access.region) },
    };
  }

  /** Stands in for a registry: the machine imports the image as soon as keelson has installed containerd. */
  async function bootWithImage(): Promise<void> {
    await stack.boot(node);
    await stack
      .runner(node)
      .run("cat >/root/restic.tar", { stdin: await readFile((await resolveResticImage()).path) });
    const load = "until /usr/local/bin/ctr -n k8s.io images import /root/restic.tar; do sleep 2; done";
    await stack.run(node, `systemd-run sh -c '${load}'`);
  }

  async function folderOf(namespace: string, claim: string): Promise<string> {
    const volume = await kubectl(`-n ${namespace} get pvc ${claim} -o jsonpath={.spec.volumeName}`);
    return kubectl(`get pv ${volume} -o jsonpath={.spec.local.path}`);
  }

  /** Each file's owner, mode, time and checksum, read on the node. */
  async function contents(): Promise<Readonly<Record<string, string>>> {
    const files = "find . -mindepth 1 ! -name .keelson-backup";
    const list = `${files} -printf '%p %y %U:%G %m %T@ %l\\n' | sort; ${files} -type f -exec sha256sum {} + | sort`;
    const read = async (namespace: string, claim: string): Promise<string> =>
      stack.run(node, `cd ${await folderOf(namespace, claim)} && { ${list}; }`);
    return { uploads: await read("shop", "uploads"), homes: await read("legacy", "homes") };
  }

  async function backUp(namespace: string, cronJob: string): Promise<void> {
    const job = `manual-${randomBytes(4).toString("hex")}`;
    await kubectl(`-n ${namespace} create job ${job} --from=cronjob/${cronJob}`);
    const status = await eventually(
      `-n ${namespace} get job ${job} -o jsonpath={.status}`,
      /"(succeeded|failed)":\d/,
    );
    assert.match(status, /"succeeded":1/);
  }

  function eventually(words: string, pattern: RegExp): Promise<string> {
    return waitFor({
      what: `kubectl ${words} to match ${String(pattern)}`,
      deadlineMs: 600_000,
      probe: async () => pattern.exec(await kubectl(`${words} 2>&1 || true`))?.input,
    });
  }

  before(async function () {
    skipWithoutLocalMachines(this);
    local = await mkdtemp(join(tmpdir(), "keelson-volumes-"));
    stack = await MetalStack.open<Settings>("volumes", "volumes");
    await bootWithImage();
    server = await startS3Server(new URL(stack.machine(node).mirror).hostname);
    access = await server.makeBucket("backups");
  });

  afterEach(async function () {
    if (this.currentTest?.state !== "failed") return;
    console.log(await kubectl("get pods,pvc,pv -A -o wide 2>&1 || true"));
    console.log(await kubectl("events -A --types=Warning 2>&1 || true"));
    for (const namespace of namespaces) {
      const all = "-l app.kubernetes.io/name --all-containers --prefix --ignore-errors --tail=20";
      console.log(await kubectl(`-n ${namespace} logs ${all} 2>&1 || true`));
    }
  });

  after(async () => {
    await server?.stop();
    await stack.close();
    await rm(local, { recursive: true });
  });

  it("start with empty volumes while there are no backups", async () => {
    const { bucket: _bucket, ...withoutApps } = program();
    await stack.up(withoutApps);
    const stdin = [
      `AWS_ACCESS_KEY_ID=${access.accessKeyId}`,
      `AWS_SECRET_ACCESS_KEY=${access.secretAccessKey}`,
      `RESTIC_PASSWORD=${randomBytes(24).toString("hex")}`,
    ].join("\n");
    for (const namespace of namespaces) {
      const create = `-n ${namespace} create secret generic backups --from-env-file=/dev/stdin`;
      await stack
        .runner(node)
        .run(`/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf ${create}`, { stdin });
    }

    await stack.up(program());

    assert.deepEqual(await contents(), { uploads: "", homes: "" });
  });

  it("are backed up while they run", async () => {
    const uploads = [
      "cd /data && echo hello >index.html && mkdir blobs private sealed",
      "for n in $(seq 256); do head -c 4194304 /dev/urandom >blobs/$n; done",
      "echo key >private/key && chmod 600 private/key && chgrp 2000 private/key && chmod 700 private",
      "echo old >sealed/.file && chmod 555 sealed && ln -s blobs/1 first",
    ];
    await kubectl(`-n shop exec deploy/web -c app -- sh -ec '${uploads.join("; ")}'`);
    const homes =
      "for u in 1001 1002; do install -d -o $u -g 3$u -m 2750 $u; install -o $u -g $u -m 600 /etc/hosts $u; done";
    await stack.run(node, `cd ${await folderOf("legacy", "homes")} && ${homes}`);
    for (const pod of [0, 1]) await inLedger(pod, `echo balance of ${pod} >/data/live`);

    await Promise.all([
      backUp("shop", "uploads-backup"),
      backUp("ledger", "db-backup-0"),
      backUp("ledger", "db-backup-1"),
      backUp("legacy", "homes-backup"),
    ]);
    succeed(await stack.keelson(["recovery-key", "--output", join(local, "edge.key")], program()));
    succeed(await stack.keelson(["snapshot", "create"], program()));

    original = await contents();
    assert.match(original["uploads"] ?? "", /^\.\/private\/key f 1000:2000 600 /m);
    assert.match(original["homes"] ?? "", /^\.\/1002 d 1002:31002 2750 /m);
  });

  it("answer again from the program, the bucket and the recovery key, with the same files", async () => {
    succeed(await stack.pulumi(["stack", "rm", "--yes", "--force"], program()));
    node = "cp2";
    // The blank machine comes first, so that the network with the bucket stays.
    await bootWithImage();
    await stack.destroy("cp1");
    await stack.run(node, "apt-get -qq update && apt-get -qq install -y --no-install-recommends curl");
    const start = performance.now();

    succeed(await stack.pulumi(["stack", "init"], program()));
    const flags = ["--recovery-key", join(local, "edge.key"), "--lost-volumes", "cp1", "--yes"];
    succeed(await stack.keelson(["restore", "edge", ...flags], program()));

    const answer = await fetch(`http://${stack.machine(node).address}:30080/`);
    assert.equal(await answer.text(), "hello\n");
    console.log(`The app with 1 GiB answered after ${Math.round((performance.now() - start) / 1000)} s`);
    assert.deepEqual(await contents(), original);
    assert.equal((await kubectl("get pv")).match(/Retain +Released/g)?.length, 4);
    for (const pod of [0, 1])
      assert.equal(await inLedger(pod, "ls /data; cat /data/dump"), `dump\nbalance of ${pod}\n`);
  });

  it("have no changes left, and keep taking backups", async () => {
    await inLedger(1, "echo second balance >/data/live");

    await Promise.all([backUp("ledger", "db-backup-1"), backUp("legacy", "homes-backup")]);

    succeed(await stack.pulumi(["preview", "--expect-no-changes"], program()));
  });

  it("have a lost claim's files back when the update ends", async () => {
    await kubectl("-n legacy delete pvc homes --wait=false");
    await kubectl("-n legacy delete pods --all");
    await kubectl("-n legacy wait --for=delete pvc/homes --timeout=120s");

    succeed(await stack.pulumi([...up, "--refresh"], program()));

    assert.equal(await kubectl("-n legacy get deploy reader -o jsonpath={.status.readyReplicas}"), "1");
    assert.deepEqual(await contents(), original);
  });

  it("do not overwrite a volume without consent", async () => {
    await inLedger(1, "echo unsaved >/data/live");
    const at = new Date().toISOString();

    succeed(await stack.pulumi(up, { ...program(), restore: { at } }));

    await eventually(
      "-n ledger get pod db-1 -o jsonpath={.status.initContainerStatuses}",
      /set restore\.overwrite/,
    );
    assert.equal(await stack.run(node, `cat ${await folderOf("ledger", "data-db-1")}/db/live`), "unsaved\n");
  });

  it("overwrite it with consent", async () => {
    succeed(await stack.pulumi(up, { ...program(), restore: { overwrite: "incident 7" } }));
    // A StatefulSet does not replace a pod that is not ready.
    await kubectl("-n ledger delete pod db-1");
    await kubectl("-n ledger rollout status statefulset/db --timeout=180s");

    assert.equal(await inLedger(1, "ls /data; cat /data/dump"), "dump\nsecond balance\n");
  });
});
