import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  chownSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { get as getHttp } from "node:http";
import { get as getHttps } from "node:https";
import { dirname, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { command } from "../../../internal/shell/quote.ts";

/** The fields of a Pod that the emulation follows. */
export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
    readonly deletionGracePeriodSeconds?: number;
  };
  readonly spec: {
    readonly nodeName?: string;
    readonly hostname?: string;
    readonly subdomain?: string;
    readonly securityContext: { readonly runAsUser: number; readonly fsGroup: number };
    readonly restartPolicy: string;
    readonly initContainers?: readonly Container[];
    readonly containers: readonly Container[];
    readonly volumes: readonly Volume[];
  };
}

interface Container {
  readonly name: string;
  readonly image: string;
  readonly command: readonly string[];
  readonly env?: readonly {
    readonly name: string;
    readonly value?: string;
    readonly valueFrom?: { readonly configMapKeyRef?: { readonly name: string; readonly key: string } };
  }[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  readonly readinessProbe?: {
    readonly httpGet: { readonly port: number; readonly path: string; readonly scheme: string };
  };
}

interface Volume {
  readonly name: string;
  readonly secret?: {
    readonly secretName: string;
    readonly defaultMode: number;
    readonly items: readonly { readonly key: string; readonly path: string }[];
  };
  readonly persistentVolumeClaim?: { readonly claimName: string };
}

/** What a pod gets from its node. */
export interface PodPlace {
  readonly client: KubeClient;
  readonly folder: string;
  readonly bridge: string;
  readonly address: string;
  /** The file that stands in for the cluster's DNS. */
  readonly hosts: string;
  /** The `/usr` of the base layer, with busybox and glibc. */
  readonly base: string;
  /** An image's files by their path in it. Undefined for an image whose containers are left out. */
  readonly filesOf: (image: string) => Promise<Readonly<Record<string, string>> | undefined>;
}

/**
 * A pod whose containers are plain processes: in a network namespace of the pod, below a root folder that they cannot
 * write to, as the pod's user, and with the commands, variables and volumes of its spec. A container that exits is
 * started again, unless the pod's policy forbids that.
 */
export class ProcessPod {
  readonly pod: Pod;
  readonly address: string;
  readonly logPath: string;
  isReady = false;
  restarts = 0;
  phase: "Pending" | "Running" | "Succeeded" | "Failed" = "Pending";
  /** How each init container last ended. */
  readonly initResults = new Map<string, { readonly exitCode: number; readonly message: string }>();
  readonly #place: PodPlace;
  readonly #running = new Map<string, ChildProcess>();
  readonly #entries = new Map<string, readonly string[]>();
  readonly #loops: Promise<void>[] = [];
  #sandbox: ChildProcess | undefined;
  #isStopping = false;

  constructor(pod: Pod, place: PodPlace) {
    this.pod = pod;
    this.#place = place;
    this.address = place.address;
    this.logPath = join(place.folder, pod.metadata.uid, "log");
    mkdirSync(dirname(this.logPath), { recursive: true });
    writeFileSync(this.logPath, "");
  }

  async start(): Promise<void> {
    const volumes = new Map<string, string>();
    for (const volume of this.pod.spec.volumes) volumes.set(volume.name, await this.#prepareVolume(volume));
    const pid = await this.#openSandbox();
    const { initContainers = [], containers } = this.pod.spec;
    for (const container of [...containers, ...initContainers]) {
      const files = await this.#place.filesOf(container.image);
      if (files === undefined) continue;
      const mounts = container.volumeMounts.map(
        ({ name, mountPath }) => [mountPath, volumes.get(name)!] as const,
      );
      this.#entries.set(
        container.name,
        this.#entryOf(container.name, pid, files, Object.fromEntries(mounts)),
      );
    }
    const initialized = this.#initialize(initContainers);
    for (const container of containers.filter(({ name }) => this.#entries.has(name)))
      this.#loops.push(initialized.then(() => this.#keepRunning(container)));
  }

  /** Runs the readiness probes once. */
  async probe(): Promise<void> {
    const answers = this.pod.spec.containers
      .filter(({ name }) => this.#entries.has(name))
      .map(async ({ name, readinessProbe }) => {
        if (!this.#running.has(name)) return false;
        return readinessProbe === undefined || (await answersOk(this.address, readinessProbe.httpGet));
      });
    this.isReady = answers.length > 0 && !(await Promise.all(answers)).includes(false) && !this.#isStopping;
  }

  /** Runs a command in the first container's environment. */
  exec(words: readonly string[], input?: Buffer): string {
    const [entry] = this.#entries.values();
    return execFileSync("setpriv", [...entry!, ...words], { input, env: { PATH: path }, encoding: "utf8" });
  }

  async stop(graceSeconds: number): Promise<void> {
    this.#isStopping = true;
    this.isReady = false;
    const signal = (name: NodeJS.Signals): void => {
      for (const child of this.#running.values()) child.kill(name);
    };
    signal("SIGTERM");
    const timer = setTimeout(signal, graceSeconds * 1000, "SIGKILL");
    await Promise.all(this.#loops);
    clearTimeout(timer);
    this.#sandbox?.kill("SIGKILL");
  }

  async #prepareVolume({ name, secret, persistentVolumeClaim: claim }: Volume): Promise<string> {
    const { client, folder } = this.#place;
    const { metadata, spec } = this.pod;
    const api = `/api/v1/namespaces/${metadata.namespace}`;
    const owner =
      claim && (await client.request<Pod>({ path: `${api}/persistentvolumeclaims/${claim.claimName}` }));
    const target = owner
      ? join(folder, `volume-${owner.metadata.uid}`)
      : join(folder, metadata.uid, `volume-${name}`);
    mkdirSync(target, { recursive: true });
    if (secret === undefined) {
      chownSync(target, spec.securityContext.runAsUser, spec.securityContext.fsGroup);
      return target;
    }
    const { data } = await client.request<{ data: Record<string, string> }>({
      path: `${api}/secrets/${secret.secretName}`,
    });
    for (const item of secret.items) {
      const file = join(target, item.path);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, Buffer.from(data[item.key]!, "base64"), { mode: secret.defaultMode });
      chownSync(file, 0, spec.securityContext.fsGroup);
    }
    return target;
  }

  async #openSandbox(): Promise<number> {
    const { bridge, address } = this.#place;
    const sandbox = spawn("setpriv", [...withParent, "unshare", "--net", "sleep", "infinity"], {
      stdio: "ignore",
    });
    this.#sandbox = sandbox;
    const pid = sandbox.pid!;
    while (readlinkSync(`/proc/${pid}/ns/net`) === readlinkSync("/proc/self/ns/net")) await pause(10);
    const link = `${bridge}-${address.split(".")[3]!}`;
    execFileSync("ip", [
      "link",
      "add",
      link,
      "master",
      bridge,
      "up",
      "type",
      "veth",
      "peer",
      "eth0",
      "netns",
      String(pid),
    ]);
    const input = `link set lo up\nlink set eth0 up\naddress add ${address}/24 dev eth0\n`;
    execFileSync("nsenter", ["--target", String(pid), "--net", "ip", "-batch", "-"], { input });
    return pid;
  }

  /** The arguments of setpriv that run a command in a container. */
  #entryOf(
    name: string,
    pid: number,
    files: Readonly<Record<string, string>>,
    folders: Readonly<Record<string, string>>,
  ): readonly string[] {
    const { hosts, base, folder } = this.#place;
    const { runAsUser, fsGroup } = this.pod.spec.securityContext;
    const root = join(folder, this.pod.metadata.uid, `root-${name}`);
    const libraries = { "/usr/bin": `${base}/bin`, "/usr/lib": `${base}/lib`, "/usr/lib64": `${base}/lib64` };
    const allFolders = Object.entries({ ...libraries, "/proc": "/proc", "/dev": "/dev", ...folders });
    const allFiles = Object.entries({ "/etc/hosts": hosts, ...files });
    for (const [at] of allFolders) mkdirSync(join(root, at), { recursive: true });
    for (const [at] of allFiles) {
      mkdirSync(dirname(join(root, at)), { recursive: true });
      writeFileSync(join(root, at), "");
    }
    for (const each of ["bin", "lib", "lib64"]) symlinkSync(`usr/${each}`, join(root, each));
    const script = [
      "set -e",
      ...[...allFolders, ...allFiles].map(([at, from]) => command`mount --rbind ${from} ${join(root, at)}`),
      `${command`exec chroot ${`--userspec=${runAsUser}:${fsGroup}`} ${root}`} "$@"`,
    ].join("\n");
    return [
      ...withParent,
      "nsenter",
      "--target",
      String(pid),
      "--net",
      "unshare",
      "--mount",
      "sh",
      "-c",
      script,
      "sh",
    ];
  }

  async #initialize(containers: readonly Container[]): Promise<void> {
    for (const container of containers) {
      for (;;) {
        const exitCode = await this.#attempt(container);
        if (this.#isStopping) return;
        const message = exitCode === 0 ? "" : readFileSync(this.logPath, "utf8").slice(-2048);
        if (exitCode !== undefined) this.initResults.set(container.name, { exitCode, message });
        if (exitCode === 0) break;
        this.restarts += 1;
        await pause(2000);
      }
    }
    this.phase = "Running";
  }

  async #keepRunning(container: Container): Promise<void> {
    while (!this.#isStopping) {
      const exitCode = await this.#attempt(container);
      if (this.#isStopping as boolean) return;
      if (this.pod.spec.restartPolicy === "Never") {
        this.phase = exitCode === 0 ? "Succeeded" : "Failed";
        return;
      }
      this.restarts += 1;
      await pause(2000);
    }
  }

  /** Undefined if the container could not start. */
  async #attempt(container: Container): Promise<number | undefined> {
    const env = await this.#variablesOf(container).catch(() => undefined);
    return env === undefined || this.#isStopping ? undefined : this.#runOnce(container, env);
  }

  async #runOnce(
    { name, command: words }: Container,
    env: Readonly<Record<string, string>>,
  ): Promise<number> {
    const expanded = words.map((word) =>
      word.replaceAll(/\$\((\w+)\)/g, (whole, key: string) => env[key] ?? whole),
    );
    const child = spawn("setpriv", [...this.#entries.get(name)!, ...expanded], {
      env: { ...env, PATH: path },
      stdio: ["ignore", "pipe", "pipe"],
    });
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk: Buffer) => {
        appendFileSync(this.logPath, chunk);
      });
    this.#running.set(name, child);
    await once(child, "close");
    this.#running.delete(name);
    this.isReady = false;
    return child.exitCode ?? 137;
  }

  /** The only field that these pods refer to is their name. */
  async #variablesOf({ env = [] }: Container): Promise<Record<string, string>> {
    const { name: pod, namespace } = this.pod.metadata;
    const variables: Record<string, string> = {};
    for (const { name, value, valueFrom: { configMapKeyRef: from } = {} } of env) {
      const request = { path: `/api/v1/namespaces/${namespace}/configmaps/${from?.name ?? ""}` };
      const map = from && (await this.#place.client.request<{ data: Record<string, string> }>(request));
      variables[name] = value ?? map?.data[from?.key ?? ""] ?? pod;
    }
    return variables;
  }
}

const path = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
const withParent = ["--pdeathsig", "KILL"];

function answersOk(
  host: string,
  { port, path, scheme }: NonNullable<Container["readinessProbe"]>["httpGet"],
): Promise<boolean> {
  return new Promise((resolve) => {
    // A kubelet does not verify the certificate either.
    const options = { host, port, path, rejectUnauthorized: false, timeout: 15_000 };
    const request = (scheme === "HTTPS" ? getHttps : getHttp)(options, (response) => {
      response.resume();
      resolve(response.statusCode === 200);
    });
    request.on("timeout", () => request.destroy());
    request.on("error", () => {
      resolve(false);
    });
  });
}
