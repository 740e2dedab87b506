import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Diagnosis } from "../../../cli/doctor/diagnose.ts";
import { readKubeconfig } from "../../../internal/kube/kubeconfig.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { setRules } from "../../support/clusters/drop-rules.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { ExaminedCluster } from "../../support/doctor/examined-cluster.ts";
import { faultTitles } from "../../support/doctor/plan-faults.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";

const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";

/** How to cause a fault of the plan on a machine. Of the kernel's settings, a machine owns only those of its network. */
const injections: readonly (readonly [title: RegExp, command: string])[] = [
  [/^sysctls (net\.ipv4\.ip_forward) value$/, "sysctl -w $1=0"],
  [/^files (\/etc\/\S+)$/, "rm $1"],
  [/^files (\/etc\/\S+) sha256$/, "test -f $1 && echo >>$1"],
  [/^units (\S+) active$/, "systemctl stop $1"],
];

describe("keelson doctor on local machines", function () {
  this.timeout(900_000);
  let stack: MetalStack;

  before(async function () {
    skipWithoutLocalMachines(this);
    stack = await MetalStack.open("doctor");
    await stack.boot("cp1", "w1");
    await stack.up(settings());
  });

  after(() => stack.close());

  function settings(): Settings {
    const [controlPlane, general] = [{ hosts: stack.hosts("cp1") }, { hosts: stack.hosts("w1") }];
    const addresses = [stack.machine("w1").address.replace(/\d+$/, "210")];
    const platform = { storage: true, loadBalancer: { addresses }, gateway: true };
    return { controlPlane, pools: { general }, platform, release: "1", hasRoutes: true };
  }

  async function doctor(...flags: readonly string[]): Promise<Diagnosis["problems"]> {
    const { stdout, exitCode, output } = await stack.keelson(
      ["doctor", "--json", "--timeout", "300", ...flags],
      settings(),
    );
    if (process.env["TEST_VERBOSE"]) process.stderr.write(output);
    const lines = stdout.split("\n").filter(Boolean);
    assert.equal(exitCode, lines.length === 0 ? 0 : 2, output);
    return lines.map((line) => JSON.parse(line) as Diagnosis["problems"][number]);
  }

  const isHealthy = (): Promise<void> =>
    eventually(async () => {
      assert.deepEqual(await doctor(), []);
    }, 180);

  it("finds nothing, and saves a support bundle without the keys", async () => {
    const folder = await mkdtemp(join(tmpdir(), "keelson-support-"));
    try {
      assert.deepEqual(await doctor("--support-bundle", join(folder, "support.tar.gz")), []);

      succeed(await runCommand("tar", ["-xzf", join(folder, "support.tar.gz"), "-C", folder]));
      const read = (path: string): Promise<string> => readFile(join(folder, "keelson-support", path), "utf8");
      assert.match(await read("doctor.json"), /"cluster ha"/);
      assert.ok((await read("ha/hosts/w1/facts.json")).includes(stack.machine("w1").address));
      assert.match(await read("ha/hosts/w1/kubelet.service.log"), /^\d+\.\d+ kubelet\[/m);
      await read("ha/events.log");
      const { user } = readKubeconfig(await stack.kubeconfig());
      for (const key of [stack.machine("w1").privateKey, String(user["client-key-data"])])
        assert.deepEqual(await findSecret(key, [join(folder, "keelson-support")]), []);
    } finally {
      await rm(folder, { recursive: true });
    }
  });

  for (const [pattern, template] of injections) {
    it(`names a worker's fault first, and its command repairs it: ${template}`, async () => {
      const title = await sampleFault(pattern);
      console.log(`      ${title}`);
      await stack.run("w1", title.replace(pattern, template));

      const [first] = await doctor();

      assert.partialDeepStrictEqual(first, { kind: "drift", where: "w1" });
      assert.match(first!.command, / up .* -- --refresh$/);
      await stack.up(settings(), "--refresh");
      await isHealthy();
    });
  }

  it("notices that only large packets between the hosts are lost", async () => {
    await setRules(stack.runner("w1"), "input", "udp dport 8472 meta length > 1400 drop");

    const [first] = await doctor();

    await setRules(stack.runner("w1"));
    assert.match(first!.message, /packets of full size .* MTU/);
  });

  it("quotes the rule that keeps clients from a NodePort which the node itself reaches", async () => {
    await setRules(stack.runner("w1"), "provider", "iifname host0 tcp dport 30080 drop");

    const [first] = await doctor();

    await setRules(stack.runner("w1"));
    assert.match(first!.message, /this computer cannot reach its NodePort.*\n.*tcp dport 30080 drop/);
  });

  const edits = {
    selector: `patch service demo -p '{"spec":{"selector":{"app.kubernetes.io/name":"typo"}}}'`,
    targetPort: `patch service demo --type json -p '[{"op":"replace","path":"/spec/ports/0/targetPort","value":81}]'`,
    "spec.ingress": `patch networkpolicy demo --type json -p '[{"op":"remove","path":"/spec/ingress"}]'`,
  };
  for (const [field, edit] of Object.entries(edits)) {
    it(`names the edit that cuts off an app whose pods are ready, and its command reverts it: ${field}`, async () => {
      await stack.run("cp1", `${kubectl} -n demo ${edit}`);

      const [first] = await doctor();

      assert.ok(first?.message.includes(field), JSON.stringify(first));
      assert.partialDeepStrictEqual(first?.consequences, [{ code: "KEELSON_NETWORK_BLOCKED" }]);
      await stack.up(settings(), "--refresh");
      await isHealthy();
    });
  }

  it("names a container runtime that hangs, and its command restarts it", async () => {
    await stack.run("w1", "kill -STOP $(systemctl show -p MainPID --value containerd)");

    const [first] = await doctor();

    await stack.run("w1", "systemctl restart containerd");
    assert.match(first!.message, /^containerd.service is running, but does not answer/);
    assert.match(first!.command, /systemctl restart containerd/);
    await isHealthy();
  });

  it("names a node's leaked addresses for pods, and its command releases only those", async () => {
    const folder = "/var/lib/cni/networks/k8s-pod-network";
    // The kubelet releases the address of doctor's last probe only after its Pod object is gone.
    await eventually(async () => {
      const pods = await stack.run("cp1", `${kubectl} get pods -A -o jsonpath={..status.podIP}`);
      for (const address of (await stack.run("w1", `cd ${folder} && ls *.*.*.*`)).trim().split("\n"))
        assert.ok(pods.split(/\s+/).includes(address), `${address} is still reserved`);
    }, 120);
    const used = await stack.run("w1", `ls ${folder}/*.*.*.*`);
    const range = /\d+\.\d+\.\d+\./.exec(used)![0];
    const leak = `for n in $(seq 2 254); do [ -e ${range}$n ] || echo gone >${range}$n; done`;
    await stack.run("w1", `cd ${folder} && ${leak}`);

    const [first] = await doctor();

    assert.match(first!.message, /^253 of the node's 253 addresses/);
    await stack.run("w1", `sh -c ${first!.command.slice(first!.command.indexOf("'"))}`);
    assert.equal(await stack.run("w1", `ls ${folder}/*.*.*.*`), used);
    await isHealthy();
  });

  it("names a volume that its pod cannot write to, and its advice ends that", async () => {
    const folder = await stack.run("cp1", `${kubectl} get pv -o jsonpath={..local.path}{..hostPath.path}`);
    await stack.run("w1", `chown -R 0:0 ${folder} && chmod -R go-w ${folder}`);

    const [first] = await doctor();

    assert.match(first!.message, /cannot write to its volume/);
    await stack.run("w1", /`(chown [^`]+)`/.exec(first!.fix)![1]!);
    await isHealthy();
  });

  it("quotes the error with which a worker's kubelet exits", async () => {
    const checkpoint = "/var/lib/kubelet/cpu_manager_state";
    await stack.run("w1", `echo damaged >${checkpoint} && systemctl restart kubelet`);
    await eventually(async () => {
      assert.ok(Number(await stack.run("w1", "systemctl show -p NRestarts --value kubelet")) >= 3);
    }, 120);

    const [first] = await doctor();

    await stack.run("w1", `rm ${checkpoint} && systemctl restart kubelet`);
    assert.match(first!.message, /^kubelet\.service is crash-looping.*checkpoint/);
  });

  it("says which volume a reinstalled worker has lost, and its advice brings the app back", async () => {
    await stack.reinstall("w1");

    const { output } = await stack.pulumi(["up", "--yes"], settings());
    const [first] = await doctor();

    assert.match(output, /claim demo\/\S+: its volume is gone/);
    assert.partialDeepStrictEqual(first, { code: "KEELSON_VOLUME_STRANDED" });
    const [, deletion = ""] = /`kubectl (delete pvc[^`]+)`/.exec(first!.fix) ?? assert.fail(first!.fix);
    await stack.run("cp1", `${kubectl} ${deletion} && ${kubectl} -n demo delete pods --all`);
    await stack.up(settings(), "--refresh");
    await isHealthy();
  });
});

/** One of the faults that the plan of a simulated worker has. `KEELSON_SEED` chooses another. */
async function sampleFault(pattern: RegExp): Promise<string> {
  const cluster = await ExaminedCluster.start();
  const titles = faultTitles(cluster, "w1").filter((title) => pattern.test(title));
  await cluster.stop();
  const hash = createHash("sha256").update(`${process.env["KEELSON_SEED"] ?? "1"} ${pattern.source}`);
  return (
    titles[hash.digest().readUInt32BE() % titles.length] ?? assert.fail(`no fault matches ${pattern.source}`)
  );
}
