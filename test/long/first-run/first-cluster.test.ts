import assert from "node:assert/strict";
import { problemOf, upEventSchema } from "../../support/fleet/event-schema.ts";
import { FirstCluster } from "../../support/clusters/first-cluster.ts";
import { oldestNode } from "../../support/package/laptop.ts";
import { onMachine } from "../../support/clusters/on-machine.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { gatewayOf } from "../../support/upstream/upstream.ts";

/** `npm run test:official` sets it. */
const artifacts = process.env["TEST_ARTIFACTS"] === "official" ? "official" : "stand-in";

/** What keelson installs on a host, with the times of the files, and when its services started. */
const installed = `export LC_ALL=C
find /usr/local/bin /opt/cni/bin /etc/containerd /etc/keelson /etc/kubernetes -type f -printf '%p %i %s %T@\\n' | sort
ctr --namespace k8s.io images list | sort
systemctl show --property MainPID --property ActiveEnterTimestampMonotonic containerd kubelet`;

/** Shadows Node on the PATH, because the provider's launcher drops NODE_OPTIONS. */
const arm64Node = `#!/bin/sh
exec "$HOME/bin/node" --require "$HOME/arm64/claim.cjs" "$@"
`;
const arm64Claim = `Object.defineProperty(process, "arch", { value: "arm64" });
require("node:fs").appendFileSync(__dirname + "/processes", process.argv[1] + "\\n");
`;

describe(`The guide to a first cluster, with ${artifacts} artifacts`, function () {
  this.timeout(1_200_000);
  const guide = new FirstCluster();

  before(async function () {
    skipWithoutLocalMachines(this);
    await guide.open(artifacts);
  });

  after(() => guide.close());

  /** Checksums and manifests take some kilobytes; the smallest binary takes megabytes. */
  async function assertNoBundleInCache(): Promise<void> {
    const files = await guide.user.type(
      "mkdir -p ~/.cache/keelson; find ~/.cache/keelson -type f -size +500k",
    );
    assert.equal(files, "");
  }

  it("is followed by a user without root, Go or a cache, on the oldest supported Node", async () => {
    const said = await guide.user.type(
      "id -un; node --version; command -v go || echo no Go; ls -A ~/.cache || true",
    );

    assert.equal(said, `nobody\nv${oldestNode}\nno Go\n`);
  });

  it("leads to an app that answers, and the client downloads no bundle", async () => {
    await guide.follow();
    const said = (await guide.page.follow(guide.user, "Use kubectl and pulumi")).join("");

    assert.equal(said.match(/ Ready /g)?.length, 2, said);
    const url = `http://${guide.machines[1]!.address}:30080`;
    assert.ok(said.includes(url), said);
    assert.equal((await fetch(url)).status, 200);
    await assertNoBundleInCache();
  });

  if (artifacts === "stand-in") {
    it("lets each host download its own artifacts, despite rate limits and expired tokens", () => {
      const upstream = guide.upstream!;
      const hosts = guide.machines.map(({ address }) => address);
      const client = gatewayOf(guide.machines[0]!);

      for (const address of [client, ...hosts]) {
        const own = upstream.requests.filter((request) => request.client === address);
        assert.ok(
          own.some(({ status }) => status === 429),
          `${address} met no rate limit`,
        );
        if (address === client) continue;
        assert.ok(
          own.some(({ status, hasToken }) => status === 401 && hasToken),
          `no token of ${address} expired`,
        );
        for (const wanted of [/\/kubelet$/, /^\/v2\/kube-proxy\/blobs\//])
          assert.ok(
            own.some(({ path, status }) => wanted.test(path) && status < 400),
            `${address}: ${wanted.source}`,
          );
      }
      assert.ok(upstream.bytesTo(client) < 2 ** 20, `the client got ${upstream.bytesTo(client)} bytes`);
    });
  }

  for (const command of ["preview", "up --yes", "up --yes --refresh"]) {
    it(`changes no host and downloads nothing in "${command}" from an arm64 client with an empty cache`, async () => {
      await guide.user.write("arm64/node", arm64Node);
      await guide.user.write("arm64/claim.cjs", arm64Claim);
      const hosts = (): Promise<string[]> =>
        Promise.all(guide.machines.map(({ name }) => onMachine(name, installed)));
      const [before, requests] = [await hosts(), guide.upstream?.requests.length];

      const processes = await guide.user.type(`rm -rf ~/.cache ~/arm64/processes
        PATH=~/arm64:$PATH pulumi ${command} --expect-no-changes >&2; cat ~/arm64/processes`);

      assert.match(processes, /keelson\/dist\/stacks\/provider\/main\.js$/m);
      assert.deepEqual(await hosts(), before);
      assert.deepEqual(guide.upstream?.requests.slice(requests) ?? [], []);
      await assertNoBundleInCache();
    });
  }

  // The rest does not depend on where artifacts come from.
  if (artifacts === "official") return;

  it("writes a report of the cluster and its app", async () => {
    const page = await guide.user.type("npx keelson report >/dev/null; cat report.html");

    assert.match(
      page,
      /Upcoming deadlines.*Nodes of edge.*Components of shop.*any address.*Findings in shop/s,
    );
  });

  it("shows a joining worker on a terminal, without colours", async () => {
    await guide.boot(1);
    await guide.user.write(
      "platform/index.ts",
      guide.program().replace("w1:", `w2: { address: "${guide.machines[2]!.address}" }, w1:`),
    );

    const screen = await guide.user.type(
      "CI= TERM=xterm NO_COLOR=1 script -qfec 'stty cols 120 rows 30; node_modules/.bin/keelson up --yes' /dev/null",
    );

    // The second time is the expected one, from the first update.
    assert.match(screen, /edge\/w2 +packages +\d+s +\d+s +install packages.*edge\/w2 +done .*Done/s);
    assert.doesNotMatch(screen, /\[\d+(;\d+)*m/);
  });

  it("emits JSON events while a worker is removed", async () => {
    await guide.user.write("platform/index.ts", guide.program());

    const lines = (await guide.user.type("npx keelson up --yes --json")).trim().split("\n");

    const events = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
    for (const event of events) assert.equal(problemOf(upEventSchema, event), undefined);
    assert.ok(events.some(({ type, host }) => type === "step" && host === "w2"));
  });

  it("leaves hosts that the high-availability template can reuse", async () => {
    await guide.boot(2);
    const addresses = guide.machines.map(({ address }) => address);
    await guide.user.type("pulumi destroy --yes");

    const said = await guide.user
      .type(`npx keelson init ../ha -t ha --control-plane ${addresses.slice(0, 3).join()} --workers ${addresses.slice(3).join()}
      cd ../ha; ln -s ../platform/node_modules .
      pulumi stack init dev; pulumi config set --secret sshKey <~/.ssh/id_ed25519; npm run preview`);

    assert.match(said, /^ +cp3: join the control plane with kubeadm$/m);
  });
});
