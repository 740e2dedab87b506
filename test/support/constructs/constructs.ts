import assert from "node:assert/strict";
import { App, Chart, type ChartProps } from "cdk8s";
import type { Construct } from "constructs";
import {
  type Application,
  type Finding,
  findingsOf,
  WebService,
  type WebServiceProps,
} from "../../../constructs/index.ts";
import type {
  CronJob,
  DaemonSet,
  Deployment,
  HorizontalPodAutoscaler,
  Job,
  NetworkPolicy,
  PodDisruptionBudget,
  Service,
  StatefulSet,
} from "../../../constructs/kubernetes/types.ts";

/** WebService properties that produce no findings. */
export const validWebProps = {
  image: "ghcr.io/acme/web:1.4.2",
  port: 8080,
  health: { ready: "/readyz" },
  access: { from: ["namespace"] },
} as const satisfies WebServiceProps;

/** The variables that every container gets for its temporary directories. */
export const tmpEnv = [
  { name: "TMPDIR", value: "/tmp" },
  { name: "TEMP", value: "/dev/shm" },
];

/** A container's other variables. */
export function ownEnv<Variable extends { readonly name?: unknown }>(
  env: readonly Variable[] = [],
): readonly Variable[] {
  return env.filter(({ name }) => !tmpEnv.some((each) => each.name === name));
}

/** A chart "shop" in an app of its own. */
export function newChart(props: ChartProps = { namespace: "shop" }): Chart {
  return new Chart(new App(), "shop", props);
}

/** A WebService "web", in a new chart unless one is given. Accepts properties that would not compile. */
export function webService(props: object = {}, chart = newChart()): WebService {
  return new WebService(chart, "web", { ...validWebProps, ...props });
}

/** All findings of the app that holds the construct. */
export function appFindingsOf(service: Construct): readonly Finding[] {
  return findingsOf(service.node.root);
}

/** The app that holds a construct. */
export function appOf(construct: Construct): App {
  return App.of(construct);
}

interface Kinds {
  readonly CronJob: CronJob;
  readonly DaemonSet: DaemonSet;
  readonly Deployment: Deployment;
  readonly HorizontalPodAutoscaler: HorizontalPodAutoscaler;
  readonly Job: Job;
  readonly NetworkPolicy: NetworkPolicy;
  readonly PodDisruptionBudget: PodDisruptionBudget;
  readonly Service: Service;
  readonly StatefulSet: StatefulSet;
}

/** The kinds of the objects of the app that holds the construct. */
export function appKindsOf(service: Construct): readonly string[] {
  return objectsAround(service).map(({ kind }) => kind);
}

/** The service's only object of a kind, as cdk8s renders it. */
export function objectOf<K extends keyof Kinds>(service: Application, kind: K): Kinds[K] {
  const found = objectsAround(service).filter(
    (each) => each.kind === kind && each.metadata.name === service.name,
  );
  assert.equal(found.length, 1, `there must be one ${kind}`);
  return found[0] as unknown as Kinds[K];
}

interface Rendered {
  readonly kind: string;
  readonly metadata: { readonly name: string };
}

function objectsAround(service: Construct): readonly Rendered[] {
  return appOf(service).charts.flatMap((chart) => chart.toJson() as Rendered[]);
}
