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
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { serverPackages } from "../../../internal/machines/container/node-image.ts";
import { mirroredPackages } from "../../../internal/machines/guest-system.ts";
import { localMachines } from "../../../internal/machines/index.ts";
import { ensurePackageArchive } from "../../../internal/machines/nspawn/package-archive.ts";
import { ensureRootImage } from "../../../internal/machines/nspawn/root-image.ts";
import { cacheDirectory, settings } from "../../../internal/toolchain/settings.ts";
import { requireDebianPackages } from "../../../internal/toolchain/source-build/debian.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { type CommandResult, runCommand, type RunOptions, succeed } from "../harness/command.ts";

const root = join(import.meta.dirname, "../../..");
const user = 64_000;
/** Debian, with a few packages that apt can install. */
export const baseImage = "localhost/debian-root:test";
const inotifyLimit = "/proc/sys/fs/inotify/max_user_instances";
const debianPackages = [
  "podman",
  "netavark",
  "aardvark-dns",
  "runc",
  "iptables",
  "dnsmasq-base",
  "docker-registry",
];

/**
 * A laptop with Podman. Its user has a clone of the repository and the service's socket, but neither root nor a route to
 * the containers. Nothing in it has a route out, so the root image of nspawn machines stands in for Debian's official image.
 */
export class PodmanLab {
  readonly folder = mkdtempSync(join(tmpdir(), "keelson-podman-"));
  readonly home = join(this.folder, "home");
  readonly clone = join(this.home, "keelson");
  readonly #limit = readFileSync(inotifyLimit, "utf8");
  readonly #servers: ChildProcess[] = [];

  async start(): Promise<void> {
    await requireDebianPackages(debianPackages, settings({}));
    chmodSync(this.folder, 0o755);
    const script = join(import.meta.dirname, "podman-lab.sh");
    this.#spawn("unshare", ["--net", "--mount", "sh", script, this.folder, String(user)]);
    const socket = join(this.folder, "podman.sock");
    const probe = (): Promise<true | undefined> => Promise.resolve(existsSync(socket) || undefined);
    await waitFor({ what: "Podman's socket", deadlineMs: 30_000, probe });
    chownSync(socket, user, user);
    await this.#createHome();
    await this.#importBase();
  }

  /** The words before a command that runs in the lab, as root. */
  get enter(): readonly string[] {
    return ["nsenter", `--target=${String(this.#servers[0]?.pid)}`, "--net", "--mount"];
  }

  /** The words before a command that the user runs in the clone. */
  get login(): readonly string[] {
    const environment = {
      HOME: this.home,
      USER: "dev",
      PATH: "/usr/bin:/bin:/usr/local/bin",
      CONTAINER_HOST: `unix://${this.folder}/podman.sock`,
      KEELSON_MACHINE_BASE_IMAGE: baseImage,
      KEELSON_SOURCES: "path,cache,build",
    };
    return [
      ...this.enter,
      ...["setpriv", `--reuid=${String(user)}`, `--regid=${String(user)}`, "--clear-groups"],
      ...["env", "--ignore-environment", `--chdir=${this.clone}`],
      ...Object.entries(environment).map((entry) => entry.join("=")),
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
    if (existsSync(this.clone)) await this.run("podman rm --all --force --time=0 --volumes");
    for (const server of this.#servers.toReversed())
      if (server.exitCode === null && server.kill("SIGKILL")) await once(server, "close");
    writeFileSync(inotifyLimit, this.#limit);
    rmSync(this.folder, { recursive: true, force: true });
  }

  #spawn(program: string, args: readonly string[]): void {
    const log = openSync(join(this.folder, "servers.log"), "a");
    this.#servers.push(spawn(program, args, { stdio: ["ignore", log, log] }));
    closeSync(log);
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
    await this.read(`podman import ${archive} ${baseImage}`);
    rmSync(archive);
  }
}
