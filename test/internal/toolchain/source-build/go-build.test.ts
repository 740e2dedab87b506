import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { KeelsonError } from "../../../../internal/errors.ts";
import type { ErrorCode } from "../../../../internal/errors.ts";
import { buildFromSource, clearBuildCache } from "../../../../internal/toolchain/source-build/go-build.ts";
import type { Artifact } from "../../../../internal/toolchain/artifact.ts";
import { containerd, etcd, runc } from "../../../../internal/toolchain/host-binaries.ts";
import { kubernetesNode, kubernetesServers } from "../../../../internal/toolchain/kubernetes.ts";
import { kubectl } from "../../../../internal/toolchain/tools.ts";
import { bootId, startTime } from "../../../../internal/toolchain/processes.ts";
import { settings } from "../../../../internal/toolchain/settings.ts";
import type { Toolchain } from "../../../../internal/toolchain/settings.ts";

describe("buildFromSource", () => {
  const artifact = etcd("3.6.14");
  let directory: string;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "keelson-build-"));
    await mkdir(join(directory, "bin"));
  });
  afterEach(async () => {
    await rm(directory, { recursive: true });
  });

  /**
   * A toolchain whose Go is a shell script, which writes a program for each package; every call's arguments and environment
   * go to `calls`.
   */
  async function withGo(
    script: string,
    env: NodeJS.ProcessEnv = {},
    planned: readonly Artifact[] = [],
  ): Promise<Toolchain> {
    const text = `#!/bin/sh
echo "$PWD|$CGO_ENABLED|$GOTOOLCHAIN|$GOMODCACHE|$GOFLAGS|$*" >>${directory}/calls
[ "$1" = env ] && echo "\${VERSION:-go1.26.8}" && exit
${script}
[ "$1" = list ] && exit
while [ "$1" != -o ]; do shift; done
out=$2; shift 2
for package; do
  case $out in
  */) name=\${package%/v[0-9]}; echo "$package" >"$out\${name##*/}" ;;
  *) echo "$package" >"$out" ;;
  esac
done`;
    await writeFile(join(directory, "bin/go"), text, { mode: 0o755 });
    const PATH = `${join(directory, "bin")}:${process.env["PATH"]}`;
    return settings({ cache: join(directory, "cache"), env: { PATH, ...env }, planned });
  }

  it("builds in the artifact's module with its flags and caches of its own", async () => {
    const toolchain = await withGo(":", { GOFLAGS: "-buildvcs=false" });
    await buildFromSource(artifact, join(directory, "out"), toolchain);
    const calls = (await readFile(join(directory, "calls"), "utf8")).trim().split("\n");
    assert.equal(calls.length, 2);
    const [folder, c, chain, modules, flags, command] = calls[1]?.split("|") ?? [];
    assert.match(folder ?? "", /toolchain\/modules\/etcd\/3\.6\.14$/);
    assert.deepEqual([c, chain], ["0", "local"]);
    assert.equal(modules, join(directory, "cache/build/modules"));
    assert.equal(flags, "-buildvcs=false -modcacherw");
    assert.match(
      command ?? "",
      /^build -mod=readonly -trimpath -p=\d+ .*\/ go.etcd.io\/etcd\/server\/v3 \S+etcdctl\/v3 \S+etcdutl\/v3$/,
    );
    assert.equal(await readFile(join(directory, "out/etcd"), "utf8"), "go.etcd.io/etcd/server/v3\n");
  });

  it("builds what is planned of the same module with one command, and keeps it until it is asked for", async () => {
    const [node, servers, client] = [
      kubernetesNode("1.35.4"),
      kubernetesServers("1.35.4"),
      kubectl("1.35.4"),
    ];
    // Another version of a program, as this computer's own kubectl may be, takes nobody's place.
    const planned = [containerd(), node, servers, client, kubectl("1.36.3")];
    await buildFromSource(node, join(directory, "node"), await withGo(":", {}, planned));
    const calls = async (): Promise<readonly string[]> =>
      (await readFile(join(directory, "calls"), "utf8"))
        .split("\n")
        .filter((call) => call.includes("|build "));
    assert.match((await calls())[0] ?? "", /cmd\/kubeadm .*cmd\/kube-proxy .*cmd\/kubectl$/);

    // Another run, as after one that was cut off.
    await buildFromSource(servers, join(directory, "servers"), await withGo(":", {}, planned));
    await buildFromSource(client, join(directory, "client"), await withGo(":"));
    assert.equal((await calls()).length, 1);
    assert.deepEqual(await readdir(join(directory, "servers")), [...servers.files].sort());
  });

  it("says what is left, and how long it takes", async () => {
    const lines: string[] = [];
    const toolchain = await withGo(":", {}, [containerd(), etcd("3.6.14"), runc()]);
    const progress = (line: string): void => void lines.push(line);
    await buildFromSource(containerd(), join(directory, "out"), { ...toolchain, progress });
    assert.match(lines[0] ?? "", /^Building containerd 2\.\S+; about \d+ min left, with etcd, runc$/);
    assert.match(lines[1] ?? "", /^Built containerd 2\.\S+ in \d+ s \(\d+ s of CPU time\)$/);
  });

  it("compiles what comes later meanwhile, with the same flags", async () => {
    const waitForList = `until grep -q '|list ' '${join(directory, "calls")}'; do sleep 0.05; done`;
    const script = `[ "$1" = list ] && exec sleep 60; [ "$1" = build ] && ${waitForList}`;
    const toolchain = await withGo(script, {}, [containerd(), etcd("3.6.14"), runc()]);

    await buildFromSource(containerd(), join(directory, "out"), toolchain);

    const calls = (await readFile(join(directory, "calls"), "utf8")).split("\n");
    const [ahead = "", ...more] = calls.filter((call) => call.includes("|list "));
    const built = calls.find((call) => call.includes("|build ")) ?? "";
    const flags = /-mod=\S+ -trimpath -p=\d+ -gcflags=\S+/;
    assert.match(ahead, /modules\/etcd\/3\.6\.14\|.*\|list -export -deps .* go\.etcd\.io\/etcd\/server\/v3 /);
    assert.equal(flags.exec(ahead)?.[0], flags.exec(built)?.[0]);
    // It ended with the build, and did not begin with what comes after.
    assert.deepEqual(more, []);
  });

  it("uses the machine's own caches when told to, and never removes them", async () => {
    const toolchain = await withGo(":", {
      KEELSON_BUILD_CACHE: "shared",
      GOMODCACHE: join(directory, "mine"),
    });
    await mkdir(join(directory, "mine"));
    await buildFromSource(artifact, join(directory, "out"), toolchain);
    await clearBuildCache(toolchain);
    assert.match(await readFile(join(directory, "calls"), "utf8"), /\/mine\|\|build /);
    await rm(join(directory, "mine"), { recursive: true });
  });

  it("removes its own caches afterwards", async () => {
    const toolchain = await withGo("mkdir -p $GOMODCACHE/x");
    await buildFromSource(artifact, join(directory, "out"), toolchain);
    await clearBuildCache(toolchain);
    await assert.rejects(readFile(join(directory, "cache/build/modules/x")), { code: "ENOENT" });
  });

  for (const [what, name] of [
    ["has more to build", "plan-1"],
    ["is building", "build.lock"],
  ] as const) {
    it(`leaves its caches to another process that ${what}, without waiting`, async () => {
      const toolchain = await withGo("mkdir -p $GOMODCACHE/x");
      await buildFromSource(artifact, join(directory, "out"), toolchain);
      const lock = join(directory, "cache/locks", name);
      // Process 1 always lives.
      const owner = { id: "1", pid: 1, started: await startTime(1), boot: await bootId(), host: hostname() };
      await writeFile(lock, JSON.stringify(owner));
      await clearBuildCache(toolchain);
      assert.ok(existsSync(join(directory, "cache/build/modules/x")));

      await writeFile(lock, JSON.stringify({ ...owner, started: "another one" }));
      await clearBuildCache(toolchain);
      assert.ok(!existsSync(join(directory, "cache/build")));
      assert.ok(!existsSync(lock));
    });
  }

  it("reports the last log lines and the log's path when a build fails", async () => {
    const toolchain = await withGo("seq 1 40; echo 'undefined: widget' >&2; exit 2");
    const error = await failure(
      buildFromSource(artifact, join(directory, "out"), toolchain),
      "KEELSON_BUILD_FAILED",
    );
    assert.match(error.message, /^Cannot build etcd 3.6.14: go build exited with code 2\n/);
    assert.match(error.message, /40\nundefined: widget$/);
    assert.ok(!error.message.includes("\n20\n"));
    const log = /"(.*)"/.exec(error.fix)?.[1] ?? "";
    assert.match(await readFile(log, "utf8"), /^1\n2\n/);
  });

  it("says which Go is needed when there is an older one or none", async () => {
    const old = await withGo(":", { VERSION: "go1.20.1" });
    const expected = /Cannot build from source: Go 1.20.1 is installed, but 1.25.0 or later is required/;
    const attempt = buildFromSource(artifact, join(directory, "out"), old);
    assert.match((await failure(attempt, "KEELSON_TOOL_MISSING")).message, expected);
    const none = settings({ cache: join(directory, "cache"), env: { PATH: join(directory, "nothing") } });
    const second = buildFromSource(artifact, join(directory, "out"), none);
    assert.match((await failure(second, "KEELSON_TOOL_MISSING")).message, /Go is not installed$/);
  });

  it("links C statically, where the binary needs it [needs apt]", async () => {
    const toolchain = await withGo(":");
    const needsNoPackage = { ...runc(), build: { ...runc().build, c: [] } };
    await buildFromSource(needsNoPackage, join(directory, "out"), toolchain);
    const call = (await readFile(join(directory, "calls"), "utf8")).trim().split("\n").at(-1) ?? "";
    assert.equal(call.split("|")[1], "1");
    assert.match(call, /-extldflags -static/);
  });

  const crossCompilers = [
    ["amd64", "arm64", "aarch64-linux-gnu", "gcc-aarch64-linux-gnu libc6-dev-arm64-cross pkg-config"],
    ["arm64", "amd64", "x86_64-linux-gnu", "gcc-x86-64-linux-gnu libc6-dev-amd64-cross pkg-config"],
  ] as const;
  for (const [native, arch, triplet, packages] of crossCompilers) {
    it(`builds runc for ${arch} on ${native} with a cross compiler and a sysroot`, async () => {
      const toolchain = await withGo(`echo "$GOARCH $CC $PKG_CONFIG_LIBDIR" >${directory}/compiler`);
      const scripts = {
        dpkg: `echo ${native}`,
        "dpkg-query": `echo "$3" >>${directory}/required; printf "install ok installed"`,
        "apt-get": `[ "$1" != -c ] || echo "$(grep 'Architecture "' "$2") $3 $4" >${directory}/apt`,
      };
      for (const [name, script] of Object.entries(scripts))
        await writeFile(join(directory, "bin", name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

      await buildFromSource({ ...runc(), target: { os: "linux", arch } }, join(directory, "out"), toolchain);

      const read = async (name: string): Promise<string> =>
        (await readFile(join(directory, name), "utf8")).trim().replaceAll("\n", " ");
      const libraries = `${directory}/cache/build/sysroot-${arch}/usr/lib/${triplet}/pkgconfig`;
      assert.equal(await read("compiler"), `${arch} ${triplet}-gcc ${libraries}`);
      assert.equal(await read("required"), packages);
      assert.equal(await read("apt"), `APT::Architecture "${arch}"; download libseccomp-dev`);
    });
  }

  it("says that runc cannot be built without Debian's packages, as on macOS", async () => {
    const toolchain = { ...(await withGo(":")), env: { PATH: join(directory, "bin") } };

    const attempt = buildFromSource(runc(), join(directory, "out"), toolchain);

    const { message, fix } = await failure(attempt, "KEELSON_TOOL_MISSING");
    assert.match(message, /^Cannot build runc \S+ for linux\/\w+: it needs a C compiler/);
    assert.match(fix, /official downloads/);
  });

  it("keeps the builds and logs of two architectures apart", async () => {
    const both = (["amd64", "arm64"] as const).map((arch) => ({
      ...artifact,
      target: { os: "linux", arch } as const,
    }));
    const toolchain = await withGo('echo "compiled for $GOARCH"', {}, both);

    for (const each of both) await buildFromSource(each, join(directory, each.target.arch), toolchain);

    for (const arch of ["amd64", "arm64"]) {
      const log = join(directory, `cache/logs/etcd-${artifact.version}-linux-${arch}.log`);
      assert.match(await readFile(log, "utf8"), new RegExp(`^compiled for ${arch}\n`));
    }
  });

  it("stops the build and its child processes when the run is cancelled", async () => {
    const controller = new AbortController();
    const toolchain = await withGo(`echo $$ >${directory}/pid; exec sleep 600`);
    const running = buildFromSource(artifact, join(directory, "out"), {
      ...toolchain,
      signal: controller.signal,
    });
    const started = async (): Promise<number> => {
      for (;;) {
        const text = await readFile(join(directory, "pid"), "utf8").catch(() => "");
        if (text.endsWith("\n")) return Number(text);
        await new Promise((resolve) => setImmediate(resolve));
      }
    };
    const pid = await started();
    controller.abort();
    await failure(running, "KEELSON_ABORTED");
    // It would take ten minutes by itself.
    while ((await startTime(pid)) !== undefined) await new Promise((resolve) => setImmediate(resolve));
  });

  async function failure(attempt: Promise<unknown>, code: ErrorCode): Promise<KeelsonError> {
    const error: unknown = await attempt.then(
      () => undefined,
      (reason: unknown) => reason,
    );
    assert.ok(KeelsonError.is(error), String(error));
    assert.equal(error.code, code);
    return error;
  }
});
