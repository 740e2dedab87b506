import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readRecoveryKey } from "../../../cli/backup/recovery-key.ts";
import type { BackupSettings } from "../../../clusters/settings/backup.ts";
import { waitForApp } from "../../../scripts/local/clusters.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { succeed } from "../../support/harness/command.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { type S3Server, startS3Server } from "../../support/s3/s3-server.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const kubectl = "/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf";
const encryptionPath = "/etc/encryption/config.yaml";
const encryption = JSON.stringify({
  apiVersion: "apiserver.config.k8s.io/v1",
  kind: "EncryptionConfiguration",
  resources: [
    {
      resources: ["secrets"],
      providers: [{ secretbox: { keys: [{ name: "one", secret: btoa("k".repeat(32)) }] } }],
    },
  ],
});
/** The operator wrote the file by hand, so only the snapshot has it afterwards. */
const apiServer = {
  extraArgs: { "encryption-provider-config": encryptionPath },
  extraVolumes: [{ name: "encryption", hostPath: "/etc/encryption", mountPath: "/etc/encryption" }],
};

describe("a cluster that lost its control plane, a worker and its stack's state", function () {
  this.timeout(900_000);
  this.bail(true);
  let stack: MetalStack;
  let server: S3Server | undefined;
  let local: string;
  let keyFile: string;
  let backup: BackupSettings;
  let remaining: Settings;

  before(async function () {
    skipWithoutLocalMachines(this);
    local = await mkdtemp(join(tmpdir(), "keelson-recovery-"));
    keyFile = join(local, "ha.key");
    stack = await MetalStack.open("recovery");
    await stack.boot("cp1", "cp2", "w1", "w2");
    server = await startS3Server(new URL(stack.machine("cp1").mirror).hostname);
    const { name: bucket, ...access } = await server.makeBucket("backups");
    backup = { to: { s3: { bucket, prefix: "ha", ...access } } };
    remaining = cluster("cp2", "w1");
  });

  after(async () => {
    await server?.stop();
    await stack.close();
    await rm(local, { recursive: true });
  });

  function cluster(plane: string, ...workers: readonly string[]): Settings {
    return {
      controlPlane: { hosts: stack.hosts(plane), backup, apiServer },
      pools: { general: { hosts: stack.hosts(...workers) } },
      platform: { storage: true },
      release: "1",
      hasVolume: true,
    };
  }

  it("had a snapshot in the bucket, and its recovery key was exported", async () => {
    const first = cluster("cp1", "w1", "w2");
    await stack.runner("cp1").write(encryptionPath, encryption, { mode: 0o600 });
    // w2 joins later, so that the volume is on the worker that survives.
    assert.match((await stack.up(cluster("cp1", "w1"))).output, /keelson recovery-key ha --output ha\.key/);
    await stack.up(first);
    await stack.run("cp1", `${kubectl} create secret generic precious --from-literal=data=kept`);

    succeed(await stack.keelson(["recovery-key", "--output", keyFile], first));
    succeed(await stack.keelson(["snapshot", "create"], first));

    const verified = succeed(await stack.keelson(["snapshot", "verify"], first)).stdout;
    assert.match(verified, /^ok +ha +s3:\/\/backups\/ha /m);
  });

  it("reports what a restore needs, and an update does no harm", async () => {
    await Promise.all([stack.powerOff("cp1"), stack.powerOff("w2")]);
    succeed(await stack.pulumi(["stack", "rm", "--yes", "--force"], remaining));
    succeed(await stack.pulumi(["stack", "init"], remaining));

    const up = await stack.pulumi(
      [
        "up",
        "--yes",
        skipPreview({ because: "the restore must cope with the state that a refused update leaves" }),
      ],
      remaining,
    );
    const keyless = await stack.keelson(["restore", "ha", "--yes"], remaining);
    const curlless = await stack.keelson(
      ["restore", "ha", "--recovery-key", keyFile, "--preview"],
      remaining,
    );

    assert.match(up.output, /w1: belongs to cluster "ha"[^]*keelson restore --recovery-key/);
    assert.match(keyless.output, /pass --recovery-key/);
    assert.match(curlless.output, /curl is not installed/);
    await stack.run("cp2", "apt-get -qq update && apt-get -qq install -y --no-install-recommends curl");
  });

  it("is recovered on another host from the program, the bucket and the key", async () => {
    // The program has moved on since the snapshot.
    remaining = { ...remaining, release: "2" };
    const restore = ["restore", "ha", "--recovery-key", keyFile];
    const preview = succeed(await stack.keelson([...restore, "--preview"], remaining)).output;
    assert.match(preview, /initialize .* snapshot "ha-/);

    const { output } = succeed(await stack.keelson([...restore, "--yes"], remaining));
    await waitForApp([`http://${stack.machine("w1").address}:30080`]);

    assert.equal(await stack.run("cp2", `${kubectl} get nodes -o name`), "node/cp2\nnode/w1\n");
    assert.equal(
      await stack.run("cp2", `${kubectl} get secret precious -o jsonpath={.data.data}`),
      btoa("kept"),
    );
    const records = await stack.run("cp2", `${kubectl} get configmap cluster-info -n kube-public -o yaml`);
    assert.ok(records.includes(`https://${stack.machine("cp2").address}:6443`), records);
    const key = await readRecoveryKey(keyFile, "ha");
    const state = succeed(await stack.pulumi(["stack", "export"], remaining)).stdout;
    assert.ok(![preview, output, state].join("").includes(key));
    const search = "grep -rlsF -f - /etc /run/keelson /var/lib/keelson /var/log /root /tmp || true";
    assert.equal((await stack.runner("cp2").run(search, { stdin: key })).stdout, "");
  });

  it("has no changes left, keeps its recovery key, and deploys a new release", async () => {
    succeed(await stack.pulumi(["preview", "--expect-no-changes"], remaining));
    const exported = succeed(await stack.keelson(["recovery-key"], remaining)).stdout;
    assert.ok(exported.includes(await readRecoveryKey(keyFile, "ha")));

    await stack.up({ ...remaining, release: "3" });

    await waitForApp([`http://${stack.machine("w1").address}:30080`]);
  });

  it("is restored again onto its running control plane, and keeps taking snapshots", async () => {
    const current = { ...remaining, release: "3" };
    succeed(await stack.keelson(["snapshot", "create"], current));

    succeed(await stack.keelson(["restore", "ha", "--yes"], current));

    await stack.waitForRollout("cp2");
    succeed(await stack.pulumi(["preview", "--expect-no-changes"], current));
  });
});
