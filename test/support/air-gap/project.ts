import { execFileSync } from "node:child_process";
import { copyFile, glob, mkdir, symlink, writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import type { BareMetalClusterArgs } from "../../../stacks/index.ts";
import { extraImageRecipe } from "../../../internal/toolchain/image-recipes.ts";
import { composeFromSource } from "../../../internal/toolchain/images.ts";
import { cacheDirectory, resolvePulumi } from "../../../internal/toolchain/index.ts";
import { settings } from "../../../internal/toolchain/settings.ts";
import { writeChart } from "../charts/charts.ts";
import { type CommandResult, runCommand, succeed } from "../harness/command.ts";
import { PackedLibrary } from "../package/packed-library.ts";
import { ImageServer } from "./image-server.ts";

/** What the program reads from its settings.json. */
export interface Settings extends Pick<BareMetalClusterArgs, "kubernetes" | "controlPlane" | "pools"> {
  readonly image: string;
}

export const passphrase = "the passphrase of the test's stack";

const pulumiYaml = `name: shop
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --import=keelson/preload
main: index.ts
config:
  keelson:defaults: recommended
plugins:
  providers:
    - name: keelson
      path: node_modules/keelson/dist/stacks/provider/bin
`;

const program = `import { readFileSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { HelmChart, WebService } from "keelson/constructs";
import { BareMetalCluster, Workload } from "keelson/stacks";

const config = new pulumi.Config();
const { image, ...args } = JSON.parse(readFileSync("settings.json", "utf8"));
const edge = new BareMetalCluster("edge", {
  ...args,
  ssh: { privateKey: config.requireSecret("sshKey") },
  artifacts: { bundle: { file: "edge.tar", publicKey: readFileSync("public.pem", "utf8") } },
});
new Workload("shop", {
  clusters: [edge],
  app: (chart) => {
    new WebService(chart, "web", { image, port: 8080, health: { ready: "/readyz" }, expose: { nodePort: 30080 }, access: { to: [] } });
    new HelmChart(chart, "db", { chart: "db", repo: config.require("charts"), version: "1.0.0" });
  },
});
export const kubeconfig = edge.kubeconfig;
`;

/**
 * The commands of the air-gap guide that take a computer from `edge.tar` and `public.pem` in its home folder to a shell in
 * the project.
 */
export function unpackCommands(folder: string, bundle = "edge.tar"): string {
  return `cd && tar -xmf ${bundle} unpack.sh unpack.sh.sig
openssl dgst -sha256 -verify public.pem -signature unpack.sh.sig unpack.sh
sh unpack.sh ${bundle} ${folder}
${enterCommands(folder)}`;
}

/** The commands for a new shell on that computer. */
export function enterCommands(folder: string): string {
  return `. ~/${folder}/activate && cd ~/${folder}/project && export PULUMI_CONFIG_PASSPHRASE="${passphrase}"`;
}

/** A user's project on the computer with internet access, with the packed library, and a server for its images and chart. */
export class ConnectedProject {
  readonly server = new ImageServer();
  /** The project's folder. */
  readonly path: string;
  readonly #library: Pick<PackedLibrary, "folder" | "remove">;
  #env: Readonly<Record<string, string>> = {};

  private constructor(path: string, library: Pick<PackedLibrary, "folder" | "remove">) {
    this.path = path;
    this.#library = library;
  }

  /** @param checkout the sources of the keelson to install, if they are not these */
  static async create(sshKey: string, checkout?: string): Promise<ConnectedProject> {
    const library = await PackedLibrary.make(checkout);
    const files = {
      "package.json": '{ "name": "shop", "type": "module" }',
      "Pulumi.yaml": pulumiYaml,
      "index.ts": program,
    };
    const path = await library.project("shop", files, [
      "cdk8s",
      "constructs",
      "@pulumi/pulumi",
      "@pulumi/kubernetes",
    ]);
    const project = new ConnectedProject(path, library);
    await project.#setUp(sshKey);
    return project;
  }

  async remove(): Promise<void> {
    await this.server.stop();
    await this.#library.remove();
  }

  /** Runs commands in the project's folder. */
  run(commands: string): Promise<CommandResult> {
    return runCommand("sh", ["-ec", `cd "$0"\n${commands}`, this.path], { env: this.#env });
  }

  /** Publishes the demo server as an image that answers with this version, and returns its name with tag and digest. */
  async publish(version: string): Promise<string> {
    const [recipe, blobs] = [extraImageRecipe("demo"), join(this.#library.folder, "layers")];
    await mkdir(blobs, { recursive: true });
    const own = { ...recipe, config: { ...recipe.config, Env: [`VERSION=${version}`] } };
    const image = await composeFromSource(own, { arch: "amd64", blobs }, settings({ cache: this.#cache }));
    return `registry.example.org/shop/web:${version}@${await this.server.publish(`shop/web:${version}`, { amd64: image })}`;
  }

  /** Writes `edge.tar` in the project's folder. */
  async bundle(given: Settings): Promise<CommandResult> {
    await writeFile(join(this.path, "settings.json"), JSON.stringify(given));
    return succeed(await this.run("keelson bundle create edge.tar --sign key.pem --stack prod"));
  }

  get #cache(): string {
    return join(this.#library.folder, "cache");
  }

  async #setUp(sshKey: string): Promise<void> {
    const { folder } = this.#library;
    await this.server.start();
    const chart = writeChart(folder, {
      "templates/map.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: from-chart\n",
    });
    this.server.files.set(
      "/db-1.0.0.tgz",
      execFileSync("tar", ["-cz", "-C", folder, relative(folder, chart)]),
    );
    const entry = { apiVersion: "v2", name: "db", version: "1.0.0", urls: ["db-1.0.0.tgz"] };
    this.server.files.set("/index.yaml", JSON.stringify({ apiVersion: "v1", entries: { db: [entry] } }));
    await linkCache(this.#cache);
    const sources = ["cache", "conda-forge", "pypi", "build"] as const;
    const pulumi = await resolvePulumi({ cache: this.#cache, sources });
    this.#env = {
      PATH: [
        join(this.path, "node_modules/.bin"),
        dirname(process.execPath),
        dirname(pulumi.program),
        process.env["PATH"],
      ].join(":"),
      KEELSON_CACHE: this.#cache,
      KEELSON_STATE: join(folder, "state"),
      KEELSON_SOURCES: sources.join(),
      KEELSON_MIRROR: this.server.url,
      HELM_CACHE_HOME: join(folder, "helm"),
      PULUMI_HOME: join(folder, "pulumi"),
      PULUMI_BACKEND_URL: `file://${folder}`,
      PULUMI_CONFIG_PASSPHRASE: passphrase,
      PULUMI_SKIP_UPDATE_CHECK: "true",
    };
    await writeFile(join(folder, "ssh-key"), sshKey, { mode: 0o600 });
    succeed(
      await this.run(`openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out key.pem
        openssl pkey -in key.pem -pubout -out public.pem
        pulumi stack init prod && pulumi config set charts ${this.server.url}
        pulumi config set --secret sshKey <${join(folder, "ssh-key")}`),
    );
  }
}

/** Fills a cache with links to the binaries and images of this computer's, so that nothing is built again or written there. */
async function linkCache(cache: string): Promise<void> {
  const shared = cacheDirectory();
  for await (const entry of glob("{artifacts,bundles}/**", { cwd: shared, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const from = join(entry.parentPath, entry.name);
    const to = join(cache, relative(shared, from));
    if (/\.(tmp|blobs|root)(\/|$)/.test(relative(shared, from))) continue;
    await mkdir(dirname(to), { recursive: true });
    // Records are written in place, and all other files are replaced.
    await (from.endsWith(".json") ? copyFile(from, to) : symlink(from, to));
  }
}
