import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseAllDocuments, stringify } from "yaml";
import { Route } from "../../../constructs/index.ts";
import type { Rule } from "../../../constructs/monitoring/rules.ts";
import { render } from "../../../constructs/testing/index.ts";
import { at, listAt } from "../../../constructs/values/manifest-fields.ts";
import { resolveArtifact } from "../../../internal/toolchain/resolve.ts";
import { settings } from "../../../internal/toolchain/settings.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { webService } from "../../support/constructs/constructs.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { describeLong } from "../../support/harness/long.ts";
import { binaryOf, freeAddress, Processes } from "../../support/platform/monitoring-binaries.ts";
import { promql } from "../../support/platform/prometheus-api.ts";
import { replayedMinutes, type Scenario, seriesOf } from "../../support/platform/replayed-traffic.ts";
import { slothArtifact } from "../../tools/sloth.ts";

/** Incidents start on the fourth day, when the longest window is full. */
const onset = 3 * 24 * 60 + 60;
const stepMinutes = 5;
const steady = (): number => 10_000;
const incident =
  (minutes: number, share: number) =>
  (minute: number): number =>
    minute >= onset && minute < onset + minutes ? share : 0;
const [fast, slow] = ["critical", "warning"];
const outage = [`availability ${fast}`, `availability ${slow}`];

/** Each scenario with the alerts that it must raise. The objectives are 99.9% available and 99% in time. */
const scenarios: Readonly<Record<string, readonly [Scenario, readonly string[]]>> = {
  "no-series": [{ requests: () => undefined }, []],
  "no-traffic": [{ requests: () => 0, failed: () => 0 }, []],
  "no-errors": [{ requests: steady }, []],
  "within-budget": [{ requests: steady, failed: () => 0.0005 }, []],
  blip: [{ requests: steady, failed: incident(2, 0.2) }, []],
  outage: [{ requests: steady, failed: incident(30, 1) }, outage],
  "one-percent": [{ requests: steady, failed: incident(600, 0.0101) }, outage],
  "slow-burn": [{ requests: steady, failed: incident(1300, 0.0047) }, [`availability ${slow}`]],
  "long-leak": [
    { requests: steady, failed: (minute) => (minute > 1500 ? 0.0017 : 0) },
    [`availability ${slow}`],
  ],
  "traffic-stops": [
    { requests: (minute) => (minute < onset + 30 ? 10_000 : 0), failed: incident(30, 1) },
    outage,
  ],
  restart: [{ requests: steady, failed: incident(30, 1), restart: onset + 10 }, outage],
  "slow-responses": [{ requests: steady, slow: incident(200, 0.53) }, [`latency ${fast}`, `latency ${slow}`]],
};

/** Traefik creates the series of a status code with its first response. */
const firstErrors: Scenario = {
  requests: steady,
  failed: (minute) => (minute < onset ? undefined : incident(4, 0.05)(minute - 1)),
};
const routes = {
  ...Object.fromEntries(Object.entries(scenarios).map(([name, [each]]) => [name, each])),
  "first-errors": firstErrors,
  "first-burst": {
    ...firstErrors,
    failed: (minute: number) => (minute < onset ? undefined : incident(1, 1)(minute)),
  },
};

describeLong("The rules of an SLO, replayed by vmalert", () => {
  const processes = new Processes();
  const startMs = Math.floor(Date.now() / 3_600_000 - 100) * 3_600_000;
  const timeAt = (minute: number): string => new Date(startMs + minute * 60_000).toISOString();
  const range = { start: timeAt(0), end: timeAt(replayedMinutes), step: `${stepMinutes}m` };
  let folder = "";
  let url = "";

  before(async function () {
    this.timeout(1_800_000);
    folder = await mkdtemp(join(tmpdir(), "keelson-slo-"));
    const address = await freeAddress();
    url = `http://${address}`;
    const flags = [`-storageDataPath=${folder}/data`, `-httpListenAddr=${address}`, "-search.disableCache"];
    processes.start("database", [await binaryOf("victoria-metrics"), ...flags]);
    await eventually(async () => void (await promql(url, "up")));
    const body = Object.entries(routes)
      .flatMap(([route, each]) => seriesOf(route, each, startMs))
      .join("\n");
    assert.ok((await fetch(`${url}/api/v1/import`, { method: "POST", body })).ok);
    await replay(keelsonRules());
  });

  after(async () => {
    await rm(folder, { recursive: true, force: true });
  });

  /** Evaluates the rules over the four days: first those that read the gateway's series, then those that read theirs. */
  async function replay(rules: readonly Rule[]): Promise<void> {
    for (const isDerived of [false, true]) {
      await fetch(`${url}/internal/force_flush`);
      const stage = rules.filter(({ expr }) => expr.includes("slo:") === isDerived);
      await writeFile(
        join(folder, "rules.yaml"),
        JSON.stringify({ groups: [{ name: "replay", rules: stage }] }),
      );
      const flags = [
        ...[`-rule=${folder}/rules.yaml`, `-evaluationInterval=${range.step}`],
        ...[`-datasource.url=${url}`, `-remoteWrite.url=${url}`, "-remoteWrite.maxQueueSize=1000000"],
        ...[
          `-replay.timeFrom=${range.start}`,
          `-replay.timeTo=${range.end}`,
          "-replay.maxDatapointsPerQuery=2000",
        ],
        ...["-replay.rulesDelay=0", "-replay.disableProgressBar"],
      ];
      succeed(await runCommand(await binaryOf("vmalert"), flags));
    }
    await fetch(`${url}/internal/force_flush`);
  }

  /** The minutes at which each alert fires, by objective and severity. */
  async function firing(
    selector: string,
    objective: string,
  ): Promise<Readonly<Record<string, readonly number[]>>> {
    const result = await promql(url, `last_over_time(ALERTS{alertstate="firing",${selector}}[1m])`, range);
    return Object.fromEntries(
      result.map(({ metric, values = [] }) => [
        `${metric[objective] ?? ""} ${metric["severity"] ?? ""}`,
        values.map(([seconds]) => (seconds * 1000 - startMs) / 60_000),
      ]),
    );
  }

  for (const [route, [, expected]] of Object.entries(scenarios)) {
    it(`raise ${expected.join(" and ") || "no alert"} for ${route}`, async () => {
      assert.deepEqual(Object.keys(await firing(`route="${route}"`, "slo")).toSorted(), expected);
    });
  }

  it("raise no alert for a blip that creates the series of its status code", async () => {
    assert.deepEqual(await firing('route="first-errors"', "slo"), {});
  });

  for (const [route, expected] of Object.entries({
    "no-series": 1,
    "no-traffic": 1,
    "no-errors": 1,
    "within-budget": 0.5,
    "first-burst": 1 - 1 / replayedMinutes / 0.001,
    outage: 1 - 30 / replayedMinutes / 0.001,
  })) {
    it(`leave ${Math.round(100 * expected)}% of the error budget for ${route}`, async () => {
      const query = `slo:period_error_budget_remaining:ratio{route="${route}",slo="availability"}`;

      const [series] = await promql(url, query, { time: range.end });

      assert.ok(Math.abs(Number(series?.value?.[1]) - expected) < 0.02, JSON.stringify(series));
    });
  }

  describe("beside the rules that Sloth generates", () => {
    before(async function () {
      this.timeout(1_800_000);
      const { directory } = await resolveArtifact(slothArtifact(), settings());
      const input = join(folder, "sloth.yaml");
      await writeFile(input, Object.keys(scenarios).map(slothSpec).join("\n---\n"));
      const { stdout } = succeed(await runCommand(join(directory, "sloth"), ["generate", "--input", input]));
      const rules = parseAllDocuments(stdout).flatMap((document) => rulesIn(document.toJS()));
      await replay(rules.filter(({ alert, expr }) => alert !== undefined || expr.includes("traefik_")));
    });

    for (const route of Object.keys(scenarios)) {
      it(`fire at the same times for ${route}`, async () => {
        assert.deepEqual(
          await firing(`route="${route}"`, "slo"),
          await firing(`sloth_service="${route}"`, "sloth_slo"),
        );
      });
    }
  });
});

function keelsonRules(): readonly Rule[] {
  const gateway = { name: "gateway", namespace: "keelson-gateway", implementation: "traefik" } as const;
  const monitoring = { namespace: "keelson-monitoring", labels: {}, loadsConfigMaps: true };
  const slo = { availability: 99.9, latency: { percent: 99, underMs: 300 } } as const;
  const { objects } = render(
    (chart) => {
      const to = webService({}, chart);
      for (const route of Object.keys(routes))
        new Route(chart, route, { host: `${route}.example.com`, to, slo });
    },
    { namespace: "shop", profile: { kubernetes: "1.35", gateway, monitoring } },
  );
  const files = objects
    .filter(({ kind }) => kind === "ConfigMap")
    .map((each) => at(each, "data", "rules.yaml"));
  return files.flatMap((text) => rulesIn(JSON.parse(String(text))));
}

function rulesIn(file: unknown): readonly Rule[] {
  return listAt(file, "groups").flatMap(({ rules }) => rules as Rule[]);
}

/** The same objectives, with queries as Sloth's examples write them. */
function slothSpec(route: string): string {
  const rate = (metric: string, filter = ""): string =>
    `sum(rate(traefik_router_${metric}{router=~"httproute-shop-${route}-gw-.*"${filter}}[{{.window}}]))`;
  const alerting = {
    name: "Sloth",
    page_alert: { labels: { severity: fast } },
    ticket_alert: { labels: { severity: slow } },
  };
  const slo = (name: string, objective: number, error_query: string, total_query: string): object => ({
    name,
    objective,
    sli: { events: { error_query, total_query } },
    alerting,
  });
  const timed = rate("request_duration_seconds_count");
  const slos = [
    slo("availability", 99.9, rate("requests_total", ',code=~"5.."'), rate("requests_total")),
    slo("latency", 99, `${timed} - ${rate("request_duration_seconds_bucket", ',le="0.3"')}`, timed),
  ];
  return stringify({ version: "prometheus/v1", service: route, slos });
}
