// Two Jobs, in the terms of the first version of keelson.
import type { Chart } from "cdk8s";
import { Job, Worker } from "../../../../constructs/index.ts";

export const profile = { kubernetes: "1.35" };

export function addApp(chart: Chart, { replicas }: { readonly replicas: number }): void {
  const image = "ghcr.io/acme/shop:1.4.2";
  const jobs = ["kept", "expired"].map((name) => new Job(chart, name, { image }));
  new Worker(chart, "mailer", { image, replicas }).node.addDependency(...jobs);
}
