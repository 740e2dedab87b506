// An app of the common kinds, and random edits of it.
import { createHash } from "node:crypto";
import fc from "fast-check";
import type { KubeObject } from "../../../internal/kube/model/object.ts";

const word = fc.constantFrom("alpha", "bravo", "charlie", "delta", "echo");
const words = fc.uniqueArray(word, { maxLength: 4 });
const pairs = fc.uniqueArray(fc.tuple(word, word), { selector: ([key]) => key, maxLength: 4 });

const values = {
  image: word,
  databaseImage: word,
  replicas: fc.integer({ min: 1, max: 5 }),
  env: pairs,
  args: words,
  sidecars: words,
  tolerations: words,
  labels: pairs,
  podAnnotations: pairs,
  memory: fc.constantFrom(undefined, "64Mi", "0.5Gi", "1Gi"),
  probePath: fc.option(word, { nil: undefined }),
  settings: pairs,
  file: fc.array(word, { maxLength: 12 }),
  passwords: pairs,
  serviceType: fc.constantFrom("ClusterIP", "NodePort", "LoadBalancer"),
  ports: fc.uniqueArray(fc.constantFrom(80, 443, 9090), { minLength: 1 }),
  hosts: words,
  clients: words,
  workers: fc.uniqueArray(word, { maxLength: 2 }),
  schedule: fc.constantFrom(undefined, "0 3 * * *", "@hourly"),
};

type Settings = {
  readonly [Name in keyof typeof values]: (typeof values)[Name] extends fc.Arbitrary<infer Value>
    ? Value
    : never;
};

export const [initialSettings] = fc.sample(fc.record(values), 1) as [Settings];

/** New values for one to three settings. */
export const edit: fc.Arbitrary<Partial<Settings>> = fc
  .tuple(fc.record(values), fc.subarray(Object.keys(values), { minLength: 1, maxLength: 3 }))
  .map(([all, names]) => Object.fromEntries(Object.entries(all).filter(([name]) => names.includes(name))));

/** The API version, kind and plural of each kind that the app may have. */
export const collections = [
  ["v1", "ConfigMap", "configmaps"],
  ["v1", "Secret", "secrets"],
  ["v1", "Service", "services"],
  ["apps/v1", "Deployment", "deployments"],
  ["apps/v1", "StatefulSet", "statefulsets"],
  ["apps/v1", "DaemonSet", "daemonsets"],
  ["batch/v1", "CronJob", "cronjobs"],
  ["networking.k8s.io/v1", "Ingress", "ingresses"],
  ["networking.k8s.io/v1", "NetworkPolicy", "networkpolicies"],
] as const;

export function objectsOf(settings: Settings, namespace: string): readonly KubeObject[] {
  const { image, hosts, schedule } = settings;
  const object = (kind: string, name: string, rest: object): KubeObject => ({
    apiVersion: collections.find((each) => each[1] === kind)?.[0] ?? "",
    kind,
    metadata: { name, namespace, labels: Object.fromEntries(settings.labels) },
    ...rest,
  });
  const data = Object.fromEntries(settings.settings);
  const config = `settings-${createHash("sha256").update(JSON.stringify(data)).digest("hex").slice(0, 8)}`;
  const passwords = settings.passwords.map(([key, value]) => [key, btoa(`hunter ${value}`)] as const);
  const ports = settings.ports.map((port) => ({ name: `port-${port}`, port }));
  const backend = { service: { name: "web", port: { number: 80 } } };
  const rules = hosts.map((host) => ({
    host,
    http: { paths: [{ path: "/", pathType: "Prefix", backend }] },
  }));
  const from = settings.clients.map((app) => ({ podSelector: { matchLabels: { app } } }));
  const job = {
    spec: { template: { spec: { restartPolicy: "Never", containers: [{ name: "job", image }] } } },
  };
  return [
    object("ConfigMap", config, { data }),
    object("ConfigMap", "files", { data: { "app.conf": settings.file.join("\n") } }),
    object("Secret", "login", { data: Object.fromEntries(passwords) }),
    object("Service", "web", { spec: { type: settings.serviceType, selector: { app: "web" }, ports } }),
    object("Deployment", "web", {
      spec: { replicas: settings.replicas, ...workload("web", webPod(settings, config)) },
    }),
    object("StatefulSet", "db", {
      spec: {
        serviceName: "db",
        ...workload("db", { spec: { containers: [{ name: "db", image: settings.databaseImage }] } }),
      },
    }),
    ...settings.workers.map((name) =>
      object("DaemonSet", name, {
        spec: workload(name, { spec: { containers: [{ name, image, args: settings.args }] } }),
      }),
    ),
    ...(schedule === undefined
      ? []
      : [object("CronJob", "report", { spec: { schedule, jobTemplate: job } })]),
    ...(hosts.length === 0 ? [] : [object("Ingress", "web", { spec: { rules } })]),
    ...(from.length === 0
      ? []
      : [object("NetworkPolicy", "web", { spec: { podSelector: {}, ingress: [{ from }] } })]),
  ];
}

interface Template {
  readonly metadata?: object;
  readonly spec: object;
}

function workload(app: string, { metadata, spec }: Template): object {
  return {
    selector: { matchLabels: { app } },
    template: { metadata: { ...metadata, labels: { app } }, spec },
  };
}

function webPod(settings: Settings, config: string): Template {
  const { image, args, memory, probePath } = settings;
  const web = {
    name: "web",
    image,
    args,
    env: settings.env.map(([name, value]) => ({ name, value })),
    envFrom: [{ configMapRef: { name: config } }],
    ...(memory !== undefined && { resources: { limits: { memory } } }),
    ...(probePath !== undefined && { readinessProbe: { httpGet: { path: `/${probePath}`, port: 8080 } } }),
  };
  return {
    metadata: { annotations: Object.fromEntries(settings.podAnnotations) },
    spec: {
      containers: [web],
      initContainers: settings.sidecars.map((name) => ({ name, image: `${name}:1` })),
      tolerations: settings.tolerations.map((key) => ({ key, operator: "Exists" })),
    },
  };
}
