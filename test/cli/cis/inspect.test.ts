import assert from "node:assert/strict";
import { assess, isClean } from "../../../cli/cis/assess.ts";
import { controls } from "../../../cli/cis/controls/index.ts";
import { inspect } from "../../../cli/cis/inspect.ts";
import { hostedTarget, targetsIn } from "../../../cli/cis/targets.ts";
import { assessmentJson, assessmentText } from "../../../cli/cis/text.ts";
import { reportPage } from "../../../cli/report/page.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import {
  type Answer,
  type ApiServer,
  type RecordedRequest,
  startApiServer,
} from "../../support/kube/api-server.ts";
import { cluster, clusterHost } from "../../support/bootstrap/bootstrap.ts";
import { evidenceOf } from "../../support/hardening/cis-evidence.ts";
import { idsWith, parseResults } from "../../support/hardening/cis.ts";
import { fakePool, FakeRunner } from "../../support/ssh/fake-runner.ts";

const { signal } = new AbortController();

describe("The CIS check of a cluster on keelson's hosts", () => {
  const hosts = [{ ...clusterHost("controlPlane"), connection: { address: "10.0.0.11" } }];
  const inspectWith = (fail: () => never, interruption = signal): ReturnType<typeof inspect> => {
    const pool = fakePool(new FakeRunner("cp1", [["sh -s", fail]]));
    return inspect(hostedTarget({ cluster, kubeconfig: undefined, hosts, workers: [] }, pool), interruption);
  };

  it("passes no control if neither the host nor the API can be read, and says why", async () => {
    const assessment = await inspectWith(() => {
      throw new KeelsonError("KEELSON_HOST_UNREACHABLE", "Cannot reach cp1");
    });

    assert.deepEqual(new Set(assessment.results.map(({ status }) => status)), new Set(["unknown", "manual"]));
    assert.equal(isClean(assessment), false);
    assert.match(
      assessmentText(assessment).join("\n"),
      /Not checked on cluster edge:\n {2}cp1: Cannot reach cp1 \(1\.1\.1, /,
    );
  });

  it("stops at an interruption", async () => {
    const controller = new AbortController();
    const interrupt = (): never => {
      controller.abort();
      throw new KeelsonError("KEELSON_ABORTED", "interrupted");
    };

    await assert.rejects(inspectWith(interrupt, controller.signal), { code: "KEELSON_ABORTED" });
  });
});

describe("The CIS check of a managed or an existing cluster", () => {
  let server: ApiServer;
  const forbidden = { status: 403, body: { kind: "Status", message: "forbidden" } };
  const answer = ({ path, query }: RecordedRequest): Answer => {
    if (path.endsWith("/clusterroles") || path.includes("/nodes/b/")) return forbidden;
    if (path.endsWith("/configz")) return { body: { kubeletconfig: { readOnlyPort: 10_255 } } };
    if (path !== "/api/v1/nodes") return { body: { metadata: {}, items: [] } };
    const [name, metadata] = query["continue"] === undefined ? ["a", { continue: "next" }] : ["b", {}];
    return { body: { metadata, items: [{ metadata: { name } }] } };
  };
  const exported = (): string => {
    const secret = { "4dabf18193072939515e22adb298388d": "1", plaintext: JSON.stringify(server.kubeconfig) };
    const resource = (types: string, name: string, properties = {}): object => ({
      urn: `urn:pulumi:prod::shop::${types}::${name}`,
      type: types.split("$").at(-1),
      ...properties,
    });
    const resources = [
      resource("keelson:index:EksCluster", "eks", { outputs: { kubeconfig: secret } }),
      resource("keelson:index:ExistingCluster", "dev"),
      resource("keelson:index:ExistingCluster$pulumi:providers:kubernetes", "dev", {
        inputs: { kubeconfig: secret },
      }),
      resource("keelson:index:ExistingCluster", "unused"),
    ];
    return JSON.stringify({ deployment: { resources } });
  };
  const inspectNamed = (name: string): ReturnType<typeof inspect> =>
    inspect(
      targetsIn(exported(), fakePool(), signal).find((target) => target.name === name)!,
      signal,
    );

  before(async () => {
    server = await startApiServer(answer);
  });

  after(() => server.stop());

  for (const name of ["eks", "dev"]) {
    it(`evaluates what the API of "${name}" shows, and skips the hosts`, async () => {
      const results = parseResults(assessmentJson(await inspectNamed(name)).join("\n"));

      const result = (id: string): (typeof results)[number] => results.find((each) => each.id === id)!;
      assert.deepEqual(
        ["1.2.15", "4.1.1", "4.2.4", "4.2.11", "5.1.2", "5.6.4"].map((id) => result(id).status),
        ["skipped", "skipped", "failed", "unknown", "unknown", "passed"],
      );
      assert.deepEqual(
        result("4.2.11").observations.map(({ where, status }) => `${where} ${status}`),
        ["a passed", "b unknown"],
      );
      assert.match(result("4.2.13").fix ?? "", /the tool or cloud service that runs the nodes/);
      assert.deepEqual(
        server.seen.filter(({ method, path }) => method !== "GET" || /secrets|configmaps/.test(path)),
        [],
      );
    });
  }

  it("names --kubeconfig for a cluster whose kubeconfig the stack does not have", async () => {
    const assessment = await inspectNamed("unused");

    assert.deepEqual(idsWith("passed", assessment.results), []);
    assert.match(assessmentText(assessment).join("\n"), /keelson doctor --cis --kubeconfig FILE/);
  });
});

describe("The CIS results", () => {
  const hostile = '<script>alert(1)</script>\u001B[2J\n  passed     9.9 "forged"';
  const assessment = {
    ...assess(
      evidenceOf([
        {
          name: "<b>cp1",
          host: { problem: hostile },
          kubelet: { value: { authorization: { mode: hostile } } },
        },
      ]),
    ),
    cluster: '"><i>',
  };

  it("have every number of the benchmark once, in order", () => {
    const sizes = {
      "1.1": 21,
      "1.2": 30,
      "1.3": 7,
      "1.4": 2,
      "2": 7,
      "3.1": 3,
      "3.2": 2,
      "4.1": 10,
      "4.2": 14,
      "4.3": 1,
      "5.1": 13,
      "5.2": 12,
      "5.3": 2,
      "5.4": 2,
      "5.5": 1,
      "5.6": 4,
    };
    const ids = Object.entries(sizes).flatMap(([section, size]) =>
      Array.from({ length: size }, (_, index) => `${section}.${index + 1}`),
    );

    assert.deepEqual(
      controls.map(({ id }) => id),
      ids.toSorted(new Intl.Collator("en", { numeric: true }).compare),
    );
  });

  it("keep a host's text from controlling the terminal or forging a line", () => {
    const text = assessmentText(assessment).join("\n");

    assert.ok(text.includes("forged") && !text.includes("\u001B"));
    assert.doesNotMatch(text, /^\s*passed +9\.9/m);
  });

  it("keep a host's text as text in the report, which lists the cluster under Needs attention", () => {
    const report = {
      stack: "shop/prod",
      made: new Date(0),
      clusters: [],
      diagnoses: [],
      apps: [],
      rollouts: [],
    };

    const page = reportPage({ ...report, cis: [assessment] });

    assert.doesNotMatch(page, /<script|<b>|<i>|No problems found/);
    for (const text of [
      "&lt;script&gt;alert(1)",
      "&lt;b&gt;cp1",
      "not a certification",
      "<code>hardening: &quot;cis&quot;</code>",
    ])
      assert.ok(page.includes(text), text);
  });
});
