import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { secret } from "@pulumi/pulumi";
import { Helm } from "cdk8s";
import { describeFindings, Manifests } from "../../../constructs/index.ts";
import { type ChartEngine, useChartEngine } from "../../../constructs/manifests/helm/engine.ts";
import { render } from "../../../constructs/testing/index.ts";
import { resolve } from "../../../internal/toolchain/index.ts";
import { prepareToolNow } from "../../../internal/toolchain/on-demand.ts";
import { useHelm } from "../../support/charts/charts.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";
import { files, malformed, scalars, widget } from "../../support/constructs/manifest-samples.ts";
import { podsByLevel } from "../../support/constructs/pod-security-samples.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";

describe("Manifests, compared with kubectl and a real API server", () => {
  const tree = useFileTrees();
  const originalPath = process.env["PATH"] ?? "";
  let server: RealApiServer;

  before(async () => {
    process.env["PATH"] = `${(await resolve("kubectl")).directory}${delimiter}${originalPath}`;
    server = await startRealApiServer();
  });

  after(async () => {
    process.env["PATH"] = originalPath;
    await server.stop();
  });

  function kubectl(command: string, input = ""): { status: number | null; stdout: string; stderr: string } {
    const options = [`--kubeconfig=${server.kubeconfigPath}`, `--cache-dir=${server.kubeconfigPath}.cache`];
    return spawnSync("kubectl", [...command.split(" "), ...options], { input, encoding: "utf8" });
  }

  /** The objects that a command prints as JSON, one after another or as a List. */
  function objectsOf(command: string, input = ""): readonly Record<string, unknown>[] {
    const { status, stdout, stderr } = kubectl(`${command} -o json`, input);
    assert.equal(status, 0, stderr);
    const printed = JSON.parse(`[${stdout.replaceAll("\n}\n{", "},{")}]`) as { items?: [] }[];
    return printed.flatMap((each) => each.items ?? each);
  }

  const parse = "annotate --local -f - seen=yes";
  const specsOf = (text: string): unknown[] => objectsOf(parse, text).map(({ spec }) => spec);
  const read = (path: string) =>
    render((chart) => new Manifests(chart, "theirs", { path }), { namespace: "default" });

  it("has samples of scalars that kubectl reads as stated", () => {
    const text = scalars.map(([scalar]) => widget(`  a: ${scalar}`)).join("---\n");

    assert.deepEqual(
      specsOf(text),
      scalars.map(([, a]) => ({ a })),
    );
  });

  for (const [title, [text, specs]] of Object.entries(files)) {
    it(`has a sample of ${title} that kubectl reads as stated`, () => {
      assert.deepEqual(specsOf(text), specs);
    });
  }

  it("has malformed samples that kubectl rejects", () => {
    const accepted = Object.entries(malformed).filter(([, [text]]) => kubectl(parse, text).status === 0);

    assert.deepEqual(accepted, []);
  });

  it("stores the same objects as kubectl apply, for null values", () => {
    const text = `apiVersion: v1
kind: ConfigMap
metadata: {name: a, labels: {empty: }, annotations: }
data: {title: , day: 2024-03-05}
---
apiVersion: v1
kind: Secret
metadata: {name: a}
data: {a: }
stringData: {b: }
---
apiVersion: v1
kind: PodTemplate
metadata: {name: a, creationTimestamp: null}
template:
  spec:
    nodeSelector: {role: }
    containers: [{name: a, image: "a:1", args: [a, null], env: [{name: A, value: }], resources: {limits: {cpu: }}}]
    volumes: [{name: a, emptyDir: }]
`;
    const stored = (input: string) =>
      objectsOf("apply --server-side --dry-run=server -f -", input).map((each) => ({
        ...each,
        metadata: { ...(each["metadata"] as object), uid: "", creationTimestamp: "" },
      }));

    const app = read(tree({ "a.yaml": text }));

    app.expectFindings();
    assert.deepEqual(
      stored(JSON.stringify({ apiVersion: "v1", kind: "List", items: app.objects })),
      stored(text),
    );
  });

  for (const [level, refused] of [
    ["restricted", ["baseline", "privileged"]],
    ["baseline", ["privileged"]],
  ] as const) {
    it(`has samples of pods that the level "${level}" admits and rejects as stated`, () => {
      kubectl(`create namespace ${level}`);
      kubectl(`label namespace ${level} pod-security.kubernetes.io/enforce=${level}`);
      kubectl(`create serviceaccount default -n ${level}`);
      const items = Object.entries(podsByLevel).flatMap(([needed, specs]) =>
        specs.map((spec, at) => ({
          apiVersion: "v1",
          kind: "Pod",
          metadata: { name: `${needed}-${at}` },
          spec,
        })),
      );

      const { stderr } = kubectl(
        `create -n ${level} -f -`,
        JSON.stringify({ apiVersion: "v1", kind: "List", items }),
      );

      assert.deepEqual(
        [...stderr.matchAll(/pods "(\S+)" is forbidden: violates PodSecurity/g)].map(([, name]) => name),
        items
          .map(({ metadata }) => metadata.name)
          .filter((name) => refused.some((each) => name.startsWith(each))),
      );
    });
  }

  const overlay = {
    "base/kustomization.yaml": "resources: [a.yaml, b.yaml]",
    "base/a.yaml":
      "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {window: '22:30', debug: 'on'}",
    "base/b.yaml": "apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: b}",
    "prod/kustomization.yaml":
      "resources: [../base]\nnamespace: shop\nnamePrefix: prod-\nconfigMapGenerator: [{name: c, literals: [mode=0755]}]",
  };

  it("builds a kustomization as kubectl apply -k does", () => {
    const path = join(tree(overlay), "prod");

    const expected = objectsOf(`create --dry-run=client -k ${path}`);

    assert.equal(expected.length, 3);
    assert.deepEqual(read(path).objects, expected);
    assert.deepEqual(read(join(path, "kustomization.yaml")).objects, expected);
  });

  it("builds a kustomization with the toolchain's kubectl for an engine, if the PATH has none", () => {
    const path = join(tree(overlay), "prod");
    const withKubectl = process.env["PATH"] ?? "";
    const expected = read(path).objects;
    process.env["PATH"] = tree({});

    try {
      const app = render((chart) => {
        useChartEngine(chart, { prepareTool: prepareToolNow } as ChartEngine);
        return new Manifests(chart, "theirs", { path });
      });

      assert.equal(app.objects.length, 3);
      assert.deepEqual(app.objects, expected);
    } finally {
      process.env["PATH"] = withKubectl;
    }
  });

  const badLiteral = "resources: [../base]\nsecretGenerator: [{name: c, literals: [hunter2]}]";
  for (const [title, change, message] of [
    ["an empty file in a base", { "base/b.yaml": "" }, /base\/b\.yaml" contains no objects/],
    ["no resources", { "prod/kustomization.yaml": "resources: []" }, /contains no objects|is empty/],
    ["a missing resource", { "base/kustomization.yaml": "resources: [c.yaml]" }, /Cannot build .*c\.yaml/],
    ["a malformed literal", { "prod/kustomization.yaml": badLiteral }, /Cannot build .*literal/],
    [
      "a malformed patch",
      { "prod/kustomization.yaml": "patches: [{patch: 'password: hunter2'}]" },
      /Cannot build/,
    ],
  ] as const) {
    it(`reports a kustomization with ${title}`, () => {
      const app = read(join(tree({ ...overlay, ...change }), "prod"));

      assert.deepEqual(app.objects, []);
      assert.match(describeFindings(app.findings), message);
      assert.doesNotMatch(describeFindings(app.findings), /hunter2/);
    });
  }
});

describe("cdk8s' Helm, with the real helm", () => {
  const tree = useFileTrees();
  useHelm();
  // cdk8s never deletes the folders that it renders into.
  const temporary = tmpdir();
  before(() => {
    process.env["TMPDIR"] = tree({});
  });
  after(() => {
    process.env["TMPDIR"] = temporary;
  });

  for (const [field, filter] of [
    ["data", "b64enc"],
    ["stringData", "quote"],
  ]) {
    it(`reports a Pulumi Output that became text in a Secret's ${field}`, () => {
      const chart = tree({
        "Chart.yaml": "apiVersion: v2\nname: db\nversion: 1.0.0",
        "templates/a.yaml": `apiVersion: v1\nkind: Secret\nmetadata: {name: a}\n${field}:\n  a: {{ .Values.a | ${filter} }}`,
      });
      const withValue = (a: unknown) => render((scope) => new Helm(scope, "db", { chart, values: { a } }));

      withValue("plain").expectFindings("include-unreliable");
      withValue(secret("hunter2")).expectFindings("include-unreliable", "late-unwrapped");
    });
  }
});
