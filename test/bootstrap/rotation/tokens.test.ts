import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createIdentity } from "../../../bootstrap/identity/identity.ts";
import { openOperation, rotateIdentity } from "../../../bootstrap/index.ts";
import { rotate } from "../../../bootstrap/rotation/rotate.ts";
import { keyIdOf, renewTokens } from "../../../bootstrap/rotation/tokens.ts";
import type { Identity } from "../../../clusters/identity.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { BackupHost } from "../../support/bootstrap/backup-host.ts";
import { cluster, clusterHost } from "../../support/bootstrap/bootstrap.ts";
import { startEmptyApi } from "../../support/bootstrap/empty-api.ts";
import { fakePool } from "../../support/ssh/fake-runner.ts";

describe("the tokens of a host's pods", () => {
  let root: string;
  let [former, present]: Identity[] = [];

  before(async () => {
    root = await mkdtemp(join(tmpdir(), "keelson-tokens-"));
    [former, present] = await Promise.all([createIdentity("a"), createIdentity("b")]);
    present = { ...present, accepted: [former] };
  });

  after(() => rm(root, { recursive: true }));

  const volume = (name: string): string =>
    `/var/lib/kubelet/pods/${name}/volumes/kubernetes.io~projected/kube-api-access/token`;
  const plugin = "/etc/cni/net.d/calico-token";
  const canalLog = "/var/log/pods/kube-system_canal-x7k2p_canal/flannel/0.log";

  function token(identity: Identity | undefined, account: string): string {
    const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");
    const kid = identity && keyIdOf(identity);
    return `${part({ alg: "ES256", kid })}.${part({ sub: `system:serviceaccount:${account}` })}.c2ln`;
  }

  async function put(path: string, content: string): Promise<void> {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), content);
  }

  /** A host whose files are below a folder, and whose kubelet brings new tokens when it is started anew. */
  function hostWith(onRestart: () => Promise<void>): { readonly runner: Runner; readonly ran: string[] } {
    const ran: string[] = [];
    const below = (text: string): string =>
      text.replaceAll(/\/(?=var\/lib\/kubelet|var\/log|etc\/cni)/g, `${root}/`);
    const run: Runner["run"] = async (command, { stdin = "" } = {}) => {
      ran.push(command);
      if (command.startsWith("systemctl")) {
        await onRestart();
        return { stdout: "", stderr: "", exitCode: 0 };
      }
      return new Promise((resolve, reject) => {
        const child = execFile("sh", ["-c", below(command)], (error, stdout, stderr) => {
          if (error) reject(new Error(error.message));
          else resolve({ stdout, stderr, exitCode: 0 });
        });
        // Some commands end before they are asked to read.
        if (stdin !== "") child.stdin?.end(below(String(stdin)));
      });
    };
    return { runner: { run } as Runner, ran };
  }

  const signal = new AbortController().signal;

  it("are rotated by a kubelet restart, and the CNI plugin's by a copy from Canal's own pod", async () => {
    assert.ok(present);
    const key = present;
    await put(volume("web"), token(former, "shop:web"));
    await put(volume("canal"), token(former, "kube-system:canal"));
    await put(canalLog, "");
    await put(volume("app"), token(undefined, "kube-system:canal"));
    await put(plugin, token(former, "kube-system:canal"));
    const { runner, ran } = hostWith(async () => {
      await put(volume("web"), token(key, "shop:web"));
      await put(volume("canal"), token(key, "kube-system:canal"));
    });

    await renewTokens({ name: "w1", runner, signal }, key);

    assert.equal(await readFile(join(root, plugin), "utf8"), token(key, "kube-system:canal"));
    assert.equal(ran.filter((command) => command.startsWith("systemctl")).length, 1);
  });

  it("include the CNI plugin's copy when a rotation's first run ends", async () => {
    assert.ok(former);
    const identity = await rotateIdentity(former);
    const api = await startEmptyApi(former, identity);
    const host = Object.assign(new BackupHost(), { dialer: api.dialer });
    host.put("/etc/kubernetes/pki/ca.key", former.ca.privateKey);
    host.put("/etc/kubernetes/pki/ca.crt", former.ca.certificate);
    host.put(volume("canal"), token(identity, "kube-system:canal"));
    host.put(canalLog, "");
    host.put(plugin, token(former, "kube-system:canal"));
    const connection = { address: "127.0.0.1", port: 1, user: "root" };
    const request = { cluster, identity, hosts: [{ ...clusterHost("controlPlane"), connection }] };
    const state = { kubeconfig: "", caCertificate: "", expires: "" };

    try {
      await rotate(openOperation({ pool: fakePool(host) }), request, () => Promise.resolve(state));
      assert.equal(await readFile(host.local(plugin), "utf8"), token(identity, "kube-system:canal"));
    } finally {
      api.stop();
      host.remove();
    }
  });

  it("are left alone if the new key or another issuer signed them", async () => {
    assert.ok(present);
    await put(volume("vault"), token(undefined, "vault:agent"));
    await put(volume("foreign"), token(await createIdentity("another issuer"), "shop:web"));
    const { runner, ran } = hostWith(() => Promise.resolve());
    await renewTokens({ name: "w1", runner, signal }, present);
    assert.deepEqual(
      ran.filter((command) => command.startsWith("systemctl")),
      [],
    );
  });
});
