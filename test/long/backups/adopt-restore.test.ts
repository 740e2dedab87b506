import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { succeed } from "../../support/harness/command.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

const kubectl = "/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf";

/** Prints file modification times and PIDs, which would reveal any change to a host. */
const look = `find /etc/kubernetes /etc/keelson /etc/systemd/system /var/lib/kubelet/config.yaml /var/lib/kubelet/pki -type f -printf '%p %T@\\n' | sort
systemctl show -p MainPID kubelet containerd; pidof kube-apiserver etcd || true`;

describe("a stack that loses its state, and then its control plane", function () {
  this.timeout(900_000);
  this.bail(true);
  let stack: MetalStack;
  let local: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    local = await mkdtemp(join(tmpdir(), "keelson-restore-"));
    stack = await MetalStack.open("lost");
    await stack.boot("cp1", "w1");
  });

  after(async () => {
    await stack.close();
    await rm(local, { recursive: true });
  });

  function cluster(...planes: readonly string[]): Settings {
    return {
      controlPlane: { hosts: stack.hosts(...planes), backup: {} },
      pools: { general: { hosts: stack.hosts("w1") } },
      release: "2",
    };
  }

  it("adopts its cluster through one host, changes no host, and has no changes afterwards", async () => {
    const settings: Settings = {
      controlPlane: { hosts: stack.hosts("cp1") },
      pools: { general: { hosts: stack.hosts("w1") } },
      release: "1",
    };
    await stack.up(settings);
    const state = (): Promise<string[]> => Promise.all(["cp1", "w1"].map((name) => stack.run(name, look)));
    const before = await state();
    succeed(await stack.pulumi(["stack", "rm", "--force", "--yes"], settings));
    succeed(await stack.pulumi(["stack", "init"], settings));

    const { address, port, user, privateKey } = stack.machine("cp1");
    const key = join(local, "key");
    await writeFile(key, privateKey, { mode: 0o600 });
    const way = [address, "--user", user, "--port", String(port), "--key", key];
    const program = succeed(await stack.keelson(["adopt", ...way, "--print-program"], settings)).stdout;
    assert.match(
      program,
      new RegExp(
        `controlPlane: { hosts: { cp1: { address: "${address}" } } },\n  pools: {\n    general: { hosts: { w1: `,
      ),
    );
    succeed(await stack.keelson(["adopt", ...way, "--yes"], settings));

    assert.deepEqual(await state(), before);
    succeed(await stack.pulumi(["preview", "--expect-no-changes"], settings));
  });

  it("changes the app whose objects the lost state owned", async () => {
    await stack.up(cluster("cp1"));

    const release = `${kubectl} get deployments -A -o 'jsonpath={..env[?(@.name=="VERSION")].value}'`;
    assert.equal(await stack.run("cp1", release), "2");
  });

  it("restores the cluster on a new machine, with the app and its data", async () => {
    const one = cluster("cp1");
    // Only the newest snapshot is verified, so the first scheduled one must not follow the one taken here.
    await stack.run("cp1", "timeout 90 sh -c 'until ls /var/lib/keelson/backups/*.backup; do sleep 1; done'");
    await stack.run("cp1", `${kubectl} create configmap precious --from-literal=data=kept`);
    const taken = succeed(await stack.keelson(["snapshot", "create", "--output", local], one)).stdout.trim();
    const listed = succeed(await stack.keelson(["snapshot", "list", "ha"], one)).stdout;
    assert.match(listed, new RegExp(`^ha .* cp1 +${basename(taken)}$`, "m"));
    const verified = succeed(await stack.keelson(["snapshot", "verify"], one)).stdout;
    assert.match(verified, new RegExp(`^ok +ha +cp1 +${basename(taken)}$`, "m"));
    await stack.reinstall("cp1");
    const lost = cluster("cp1");

    const preview = succeed(await stack.keelson(["restore", "ha", taken, "--preview"], lost)).output;
    assert.match(preview, new RegExp(`initialize .* snapshot "${basename(taken)}"`));
    succeed(await stack.keelson(["restore", "ha", taken, "--yes"], lost));

    const objects = `${kubectl} get configmaps -o name; ${kubectl} wait --for=condition=Ready node/w1`;
    assert.match(await stack.run("cp1", objects), /configmap\/precious[^]*w1 condition met/);
    await stack.waitForRollout("cp1");
    succeed(await stack.pulumi(["preview", "--expect-no-changes"], lost));
  });
});
