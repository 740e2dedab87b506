import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Engine } from "../../../internal/machines/container/engine.ts";
import { hasTool } from "../../../internal/machines/nspawn/requirements.ts";
import { localTarget } from "../../../internal/toolchain/artifact.ts";
import { defaultKubernetes, prepare } from "../../../internal/toolchain/index.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { extraImages } from "../../../scripts/local/images.ts";
import { succeed } from "../harness/command.ts";
import { skipWithoutLocalMachines } from "../harness/skip.ts";
import { baseImage, EngineLab } from "./engine-lab.ts";
import { startRegistry } from "./registry.ts";

const pulumi = "npm run --silent pulumi --";
const kubeconfig = (cluster: string): string => `$HOME/.local/state/keelson/local/${cluster}.kubeconfig`;
const kubectl = (cluster: string): string =>
  `$(echo $HOME/.cache/keelson/artifacts/kubectl/*/kubectl | cut -d ' ' -f 1) --kubeconfig ${kubeconfig(cluster)}`;

/** The tests of an engine, for the inside of a `describe`. Each continues with the clusters as the previous one left them. */
export function engineSuite(engine: Engine): void {
  const isDocker = engine === "docker";
  let lab: EngineLab;
  let ca = "";
  let urls: readonly string[] = [];

  const start = async (variables = ""): Promise<string> => {
    const { output } = succeed(await lab.run(`${variables} npm start`));
    urls = [...output.matchAll(/^ {2}curl (\S+)$/gm)].map(([, url = ""]) => url);
    return output;
  };
  const greetings = (): Promise<string[]> =>
    Promise.all(
      urls.map(
        async (url) => (JSON.parse(await lab.read(`curl -fsS ${url}`)) as { message: string }).message,
      ),
    );
  const previewNoChanges = (): Promise<string> =>
    lab.read(`${pulumi} preview --diff --expect-no-changes --stack local`);
  const output = (name: string): Promise<string> => lab.read(`${pulumi} stack output ${name} --stack local`);

  before(async function () {
    skipWithoutLocalMachines(this);
    // The user has no route out, and gets a copy of the cache.
    const tools = ["pulumi", "pulumi-language-nodejs", "kubectl"] as const;
    await prepare({
      kubernetes: defaultKubernetes,
      arch: localTarget().arch,
      origin: "build",
      extraImages,
      tools,
    });
    lab = new EngineLab(engine);
    await lab.start();
    ca = await startRegistry(lab);
    await lab.read("mkdir web");
    lab.write("web/Dockerfile", dockerfile);
    lab.write("web/index.html", "first");
    const flags = isDocker ? "" : "--tls-verify=false --compression-format zstd";
    await lab.read(
      `${engine} build --quiet --tag registry.test/web:1 web && ${engine} push ${flags} registry.test/web:1`,
    );
  });

  after(() => lab.close());

  it("says what to do without an engine, before it downloads anything", async () => {
    const result = await lab.run(`${lab.hostVariable}=unix:///none KEELSON_CACHE=$HOME/empty npm start`);

    assert.equal(result.exitCode, 1);
    assert.match(result.output, new RegExp(`driver "${engine}": .*\\n +Start [^]*driver "nspawn": .*root`));
    await lab.read("test ! -e $HOME/empty");
  });

  it("says which engine npm run stop could not search for machines", async () => {
    const result = succeed(await lab.run(`${lab.hostVariable}=unix:///none npm run stop`));

    assert.match(result.output, new RegExp(`If ${engine} has machines, they remain`));
  });

  const renamed = `sh -c 'hostname laptop && exec "$@"' sh`;
  const choices = {
    "prefers the engine to nspawn": ["", engine],
    "takes nspawn if the base image is unavailable": [
      "KEELSON_MACHINE_BASE_IMAGE=registry.test/none:1",
      "nspawn",
    ],
    "takes an engine with another host name whose ports are reachable": [`unshare --uts ${renamed}`, engine],
    "takes nspawn in a dev container with the host's socket": [`unshare --uts --net ${renamed}`, "nspawn"],
  } as const;
  for (const [title, [prefix, kind]] of Object.entries(choices)) {
    it(`${title}, as root`, async () => {
      const env = `env -u KEELSON_MACHINE_DRIVER ${lab.variables.join(" ")} ${prefix}`;
      const script =
        'require("./internal/machines/index.ts").chooseDriver().then(({ kind }) => console.log(kind))';

      const result = await lab.runAsRoot(`${env} ${process.execPath} -e '${script}'`);

      assert.equal(succeed(result).stdout.trim(), kind);
      assert.equal(await lab.read(`${engine} ps --all --quiet`), "");
    });
  }

  it("passes the machines' contract, even if Docker's default platform is a foreign one", async () => {
    const mocha = "node_modules/mocha/bin/mocha.js --no-config test/contracts/container-machines.ts";
    const variables = `KEELSON_MACHINE_DRIVER=${engine} DOCKER_DEFAULT_PLATFORM=linux/s390x`;

    assert.match(await lab.read(`${variables} sh scripts/with-node.sh ${mocha}`), /\b2\d passing/);
  });

  it("runs npm start, with a short output and an app on both clusters", async () => {
    const printed = await start();

    assert.match(printed, new RegExp(`Starting two clusters with ${engine}`));
    assert.ok(printed.split("\n").length < 50, printed);
    assert.deepEqual(await greetings(), ["Hello from east", "Hello from west"]);
    await previewNoChanges();
  });

  it("gives kubectl and keelson access to the nodes, which have no route", async () => {
    const address = await lab.read(
      `${kubectl("east")} get node w1 -o 'jsonpath={.status.addresses[0].address}'`,
    );
    const direct = await lab.run(`curl -sS --max-time 3 http://${address}:10256/healthz`);

    assert.equal(direct.exitCode, 7, direct.output);
    assert.match(await lab.read(`${kubectl("west")} logs -n hello deployment/hello`), /Starting podinfo/);
    assert.match(
      await lab.read("npm run --silent keelson -- kubeconfig west"),
      /server: https:\/\/127\.0\.0\.1:/,
    );
    assert.equal(await lab.read("npm run --silent keelson -- ssh east/w1 hostname"), "keelson-local-east-w1");
    assert.match(await lab.read("npm run --silent keelson -- doctor --timeout 300"), /cluster west: healthy/);
  });

  it("refuses to start, update or delete the machines through another engine", async () => {
    const socket = await lab.startEngine("other");
    if (isDocker) await lab.read(`docker context create other --docker host=${socket}`);
    const switched = isDocker ? "env -u DOCKER_HOST DOCKER_CONTEXT=other" : `CONTAINER_HOST=${socket}`;

    for (const command of ["npm start", "npm run stop", `${pulumi} up --yes --stack local`]) {
      const result = await lab.run(`${switched} ${command}`);
      assert.notEqual(result.exitCode, 0, result.output);
      assert.match(result.output, /it is in another engine[^]*Switch back/);
    }

    assert.equal(await lab.read(`${switched} ${engine} ps --all --quiet`), "");
  });

  it("builds the user's app, and serves each edit while keelson up watches", async () => {
    const demo = readFileSync(join(lab.clone, "stacks/demo.ts"), "utf8");
    const registries = `registries: { "registry.test": { ca: ${JSON.stringify(ca)} } },`;
    lab.write("stacks/demo.ts", demo.replace('labels: { region: "west" },', `$& ${registries}`) + ownApp);

    const watched = await lab.run(
      "exec sh scripts/with-node.sh cli/main.ts up --yes --stack local --watch web",
      {
        when: {
          isDue: (printed) => printed.includes("Waiting for changes"),
          act: async (child) => {
            try {
              const url = await output("web");
              assert.equal(await lab.read(`curl -fsS ${url}`), "first");
              lab.write("web/index.html", "second");
              const probe = async (): Promise<true | undefined> =>
                (await lab.run(`curl -sS ${url}`)).stdout === "second" || undefined;
              await waitFor({ what: "the edit to be served", deadlineMs: 120_000, probe });
            } finally {
              child.kill("SIGINT");
            }
          },
        },
      },
    );
    assert.match(watched.output, /s {2}Done\n\n(\S+ +http:.*\n)+Waiting for changes/);
    assert.match(watched.output, /LoadedImage west-web: update done/);
  });

  it("pulls an image from a registry, whose name pods resolve too", async () => {
    await lab.read(`${kubectl("west")} run pulled --image registry.test/web:1`);

    await lab.read(`${kubectl("west")} wait pod/pulled --for condition=Ready --timeout 90s`);
    assert.match(
      await lab.read(`${kubectl("west")} exec pulled -- getent hosts registry.test`),
      /^192\.0\.2\.10/,
    );
  });

  it("repairs the clusters after all containers were stopped and their network pruned, at the same URLs", async () => {
    const before = urls;
    await lab.read(`${engine} stop $(${engine} ps --quiet)`);
    const pruned = await lab.read(`${engine} network prune --force`);
    assert.equal(
      pruned.includes("keelson-local"),
      isDocker,
      "only Docker prunes a network that has containers",
    );

    // Downloads are allowed, from a mirror that is down.
    const printed = await start("env -u KEELSON_SOURCES KEELSON_MIRROR=http://127.0.0.1:1");

    assert.doesNotMatch(printed, /Cannot reach|Retrying|Building/);
    assert.deepEqual(urls, before);
    assert.deepEqual(await greetings(), ["Hello from east", "Hello from west"]);
    assert.equal(await lab.read(`curl -fsS --retry 6 --retry-all-errors ${await output("web")}`), "second");
    await previewNoChanges();
  });

  it("leaves no container, network or volume after npm run stop, which prints a few lines", async () => {
    const result = succeed(await lab.run("npm run --silent stop"));

    assert.equal(result.output, "Deleting the clusters and their machines\nDeleted the clusters\n");
    assert.equal(await lab.read(`${engine} ps --all --quiet && ${engine} volume ls --quiet`), "");
    assert.doesNotMatch(await lab.read(`${engine} network ls`), /\.kl/);
  });

  if (isDocker) return;

  it("also manages the machines with Docker's client, on Podman's socket", async function () {
    if (!(await hasTool("docker"))) this.skip();
    const docker = "DOCKER_HOST=$CONTAINER_HOST KEELSON_MACHINE_DRIVER=docker npm run --silent machines --";

    await lab.read(`${docker} create other one && ${docker} off one && ${docker} start one`);

    assert.equal(await lab.read(`${docker} ssh one hostname`), "one");
    await lab.read(`${docker} destroy one`);
  });

  it("lets root's nspawn machines pull from the registry too, through the mirror's proxy", async () => {
    lab.write("stacks/demo.ts", pullingProgram(ca));
    const npm = `cd ${lab.clone} && KEELSON_STATE=${lab.folder}/nspawn KEELSON_SOURCES=cache,download,build npm`;

    const started = await lab.runAsRoot(`${npm} start`);
    succeed(await lab.runAsRoot(`${npm} run stop`));

    assert.match(succeed(started).output, /with nspawn[^]*curl http:\/\/10\./);
  });
}

const dockerfile = `
FROM ${baseImage}
RUN apt-get update && apt-get install --yes busybox
COPY index.html /www/
USER 1000
STOPSIGNAL SIGKILL
CMD ["busybox", "httpd", "-f", "-p", "8080", "-h", "/www"]
`;

const ownApp = `
import { late } from "./sdk/late.ts";

const { ref } = west.loadImage("web", { build: "../web" });
const shop = new Workload("shop", {
  clusters: [west],
  app: (chart) => {
    new WebService(chart, "web", { image: late(ref), port: 8080, health: { ready: "/" }, expose: { nodePort: 30080 } });
  },
});
export const web = shop.addresses.apply((all) => all.west.web.urls[0]);
`;

function pullingProgram(ca: string): string {
  return `
import { WebService } from "../constructs/index.ts";
import { LocalCluster, Workload } from "./index.ts";

const registries = { "registry.test": { ca: ${JSON.stringify(ca)} } };
const lab = new LocalCluster("lab", { workers: 0, controlPlane: { schedulable: true }, registries });
export const kubeconfigs = { lab: lab.kubeconfig };
export const { addresses } = new Workload("shop", {
  clusters: [lab],
  app: (chart) => {
    new WebService(chart, "web", { image: "registry.test/web:1", port: 8080, health: { ready: "/" }, expose: { nodePort: 30080 } });
  },
});
`;
}
