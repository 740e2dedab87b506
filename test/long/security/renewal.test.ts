import assert from "node:assert/strict";
import { paths } from "../../../bootstrap/core/host/paths.ts";
import { requestServing } from "../../../bootstrap/security/identity/sign-certificates.ts";
import { takeLease } from "../../../bootstrap/core/lease/run-lease.ts";
import { thisRun } from "../../../bootstrap/core/lease/run-owner.ts";
import { kubeClient } from "../../../internal/kube/client.ts";
import { shellFile } from "../../../internal/shell/shell-file.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { nameOf, readEvents } from "../../../scripts/bench/events.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { untilAnswered, watch } from "../../support/apps/watch.ts";
import {
  controlPlaneFiles,
  expireFiles,
  expireState,
  kubeletFiles,
} from "../../support/clusters/expire-certificates.ts";
import { askApp } from "../../support/clusters/failover.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { stopApiServer } from "../../support/clusters/stop-api-server.ts";
import { succeed } from "../../support/harness/command.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

const planes = (process.env["TEST_CONTROL_PLANES"] ?? "cp1,cp2,cp3").split(",");
const hosts = [...planes, "w1"];
/**
 * Stands in for a year. A certificate starts five minutes in the past, so it is due in its last 165 seconds. They have to
 * be enough for the turns of all hosts, which share this machine.
 */
const lifetime = 360;
const dayMs = 86_400_000;
const dropIns = "/run/systemd/system/keelson-renewal";
const signingFlag = `    - --cluster-signing-duration=${lifetime}s`;
const controllerManager = `${paths.manifests}/kube-controller-manager.yaml`;
const containers = shellFile(import.meta.url, "../../../bootstrap/control-plane/static-pods/containers.sh");

describe("the certificates of a cluster that nobody attends to", function () {
  this.timeout(1_200_000);
  let stack: MetalStack;
  let settings: Settings;

  before(async function () {
    skipWithoutLocalMachines(this);
    stack = await MetalStack.open("renewal");
    await stack.boot(...hosts);
    settings = {
      controlPlane: { hosts: stack.hosts(...planes) },
      pools: { general: { hosts: stack.hosts("w1") } },
      release: "1",
    };
    await stack.up(settings);
    await untilAnswered(ask);
  });

  afterEach(async function () {
    if (this.currentTest?.state === "failed")
      console.log(await on(hosts, "journalctl -u keelson-renewal -n 40"));
  });

  after(() => stack.close());

  const ask = (signal: AbortSignal): Promise<void> => askApp(stack.machine("w1").address, signal);
  const on = (names: readonly string[], command: string): Promise<string[]> =>
    Promise.all(names.map((name) => stack.run(name, command)));
  const kubectl = (words: string): Promise<string> =>
    stack.run("cp1", `kubectl --kubeconfig ${paths.adminConf} --request-timeout=10s ${words}`);
  const until = (what: string, holds: () => Promise<boolean>): Promise<true> =>
    waitFor({
      what,
      deadlineMs: lifetime * 1000,
      longestPauseMs: 5000,
      probe: async () => (await holds().catch(() => false)) || undefined,
    });

  /** When the certificates expire that a host presents: as a kubelet, and as API server and etcd member. */
  async function served(name: string): Promise<number[]> {
    const ports = planes.includes(name) ? "10250 6443 2379 2380" : "10250";
    const show = `openssl s_client -connect ${stack.machine(name).address}:$port </dev/null 2>/dev/null | openssl x509 -noout -enddate`;
    const lines = await stack.run(name, `for port in ${ports}; do ${show}; done`);
    return lines
      .trim()
      .split("\n")
      .map((line) => Date.parse(line.replace("notAfter=", "")));
  }

  const untilServed = (name: string, what: string, holds: (end: number) => boolean): Promise<true> =>
    until(`${name} to serve ${what}`, async () => (await served(name)).every(holds));
  const lastsAYear = (end: number): boolean => end > Date.now() + 360 * dayMs;

  /** A new pod needs the controller manager, the scheduler and a kubelet. Its log needs the serving certificate. */
  async function assertWorks(name: string): Promise<void> {
    const create = `create deployment ${name} --image keelson.dev/demo:1 --dry-run=client -o yaml`;
    await until(
      "the API",
      async () => (await kubectl(`${create} | kubectl --kubeconfig ${paths.adminConf} apply -f -`)) !== "",
    );
    await until("a new pod", async () => (await kubectl(`get pods -l app=${name}`)).includes("Running"));
    await until("its log", () => kubectl(`logs deployment/${name}`).then(() => true));
    await untilAnswered(ask);
  }

  /** A renewal that the timer has just started would repair what the test breaks. */
  const stopTimers = (): Promise<unknown> =>
    on(hosts, "systemctl disable --now keelson-renewal.timer && systemctl stop keelson-renewal.service");

  async function shortenLifetimes(): Promise<void> {
    const timer = String.raw`[Timer]\nOnActiveSec=1\nOnUnitInactiveSec=12\nAccuracySec=100ms\n`;
    await on(
      hosts,
      `systemctl stop keelson-renewal.timer keelson-renewal.service && mkdir -p ${dropIns}.timer.d ${dropIns}.service.d
      printf '${timer}' >${dropIns}.timer.d/test.conf
      printf '[Service]\\nEnvironment=LIFETIME_SECONDS=${lifetime}\\n' >${dropIns}.service.d/test.conf
      systemctl daemon-reload`,
    );
    await editControllerManager(`/^    - kube-controller-manager$/a\\${signingFlag}`);
    for (const name of hosts)
      await stack.run(name, `LIFETIME_SECONDS=${lifetime} ${paths.renewalScript} now`);
    await on(hosts, "systemctl start keelson-renewal.timer");
  }

  /** Submits a request as w1 that keelson has not recorded. As the oldest, it would be approved first. */
  async function requestOtherName(): Promise<void> {
    const { request } = await requestServing({ nodeName: "w1", nodeAddress: stack.machine("cp1").address });
    const object = {
      apiVersion: "certificates.k8s.io/v1",
      kind: "CertificateSigningRequest",
      metadata: { name: "keelson-renewal-other", labels: { "keelson.dev/replaces": "1" } },
      spec: {
        request: btoa(request),
        signerName: "kubernetes.io/kubelet-serving",
        usages: ["digital signature", "server auth"],
      },
    };
    await kubectl(
      `create --as system:node:w1 --as-group system:nodes -f - <<'END'\n${JSON.stringify(object)}\nEND`,
    );
  }

  const editControllerManager = (edit: string): Promise<unknown> =>
    on(
      planes,
      `cp -p ${controllerManager} /etc/edited && sed -i '${edit}' /etc/edited && mv /etc/edited ${controllerManager}`,
    );

  /** Holds the cluster's Lease as a run does, until the first two control plane hosts are due and compete for it. */
  async function delayRenewals(): Promise<void> {
    const client = await kubeClient({ kubeconfig: await stack.kubeconfig() });
    const { signal } = new AbortController();
    const owner = await thisRun();
    const lease = await takeLease({ client, owner, clusterName: "ha", signal, onWaiting: () => undefined });
    try {
      const sums = `sha256sum ${paths.apiCertificate}`;
      const before = await on(planes, sums);
      const waited = `journalctl -u keelson-renewal --since @${Math.ceil(Date.now() / 1000)} | grep 'cluster is locked by'`;
      await until("the hosts to wait for the run", () => on(planes.slice(0, 2), waited).then(() => true));
      assert.deepEqual(await on(planes, sums), before);
    } finally {
      await lease.release();
      client.close();
    }
  }

  /** From each renewal's new files to the end of its unit, by systemd's journal. */
  async function renewals(name: string): Promise<(readonly [number, number])[]> {
    const journal = await stack.run(name, "journalctl -u keelson-renewal -o short-unix");
    const found = journal.matchAll(/^(\S+) .*Renewed[^]*?^(\S+) .*(?:Finished|Failed)/gm);
    return [...found].map(([, start, end]) => [Number(start), Number(end)]);
  }

  it("are renewed twice, one control plane host at a time, while the app answers every request", async () => {
    const uninterrupted = "pidof etcd kube-apiserver";
    const processes = await on(planes, uninterrupted);
    const app = watch(ask);
    await requestOtherName();
    await shortenLifetimes();
    await untilServed("w1", "a short-lived certificate", (end) => !lastsAYear(end));
    assert.match(await kubectl("get csr keelson-renewal-other"), /Pending/);
    await kubectl("delete csr keelson-renewal-other");
    const first = await Promise.all(hosts.map(served));

    await delayRenewals();
    await Promise.all(
      hosts.map(async (name, index) => {
        await untilServed(name, "renewed certificates", (end) => end > Math.max(...(first[index] ?? [])));
      }),
    );
    await on(hosts, `rm ${dropIns}.service.d/test.conf && systemctl daemon-reload`);
    await editControllerManager("/--cluster-signing-duration/d");
    await Promise.all(hosts.map((name) => untilServed(name, "certificates for a year", lastsAYear)));
    await until("the first certificates to expire", () =>
      Promise.resolve(Date.now() > Math.max(...first.flat())),
    );

    await assertWorks("renewed");
    const { asked, failures } = await app.end();
    console.log(`the app answered ${asked - failures.length} of ${asked} requests`);
    assert.deepEqual(failures, []);
    assert.deepEqual(await on(planes, uninterrupted), processes);
    const turns = (await Promise.all(planes.map(renewals))).flat().toSorted(([a], [b]) => a - b);
    assert.ok(turns.length >= 2 * planes.length, JSON.stringify(turns));
    assert.deepEqual(
      turns.filter(([start], index) => start < (turns[index - 1]?.[1] ?? 0)),
      [],
    );
  });

  it("leave nothing for the next run to do", async () => {
    await on(hosts, `rm -r ${dropIns}.*.d && systemctl daemon-reload`);

    succeed(await stack.pulumi(["preview", "--expect-no-changes"], settings));
  });

  it("get their timer from the next run, which restarts nothing, if an earlier release set the hosts up", async () => {
    const files = `${paths.renewalTimer} ${paths.renewalUnit} /etc/keelson/renewal`;
    await on(
      hosts,
      `systemctl disable --now keelson-renewal.timer && rm -r ${files} && systemctl daemon-reload`,
    );
    await kubectl("annotate node w1 keelson.dev/serving-request-");
    const running = "pidof kubelet containerd etcd kube-apiserver kube-controller-manager kube-scheduler";
    const before = await on(hosts, running);

    await stack.up(settings);

    await on(hosts, "systemctl is-active keelson-renewal.timer && systemctl start keelson-renewal.service");
    assert.deepEqual(await on(hosts, running), before);
  });

  it("are replaced for keelson's own calls if the stored one has expired, and doctor reports a failing renewal", async () => {
    await expireState(stack, settings, stack.runner("cp1"));
    await expireFiles(stack.runner("w1"), stack.runner("cp1"), [paths.kubeletCertificate]);
    await assert.rejects(stack.run("w1", "systemctl start keelson-renewal.service"));

    const [preview, doctor] = await Promise.all([
      stack.pulumi(["preview"], settings),
      stack.keelson(["doctor", "--timeout", "300"], settings),
    ]);

    assert.match(succeed(preview).output, /ControlPlane ha update/);
    // Pulumi reads the app before the program runs, and a set that connects directly has no host to sign for it.
    const events = readEvents(preview.log);
    assert.notEqual(events.length, 0);
    for (const { urn = "", message } of events.flatMap(({ diagnosticEvent }) => diagnosticEvent ?? []))
      if (nameOf(urn) !== "AppliedSet ha/demo") assert.doesNotMatch(message, /Could not read|Unauthorized/);
    assert.match(
      doctor.output,
      /w1[^]*certificate renewal is failing: the kubelet's client certificate has expired/,
    );
    assert.doesNotMatch(doctor.output, /KEELSON_API|Unauthorized|cannot log in/i);
  });

  it("are repaired by one up after all have expired, which also changes a worker", async () => {
    await stopTimers();
    await kubectl(
      `annotate nodes --all --overwrite keelson.dev/serving-certificate=${new Date().toISOString()}`,
    );
    const files = [...controlPlaneFiles, ...kubeletFiles];
    await Promise.all(hosts.map((name) => expireFiles(stack.runner(name), stack.runner("cp1"), files)));
    // Established connections would outlast their certificates.
    await on(planes, containers.call(["stop_components", "etcd"], { BINARIES_PATH: paths.binaries }));
    await stack.run("w1", "systemctl restart kubelet");
    await assert.rejects(kubectl("get nodes"));
    settings = { ...settings, pools: { general: { hosts: stack.hosts("w1"), labels: { tier: "web" } } } };

    succeed(await stack.pulumi(["up", "--yes"], settings));

    for (const name of hosts) assert.ok((await served(name)).every(lastsAYear), name);
    const client = await kubeClient({ kubeconfig: await stack.kubeconfig() });
    await client.request({ path: "/api/v1/nodes" }).finally(() => {
      client.close();
    });
    await assertWorks("repaired");
    assert.equal(await kubectl("get nodes -l tier=web -o name"), "node/w1\n");
    succeed(await stack.pulumi(["preview", "--expect-no-changes"], settings));
  });

  it("are repaired by one up if the kubelets' have expired, and API servers still run without etcd", async () => {
    await stopTimers();
    const files = [paths.kubeletCertificate];
    await Promise.all(planes.map((name) => expireFiles(stack.runner(name), stack.runner("cp1"), files)));
    await on(planes, "systemctl stop kubelet");
    const stop = ["stop_components", "kube-scheduler", "etcd"] as const;
    await on(planes, containers.call(stop, { BINARIES_PATH: paths.binaries }));

    succeed(await stack.pulumi(["up", "--yes"], settings));

    await assertWorks("revived");
  });

  it("are renewed by control plane hosts that were off until all had expired", async () => {
    const files = [...controlPlaneFiles, ...kubeletFiles];
    await Promise.all(planes.map((name) => expireFiles(stack.runner(name), stack.runner("cp1"), files)));
    await Promise.all(planes.map((name) => stack.powerOff(name)));

    await Promise.all(planes.map((name) => stack.powerOn(name)));

    await Promise.all(planes.map((name) => untilServed(name, "certificates for a year", lastsAYear)));
    await assertWorks("restarted");
  });

  it("are renewed with a new key after a CA rotation, whose runs each find the API stopped", async () => {
    const digestOf = (path: string): Promise<string> => stack.run("w1", `sha256sum <${path}`);
    const before = await digestOf(paths.renewalKey);
    const rotated = { ...settings, keyGeneration: 2 };
    const repairAndRotate = async (): Promise<void> => {
      await stopTimers();
      await on(planes, stopApiServer);
      succeed(await stack.pulumi(["up", "--yes"], rotated));
    };

    await repairAndRotate();
    const renewalKey = await digestOf(paths.renewalKey);
    await repairAndRotate();
    await stopTimers();
    await stack.run("w1", `${paths.renewalScript} now`);

    assert.notEqual(renewalKey, before);
    await until("w1 to serve with its new renewal key", async () => {
      await on(["cp1", "w1"], "systemctl start keelson-renewal.service");
      return (await digestOf(paths.servingKey)) === renewalKey;
    });
    await assertWorks("rotated");
  });
});
