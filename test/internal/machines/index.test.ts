import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { chooseDriver } from "../../../internal/machines/index.ts";

const gibibyte = 2 ** 30;

/** The fields come from moby's api/types/system/info.go and Podman's libpod/define/info.go. */
const docker = (fields = {}): string =>
  `echo '${JSON.stringify({ OSType: "linux", Architecture: "aarch64", MemTotal: 8 * gibibyte, SecurityOptions: [], ...fields })}'`;
const podman = (rootless = false): string =>
  `echo '${JSON.stringify({ store: {}, host: { arch: "arm64", hostname: hostname(), memTotal: 1.9 * gibibyte, security: { rootless } } })}'`;

describe("chooseDriver on a Mac", () => {
  const platform = Object.getOwnPropertyDescriptor(process, "platform")!;
  const { env } = process;
  let folder = "";

  function install(programs: Record<string, string>, variables = {}): void {
    for (const [name, script] of Object.entries(programs))
      writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    process.env = { PATH: folder, ...variables };
  }

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "keelson-engines-"));
    Object.defineProperty(process, "platform", { ...platform, value: "darwin" });
  });

  afterEach(() => {
    process.env = env;
    Object.defineProperty(process, "platform", platform);
    rmSync(folder, { recursive: true });
  });

  const stopped = `echo '{"ServerErrors":["down"]}'; echo "Is the docker daemon running?" >&2; exit 1`;
  const choices = {
    "prefers Docker": [{ docker: docker(), podman: podman() }, {}, "docker"],
    "takes Podman if Docker is stopped": [{ docker: stopped, podman: podman() }, {}, "podman"],
    "takes a docker command that is an alias of Podman": [{ docker: podman() }, {}, "docker"],
    "takes the driver that the user names": [
      { docker: docker(), podman: podman() },
      { KEELSON_MACHINE_DRIVER: "podman" },
      "podman",
    ],
  } as const;
  for (const [title, [programs, variables, kind]] of Object.entries(choices)) {
    it(title, async () => {
      install(programs, variables);

      assert.equal((await chooseDriver()).kind, kind);
    });
  }

  it("reports the engine's architecture, whatever that of this process is", async () => {
    install({ docker: docker() });

    assert.equal((await (await chooseDriver()).engine?.())?.arch, "arm64");
  });

  const refusals = {
    "no engine": [{}, {}, /need Linux[^]*Install Docker Desktop[^]*Install Podman/],
    "a stopped engine": [{ docker: stopped }, {}, /Is the docker daemon running\?.*\n.*Start Docker/],
    "an installed engine first": [{ podman: podman(true) }, {}, /problems\n- driver "podman"/],
    "an engine that cannot pull the base image": [
      { docker: `case $1 in info) ${docker()} ;; pull) echo "no such host" >&2; exit 1 ;; esac` },
      {},
      /Cannot pull .*no such host.*\n.*KEELSON_MACHINE_BASE_IMAGE/,
    ],
    "too little memory": [
      { podman: podman() },
      {},
      /1\.9 GiB of memory, but .* need 3 GiB.*\n.*podman machine set --memory/,
    ],
    "rootless Podman": [{ podman: podman(true) }, {}, /rootless.*\n.*podman machine set --rootful/],
    "rootless Docker": [
      { docker: docker({ SecurityOptions: ["name=rootless"] }) },
      {},
      /"docker": the engine is rootless/,
    ],
    "Windows containers": [{ docker: docker({ OSType: "windows" }) }, {}, /Switch to Linux containers/],
    "an engine on another computer": [
      { docker: docker() },
      { DOCKER_HOST: "tcp://docker:2375" },
      /another computer[^]*Unset DOCKER_HOST/,
    ],
    "an unknown driver": [
      { docker: docker() },
      { KEELSON_MACHINE_DRIVER: "kind" },
      /the driver "kind": it does not exist/,
    ],
  } as const;
  for (const [title, [programs, variables, message]] of Object.entries(refusals)) {
    it(`says what to do about ${title}`, async () => {
      install(programs, variables);

      await assert.rejects(chooseDriver(3), { message });
    });
  }
});
