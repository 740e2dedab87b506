import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  chownSync,
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Engine } from "../../../internal/machines/container/engine.ts";
import { serverPackages } from "../../../internal/machines/container/node-image.ts";
import { mirroredPackages } from "../../../internal/machines/guest-system.ts";
import { localMachines } from "../../../internal/machines/index.ts";
import { ensurePackageArchive } from "../../../internal/machines/nspawn/package-archive.ts";
import { ensureRootImage } from "../../../internal/machines/nspawn/root-image.ts";
import { cacheDirectory, settings } from "../../../internal/toolchain/settings.ts";
import { requireDebianPackages } from "../../../internal/toolchain/source-build/debian.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { type CommandResult, runCommand, type RunOptions, succeed } from "../harness/command.ts";
import { unpackDocker } from "./docker-engine.ts";

const root = join(import.meta.dirname, "../../..");
const user = 64_000;
/** Debian, with a few packages that apt can install. */
export const baseImage = "localhost/debian-root:test";
const inotifyLimit = "/proc/sys/fs/inotify/max_user_instances";
const debianPackages = ["runc", "iptables", "dnsmasq-base", "docker-registry"];
const podmanPackages = ["podman", "netavark", "aardvark-dns"];

/**
 * A laptop with Docker Engine or Podman. Its user has a clone of the repository and the engine's socket, but neither root nor a route to
 * the containers. Nothing in it has a route out, so the root image of nspawn machines stands in for Debian's official image.
 */
export class EngineLab {
  readonly folder = mkdtempSync(join(tmpdir(), "keelson-engine-"));
  readonly home = join(this.folder, "home");
  readonly clone = join(this.home, "keelson");
  readonly #limit = readFileSync(inotifyLimit, "utf8");
  readonly #servers: ChildProcess[] = [];
  readonly #engine: Engine;
  readonly #docker = join(this.folder, "docker/usr");
  /** The variable that names the engine's socket. */
  readonly hostVariable: string;

  constructor(engine: Engine) {
    this.#engine = engine;
    this.hostVariable = engine === "docker" ? "DOCKER_HOST" : "CONTAINER_HOST";
  }

  async start(): Promise<void> {
    const isDocker = this.#engine === "docker";
    await requireDebianPackages([...debianPackages, ...(isDocker ? [] : podmanPackages)], settings({}));
    chmodSync(this.folder, 0o755);
    if (isDocker) await this.#installDocker();
    await this.startEngine("engine");
    await this.#createHome();
    await this.#importBase();
  }

  /** Starts an engine with its own namespaces and storage, and returns the URL of its socket. The user is in those of the first. */
  async startEngine(name: string): Promise<string> {
    const folder = join(this.folder, name);
    mkdirSync(folder);
    const path = `PATH=${this.#docker}/sbin:${this.#docker}/bin:/usr/sbin:/usr/bin`;
    const script = ["sh", join(import.meta.dirname, "engine-lab.sh"), folder, String(user), this.#engine];
    this.#spawn("env", ["--ignore-environment", path, "unshare", "--net", "--mount", ...script]);
    const socket = join(folder, "engine.sock");
    await waitFor({
      what: "the engine's socket",
      deadlineMs: 60_000,
      probe: () => Promise.resolve(existsSync(socket) || undefined),
      diagnose: () => Promise.resolve(readFileSync(join(this.folder, "servers.log"), "utf8")),
    });
    chownSync(socket, user, user);
    return `unix://${socket}`;
  }

  /** The words before a command that runs in the lab, as root. */
  get enter(): readonly string[] {
    return ["nsenter", `--target=${String(this.#servers[0]?.pid)}`, "--net", "--mount"];
  }

  /** The variables that lead to the engine, as `NAME=value`. */
  get variables(): readonly string[] {
    return [
      `PATH=${this.#docker}/bin:/usr/bin:/bin:/usr/local/bin`,
      `${this.hostVariable}=unix://${this.folder}/engine/engine.sock`,
      // The other engine may be installed too.
      `${this.#engine === "docker" ? "CONTAINER_HOST" : "DOCKER_HOST"}=unix:///none`,
      `KEELSON_MACHINE_BASE_IMAGE=${baseImage}`,
    ];
  }

  /** The words before a command that the user runs in the clone. */
  get login(): readonly string[] {
    return [
      ...this.enter,
      ...["setpriv", `--reuid=${String(user)}`, `--regid=${String(user)}`, "--clear-groups"],
      ...["env", "--ignore-environment", `--chdir=${this.clone}`],
      ...[`HOME=${this.home}`, "USER=dev", "KEELSON_SOURCES=path,cache,build", ...this.variables],
    ];
  }

  /** Runs a shell command as the user. */
  run(command: string, options?: RunOptions): Promise<CommandResult> {
    const [program = "", ...args] = this.login;
    return runCommand(program, [...args, "sh", "-c", command], options);
  }

  /** The output of a command that must succeed. */
  async read(command: string): Promise<string> {
    return succeed(await this.run(command)).stdout.trim();
  }

  /** Runs a shell command as root, in the repository. */
  runAsRoot(command: string): Promise<CommandResult> {
    const [program = "", ...args] = this.enter;
    return runCommand(program, [...args, "env", `--chdir=${root}`, "sh", "-c", command]);
  }

  /** Starts a server as root, until the lab ends. */
  serve(...words: readonly string[]): void {
    const [program = "", ...args] = this.enter;
    this.#spawn(program, [...args, ...words]);
  }

  /** Writes one of the user's files. */
  write(path: string, content: string): void {
    writeFileSync(join(this.clone, path), content);
    chownSync(join(this.clone, path), user, user);
  }

  async close(): Promise<void> {
    const engine = this.#engine;
    if (existsSync(this.clone)) await this.run(`${engine} ps --quiet | xargs -r ${engine} stop -t 0`);
    // Docker must have the time to stop its containerd.
    const signal = engine === "docker" ? "SIGTERM" : "SIGKILL";
    for (const server of this.#servers.toReversed())
      if (server.exitCode === null && server.kill(signal)) await once(server, "close");
    const cgroups = ["/sys/fs/cgroup", "-type", "d", "-name", "keelson-lab", "-delete"];
    if (engine === "docker") await runCommand("find", cgroups);
    writeFileSync(inotifyLimit, this.#limit);
    rmSync(this.folder, { recursive: true, force: true });
  }

  #spawn(program: string, args: readonly string[]): void {
    const log = openSync(join(this.folder, "servers.log"), "a");
    this.#servers.push(spawn(program, args, { stdio: ["ignore", log, log] }));
    closeSync(log);
  }

  /** The user cannot read root's cache. */
  async #installDocker(): Promise<void> {
    succeed(await runCommand("cp", ["-a", await unpackDocker(), join(this.folder, "docker")]));
    mkdirSync(join(this.home, ".docker"), { recursive: true });
    symlinkSync(join(this.#docker, "libexec/docker/cli-plugins"), join(this.home, ".docker/cli-plugins"));
  }

  /** Large files are shared as hard links, which stay root's. */
  async #createHome(): Promise<void> {
    const cache = join(this.home, ".cache/keelson");
    for (const folder of [this.clone, cache]) mkdirSync(folder, { recursive: true });
    const commands = [
      'git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -c | tar -x -C "$1"',
      'chown -R "$4:$4" "$1"',
      'share() { cp -al "$@" 2>/dev/null || cp -a "$@"; }',
      'share node_modules "$1"',
      'share "$3/artifacts" "$3/bundles" "$2"',
      'find "$1/.." -type d -exec chown "$4:$4" {} +',
    ];
    succeed(
      await runCommand("sh", [
        "-ec",
        commands.join("\n"),
        "sh",
        this.clone,
        cache,
        cacheDirectory(),
        String(user),
      ]),
    );
    // Pulumi and Podman look the user up.
    const passwd = join(this.folder, "passwd");
    writeFileSync(
      passwd,
      `${readFileSync("/etc/passwd", "utf8")}dev:x:${String(user)}:${String(user)}::${this.home}:/bin/sh\n`,
    );
    succeed(await this.runAsRoot(`mount --bind ${passwd} /etc/passwd`));
  }

  /** The base has the packages that the Containerfile installs in a folder, as its only apt source. */
  async #importBase(): Promise<void> {
    await localMachines().prepare();
    const system = await ensureRootImage(cacheDirectory());
    const packages = await ensurePackageArchive(cacheDirectory(), system, {}, [
      ...mirroredPackages,
      ...serverPackages,
    ]);
    const list = "etc/apt/sources.list.d/debian.list";
    const [extra, archive] = [join(this.folder, "extra"), join(this.folder, "base.tar")];
    mkdirSync(join(extra, "etc/apt/sources.list.d"), { recursive: true });
    writeFileSync(join(extra, list), "deb [trusted=yes] copy:/debian ./\n");
    succeed(await runCommand("cp", ["-r", packages, join(extra, "debian")]));
    succeed(await runCommand("tar", ["-cf", archive, "-C", system, ".", "-C", extra, "debian", list]));
    await this.read(`${this.#engine} import ${archive} ${baseImage}`);
    rmSync(archive);
  }
}
