// A web service with a database, a slow migration and a client that never stops.
import { readFileSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import type { Chart } from "cdk8s";
import { Config, StatefulService, WebService, Worker } from "../../../../constructs/index.ts";
import { late, lateSecret } from "../../../../stacks/index.ts";
import { patroniImage } from "../../../tools/patroni-image.ts";

export interface ShopRelease {
  readonly version: number;
  readonly secret: string;
  readonly port: number;
  readonly scale:
    | { readonly replicas: number }
    | { readonly autoscale: { readonly min: number; readonly max: number } };
  readonly keepSeconds?: number;
}

export const profile = { kubernetes: "1.35" };

export function addApp(chart: Chart, { version, secret, port, scale, keepSeconds }: ShopRelease): void {
  const code = new Config(chart, "code", {
    data: { "shop.py": readFileSync(`${import.meta.dirname}/shop.py`, "utf8") },
  });
  const common = {
    image: patroniImage,
    size: { cpu: "10m", memory: "128Mi" },
    files: { "/app": code },
  } as const;
  const start =
    "initdb --auth=trust --no-sync -D /data/db && echo 'host all all all trust' >>/data/db/pg_hba.conf && exec postgres -D /data/db -k /tmp -h '*' -F";
  const db = new StatefulService(chart, "db", {
    ...common,
    command: ["sh", "-c", start],
    port: 5432,
    health: { ready: "tcp" },
    volumes: {},
    shared: ["/data"],
  });
  const web = new WebService(chart, "web", {
    ...common,
    ...scale,
    command: ["python3", "-u", "/app/shop.py"],
    args: ["serve"],
    port,
    health: { ready: "/healthz" },
    uses: { db },
    env: {
      VERSION: String(version),
      SIGNING_KEY: lateSecret(pulumi.secret(secret)),
      PORT: late(pulumi.output(String(port))),
    },
    migrate: { args: ["migrate"], retries: 0, ...(keepSeconds !== undefined && { keepSeconds }) },
  });
  const client = new Worker(chart, "client", {
    ...common,
    command: ["python3", "-u", "/app/shop.py", "load"],
    uses: { web },
    replicas: 1,
    allow: [{ code: "single-replica", reason: "its log is the record of all requests" }],
  });
  client.node.addDependency(web.node.findChild("deployment"));
}
