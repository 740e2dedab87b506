import assert from "node:assert/strict";
import type { Alert } from "../../../platform/monitoring/options.ts";
import { eventually } from "./gateway-requests.ts";
import { binaryOf, freeAddress, Processes } from "./monitoring-binaries.ts";
import { promql } from "./prometheus-api.ts";

/** The monitoring add-on's database as a process, for metrics that a test reads itself at times that it chooses. */
export class AlertReplay {
  readonly #processes = new Processes();
  #url = "";

  async start(folder: string): Promise<void> {
    const address = await freeAddress();
    this.#url = `http://${address}`;
    const flags = [`-storageDataPath=${folder}`, `-httpListenAddr=${address}`, "-search.disableCache"];
    this.#processes.start("database", [await binaryOf("victoria-metrics"), ...flags]);
    await eventually(async () => void (await promql(this.#url, "up")));
  }

  /** Stores metrics in Prometheus's text format, at a time in seconds since 1970. */
  async store(metrics: string, time: number): Promise<void> {
    const path = `/api/v1/import/prometheus?timestamp=${String(time * 1000)}`;
    assert.ok((await fetch(this.#url + path, { method: "POST", body: metrics })).ok);
  }

  /** The alerts whose condition has held for their `forMinutes` at that time. Needs a sample every five minutes. */
  async firing(alerts: Readonly<Record<string, Alert>>, time: number): Promise<readonly string[]> {
    await fetch(`${this.#url}/internal/force_flush`);
    const names: string[] = [];
    for (const [name, { when, forMinutes = 5 }] of Object.entries(alerts)) {
      const range = { start: String(time - forMinutes * 60), end: String(time), step: "5m" };
      const series = await promql(this.#url, when, range);
      // The two sides of an `or` are one alert, although only one of them keeps the metric's name.
      const times = new Set(series.flatMap(({ values = [] }) => values.map(([seconds]) => seconds)));
      if (times.size > forMinutes / 5) names.push(name);
    }
    return names;
  }
}
