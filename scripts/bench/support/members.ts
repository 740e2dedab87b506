import { randomInt } from "node:crypto";
import { ServedCluster } from "../../../test/support/kube/served-cluster.ts";
import type { BenchMember } from "../fleet-program/index.ts";
import { LatencyProxy } from "./latency-proxy.ts";

/**
 * Many clusters, each an in-memory API server behind a slow link. A Workload has the same namespace on all of its
 * clusters, so they cannot share a real API server.
 */
export class Members {
  readonly #clusters: ServedCluster[] = [];
  readonly #ways: LatencyProxy[] = [];
  readonly #network = `127.${randomInt(128, 255)}`;
  readonly #roundTripsMs: readonly number[];

  /** The members' round trips take turns. */
  constructor(roundTripsMs: readonly number[]) {
    this.#roundTripsMs = roundTripsMs;
  }

  /** Replaces the members with this many empty ones. */
  async start(count: number): Promise<readonly BenchMember[]> {
    await this.close();
    const members: BenchMember[] = [];
    for (let index = 0; index < count; index += 1) members.push(await this.#add(index));
    return members;
  }

  /** The connection to a member. A negative index counts from the end. */
  way(place: number): LatencyProxy {
    const way = this.#ways.at(place);
    if (way === undefined) throw new Error(`There is no member ${place}`);
    return way;
  }

  /** How many members run this version of the app. */
  holding(version: string): number {
    const path = "/apis/apps/v1/namespaces/bench/deployments/web";
    return this.#clusters.filter(({ objects }) =>
      JSON.stringify(objects.get(path) ?? {}).includes(`/web:${version}"`),
    ).length;
  }

  async close(): Promise<void> {
    for (const way of this.#ways.splice(0)) way.close();
    await Promise.all(this.#clusters.splice(0).map((cluster) => cluster.stop()));
  }

  async #add(index: number): Promise<BenchMember> {
    const address = `${this.#network}.${Math.floor(index / 256)}.${index % 256}`;
    const cluster = await ServedCluster.start({ address });
    this.#clusters.push(cluster);
    const port = /(?<=https:\/\/[\d.]+:)\d+/u;
    const roundTripMs = this.#roundTripsMs[index % this.#roundTripsMs.length] ?? 0;
    const way = await LatencyProxy.to(
      Number(port.exec(cluster.kubeconfig)?.[0]),
      roundTripMs,
      cluster.address,
    );
    this.#ways.push(way);
    return { name: `member-${index}`, kubeconfig: cluster.kubeconfig.replace(port, String(way.port)) };
  }
}
