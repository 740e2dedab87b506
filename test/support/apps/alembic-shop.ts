import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { cp, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { itemsAt, text } from "../../../internal/kube/model/fields.ts";
import type { Pod } from "../../../internal/kube/model/kinds.ts";
import { withLock } from "../../../internal/toolchain/lock.ts";
import { cacheDirectory } from "../../../internal/toolchain/settings.ts";
import { runCommand, succeed } from "../harness/command.ts";
import type { PodState } from "../kube/controlled-cluster.ts";
import { eventually } from "../platform/gateway-requests.ts";

const packages = ["postgresql=17", "python=3.12", "alembic=1", "psycopg2=2"];

interface Container {
  readonly child: ChildProcess;
  log: string;
}

/** A real PostgreSQL, and a kubelet that runs the pods of the app in `alembic/` as processes. An image's tag is a folder. */
export class AlembicShop {
  readonly #folder: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #containers = new Map<unknown, Container>();
  #database: ChildProcess | undefined;

  private constructor(folder: string, binaries: string) {
    this.#folder = folder;
    this.#env = {
      PATH: `${binaries}:/usr/bin`,
      PGHOST: folder,
      PGUSER: "postgres",
      PGDATA: join(folder, "data"),
    };
  }

  static async start(): Promise<AlembicShop> {
    const binaries = await install();
    const folder = await mkdtemp(join(tmpdir(), "keelson-shop-"));
    for (const tag of ["1", "2"])
      await cp(join(import.meta.dirname, "alembic"), join(folder, tag), { recursive: true });
    await rm(join(folder, "1/versions/2.py"));
    const shop = new AlembicShop(folder, binaries);
    await shop.#startDatabase();
    return shop;
  }

  async stop(): Promise<void> {
    await this.stopPodsExcept([]);
    if (this.#database !== undefined) await stop(this.#database);
    await rm(this.#folder, { recursive: true });
  }

  /** Runs a command in the image with this tag, and returns its output. */
  async run(tag: string, program: string, ...args: readonly string[]): Promise<string> {
    const { stdout } = await promisify(execFile)(program, args, {
      cwd: join(this.#folder, tag),
      env: this.#env,
    });
    return stdout.trim();
  }

  sql(query: string): Promise<string> {
    return this.run("1", "psql", "-At", "--command", query);
  }

  /** Starts a pod's command if it is new. A server is ready once it listens. */
  stateOf(pod: Pod): PodState {
    const container = this.#containers.get(pod.metadata.uid) ?? this.#startPod(pod);
    const { exitCode } = container.child;
    if (exitCode !== null) return { phase: exitCode === 0 ? "Succeeded" : "Failed" };
    return {
      phase: "Running",
      isReady: text(pod, "spec.restartPolicy") === "Never" || portOf(container) !== undefined,
    };
  }

  async stopPodsExcept(pods: readonly Pod[]): Promise<void> {
    for (const [uid, { child }] of this.#containers) {
      if (pods.some(({ metadata }) => metadata.uid === uid)) continue;
      this.#containers.delete(uid);
      await stop(child);
    }
  }

  /** Sends a request to each server. */
  answers(): Promise<readonly string[]> {
    const ports = [...this.#containers.values()].flatMap((each) => portOf(each) ?? []);
    return Promise.all(ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}/`)).text()));
  }

  #startPod(pod: Pod): Container {
    const [spec] = itemsAt(pod, "spec.containers");
    const [program = "", ...args] = itemsAt(spec, "command").map(String);
    const variables = itemsAt(spec, "env").map((each) => [text(each, "name"), text(each, "value")] as const);
    const child = spawn(program, args, {
      cwd: join(this.#folder, text(spec, "image").split(":").at(-1) ?? ""),
      env: { ...Object.fromEntries(variables), ...this.#env },
    });
    const container = { child, log: "" };
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (chunk: string) => (container.log += chunk));
    this.#containers.set(pod.metadata.uid, container);
    return container;
  }

  /** PostgreSQL does not run as root, so it gets a user namespace. It listens only on a socket in the folder. */
  async #startDatabase(): Promise<void> {
    const user = "--map-user=nobody";
    await this.run("1", "unshare", user, "initdb", "--username=postgres", "--auth=trust", "--no-sync");
    const args = [user, "postgres", "-k", this.#folder, "-h", ""];
    this.#database = spawn("unshare", args, { env: this.#env, stdio: "ignore" });
    await eventually(async () => {
      await this.sql("SELECT 1");
    });
  }
}

function portOf({ log }: Container): string | undefined {
  return /^listening on (\d+)\n/mu.exec(log)?.[1];
}

async function stop(child: ChildProcess): Promise<void> {
  if (child.kill("SIGTERM")) await once(child, "exit");
}

/** Installs conda-forge's packages on first use, and returns the folder of their binaries. */
async function install(): Promise<string> {
  const root = join(cacheDirectory(), "test-images", "alembic");
  const [prefix, marker] = [join(root, "prefix"), join(root, packages.join())];
  await withLock(
    join(cacheDirectory(), "locks", "alembic.lock"),
    "install PostgreSQL and Alembic",
    async () => {
      if (existsSync(marker)) return;
      await rm(root, { recursive: true, force: true });
      const where = [
        "--root-prefix",
        root,
        "--prefix",
        prefix,
        "--override-channels",
        "--channel",
        "conda-forge",
      ];
      succeed(await runCommand("micromamba", ["create", "--yes", "--no-pyc", ...where, ...packages]));
      await writeFile(marker, "");
    },
  );
  return join(prefix, "bin");
}
