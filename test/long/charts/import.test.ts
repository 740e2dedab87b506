import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import * as pulumi from "@pulumi/pulumi";
import { App, Chart } from "cdk8s";
import ts from "typescript";
import { late } from "../../../stacks/index.ts";
import { resolvePulumi } from "../../../internal/toolchain/pulumi.ts";
import { useHelm } from "../../support/charts/charts.ts";
import { type CommandResult, runCommand, succeed } from "../../support/harness/command.ts";
import { makeKey, startSshServer } from "../../support/ssh/ssh-server.ts";
import {
  crdOf,
  keelsonImport,
  manifestOf,
  newProject,
  sampleCrds,
  versionOf,
  writeFiles,
} from "../../support/constructs/imported-crds.ts";
import { mockEngine } from "../../support/engine/mocked-engine.ts";
import { deployMocked, mockedCluster } from "../../support/engine/mocked-workload.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";

const program = `import type { Chart } from "cdk8s";
import type { Late } from "keelson/constructs";
import { Backup, BackupSpec, BackupV1beta1, ObjectResource, RecordResource } from "./files/example.com.ts";

export function app(chart: Chart, late: Late<string> | "Full"): void {
  new Backup(
    chart,
    "daily",
    {
      metadata: { annotations: { note: late } },
      spec: {
        target: late, mode: late, port: late, labels: { a: late }, matrix: [["a", late]], level: -1, enabled: {},
        plugin: { name: "a", more: [1] }, anything: 1, "max-age": "1d", "3rd.party/x": "y",
        template: { apiVersion: "v1", kind: "Thing", data: "d" },
      },
    },
    { patches: [{ spec: { retries: 2 } }] },
  );
  new Backup(chart, "least", { spec: { target: "s3", port: 80 } });
  new BackupSpec(chart, "eu", { region: "eu" });
  new ObjectResource(chart, "free", { any: { thing: true } });
  new RecordResource(chart, "www", { spec: { a: "b" } });
}

export function mistakes(chart: Chart, late: Late<string>): void {
  new BackupV1beta1(chart, "right", { spec: { bucket: "b" } });
${[
  'Backup(chart, "a", { spec: { target: "s3", retrys: 1 } })',
  'Backup(chart, "a", { spec: { target: "s3", claim: { spek: "" } } })',
  'Backup(chart, "a", { spek: {} })',
  'Backup(chart, "a", { spec: {} })',
  'Backup(chart, "a", { spec: { target: "s3", mode: "full" } })',
  'Backup(chart, "a", { spec: { target: "s3", retries: late } })',
  'Backup(chart, "a", { spec: { target: "s3", port: true } })',
  'Backup(chart, "a", { spec: { target: "s3", enabled: { a: 1 } } })',
  'Backup(chart, "a", { spec: { target: "s3", plugin: { name: 1 } } })',
  'Backup(chart, "a", { status: {} })',
  'Backup(chart, "a", { metadata: { name: late } })',
  'Backup(chart, "a", {}, { patches: [{ spec: { retrys: 2 } }] })',
  'BackupV1beta1(chart, "a", { spec: { target: "s3" } })',
  'BackupSpec(chart, "a", { metadata: { namespace: "shop" } })',
]
  .map((line) => `  // @ts-expect-error\n  new ${line};`)
  .join("\n")}
}
`;

describe("Constructs from keelson import", () => {
  let project: string;
  const at = (path: string): string => join(project, path);
  const textIn = (folder: string): string => readFileSync(at(`${folder}/example.com.ts`), "utf8");
  const loadApp = async (): Promise<(chart: Chart, value: unknown) => void> =>
    ((await import(pathToFileURL(at("program.ts")).href)) as { app: () => void }).app;

  before(async () => {
    project = newProject();
    writeFiles(project, { "crds.yaml": manifestOf(...sampleCrds), "program.ts": program });
    await keelsonImport(at("crds.yaml"), "-o", at("files"));
  });

  after(() => {
    rmSync(project, { recursive: true, force: true });
  });

  it("compile under the strictest options, and each mistake is a compile error", () => {
    const { config } = ts.readConfigFile("tsconfig.json", (path) => ts.sys.readFile(path)) as {
      config: object;
    };
    const { options } = ts.parseJsonConfigFileContent(config, { ...ts.sys, readDirectory: () => [] }, ".");
    const compiled = ts.createProgram([at("program.ts")], { ...options, rootDir: "/" });

    const errors = ["program.ts", "files/example.com.ts"]
      .flatMap((name) => ts.getPreEmitDiagnostics(compiled, compiled.getSourceFile(at(name))))
      .map(({ file, start = 0, messageText }) =>
        [ts.flattenDiagnosticMessageText(messageText, " "), file?.text.slice(start, start + 100)].join(
          " at ",
        ),
      );

    assert.deepEqual(errors, []);
  });

  it("get their late values from a Workload", async () => {
    const [engine, app] = [await mockEngine(), await loadApp()];

    await deployMocked("shop", {
      clusters: [mockedCluster("edge")],
      app: (chart) => {
        app(chart, late(pulumi.output("Incremental")));
      },
    });
    engine.close();

    const daily = engine.manifests().find((each) => each.metadata.name.endsWith("daily"));
    const { metadata, spec } = daily as unknown as Record<string, Record<string, Record<string, unknown>>>;
    assert.deepEqual(
      [metadata?.["annotations"]?.["note"], spec?.["target"], spec?.["mode"], spec?.["labels"]?.["a"]],
      Array(4).fill("Incremental"),
    );
  });

  describe("with a chart", () => {
    useHelm();
    const manifestType = "application/vnd.oci.image.manifest.v1+json";
    const digestOf = (bytes: Buffer): string => `sha256:${hash("sha256", bytes)}`;
    const helmHome = (): Record<string, string> => ({
      HELM_CONFIG_HOME: at("helm"),
      HELM_CACHE_HOME: at("helm"),
    });
    const helm = async (...args: readonly string[]): Promise<void> => {
      succeed(await runCommand("helm", args, { env: helmHome() }));
    };

    /** Fills one folder with the files of both a chart repository and a registry. */
    async function publish(): Promise<void> {
      await helm("package", at("chart"), "--destination", at("repo"));
      await helm("repo", "index", at("repo"));
      const store = (mediaType: string, bytes: Buffer): object => {
        writeFileSync(at(`repo/${digestOf(bytes)}`), bytes);
        return { mediaType, digest: digestOf(bytes), size: bytes.length };
      };
      const metadata = Buffer.from(JSON.stringify({ apiVersion: "v2", name: "operator", version: "1.2.3" }));
      const archive = readFileSync(at("repo/operator-1.2.3.tgz"));
      const manifest = JSON.stringify({
        schemaVersion: 2,
        config: store("application/vnd.cncf.helm.config.v1+json", metadata),
        layers: [store("application/vnd.cncf.helm.chart.content.v1.tar+gzip", archive)],
      });
      store(manifestType, Buffer.from(manifest));
      writeFileSync(at("repo/1.2.3"), manifest);
    }

    before(() => {
      const [backup = {}, second = {}, ...others] = sampleCrds;
      writeFiles(project, {
        "chart/Chart.yaml": "apiVersion: v2\nname: operator\nversion: 1.2.3\n",
        "chart/crds/backup.yaml": manifestOf(backup),
        "chart/templates/crds.yaml": `{{ if .Values.crds }}\n${manifestOf(...others)}\n{{ end }}`,
        "chart/charts/sub/Chart.yaml": "apiVersion: v2\nname: sub\nversion: 1.0.0\n",
        "chart/charts/sub/crds/second.yaml": manifestOf(second),
        "values.yaml": "crds: true",
      });
    });

    it("are the same from its crds folder, templates and subcharts as from a file", async () => {
      await keelsonImport("--chart", at("chart"), "--values", at("values.yaml"), "-o", at("local"));

      assert.equal(textIn("local"), textIn("files"));
    });

    it("are the same from a repository, by URL or by name, and from an OCI registry", async () => {
      const server = createServer(({ url = "" }, response) => {
        const type = url.includes("/manifests/") ? manifestType : "application/octet-stream";
        const path = at(`repo/${basename(url)}`);
        if (!existsSync(path)) return void response.writeHead(404).end();
        const body = readFileSync(path);
        const headers = { "content-length": body.length, "docker-content-digest": digestOf(body) };
        response.writeHead(200, { "content-type": type, ...headers }).end(body);
      }).listen(0, "127.0.0.1");
      await once(server, "listening");
      const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
      const sources = {
        url: ["--chart", "operator", "--repo", `http://${host}`],
        name: ["--chart", "operator", "--repo", "acme"],
        oci: ["--chart", `oci://${host}/charts/operator`, "--plain-http"],
      };

      try {
        await publish();
        await helm("repo", "add", "acme", `http://${host}`);
        for (const [name, words] of Object.entries(sources)) {
          const run = (version: string): Promise<CommandResult> => {
            const more = ["--version", version, "--set", "crds=true", "-o", at(name)];
            return runCommand(process.execPath, ["cli/main.ts", "import", ...words, ...more], {
              env: helmHome(),
            });
          };
          succeed(await run("1.2.3"));
          assert.match((await run("9.9.9")).output, /Cannot render chart .*9\.9\.9/);
          assert.equal(textIn(name), textIn("files"));
        }
      } finally {
        server.close();
      }
    });
  });

  describe("with an API server", () => {
    let server: RealApiServer | undefined;
    const many = Array.from({ length: 20 }, (_, index) =>
      crdOf(`Kind${index}`, [versionOf("v1", {})], { group: "example.org" }),
    );

    before(async () => {
      server = await startRealApiServer();
      const path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
      for (const body of [...sampleCrds, ...many])
        await server.client.request({ method: "POST", path, body });
    });

    after(() => server?.stop());

    it("are the same from the cluster as from a file, on every page of its list", async () => {
      const printed = await keelsonImport("--kubeconfig", server!.kubeconfigPath, "-o", at("cluster"));

      assert.equal(textIn("cluster"), textIn("files"));
      assert.equal(printed.match(/Kind\d+/g)?.length, many.length);
    });

    it("are the same from a stack's cluster, which only SSH reaches", async () => {
      const { privateKey, publicKey } = makeKey();
      const ssh = await startSshServer({ authorized: [publicKey] });
      const connection = { address: "127.0.0.1", port: ssh.port, user: "admin", privateKey };
      const endpoint = { mode: "address", host: "127.0.0.1", port: Number(new URL(server!.access.url).port) };
      const resource = {
        urn: "urn:pulumi:prod::shop::keelson:index:ControlPlane::edge",
        type: "keelson:index:ControlPlane",
        inputs: {
          cluster: { name: "edge", endpoint },
          identity: {},
          hosts: { cp1: { nodeAddress: "127.0.0.1", connection } },
        },
        outputs: { kubeconfig: server!.kubeconfig },
      };
      writeFiles(project, {
        "Pulumi.yaml": "name: shop\nruntime: nodejs\n",
        "state.json": JSON.stringify({ version: 3, deployment: { resources: [resource] } }),
      });
      const env = {
        KEELSON_STATE: at("state"),
        PULUMI_HOME: at("pulumi"),
        PULUMI_BACKEND_URL: pathToFileURL(project).href,
        PULUMI_CONFIG_PASSPHRASE: "test",
        PULUMI_SKIP_UPDATE_CHECK: "true",
      };
      const stack = ["-C", project, "--stack", "prod"];

      try {
        const cli = (await resolvePulumi({ providerOnDemand: true })).program;
        succeed(await runCommand(cli, ["stack", "init", ...stack], { env }));
        succeed(await runCommand(cli, ["stack", "import", "--file", at("state.json"), ...stack], { env }));
        const words = ["cli/main.ts", "import", "--cluster", ...stack, "-o", at("stack")];
        succeed(await runCommand(process.execPath, words, { env }));
      } finally {
        await ssh.stop();
      }

      assert.equal(textIn("stack"), textIn("files"));
      assert.deepEqual(ssh.users, ["admin"]);
    });

    it("render objects that the server accepts with strict field validation", async () => {
      const chart = new Chart(new App(), "shop", { namespace: "default" });
      (await loadApp())(chart, "Full");

      for (const body of chart.toJson() as { kind: string; metadata: { namespace?: string } }[]) {
        const scope = body.metadata.namespace === undefined ? "" : "namespaces/default/";
        const path = `/apis/example.com/v1/${scope}${body.kind.toLowerCase()}s`;
        await server!.client.request({ method: "POST", path, body, query: { fieldValidation: "Strict" } });
      }
    });
  });
});
