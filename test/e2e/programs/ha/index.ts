import { readFileSync } from "node:fs";
import { Route, WebService } from "../../../../constructs/index.ts";
import { BareMetalCluster, type BareMetalClusterArgs, Workload } from "../../../../stacks/index.ts";

/** What the test writes into the file that TEST_SETTINGS names. */
export interface Settings extends BareMetalClusterArgs {
  /** The release that the app reports. Without it, no app is deployed. */
  readonly release?: string;
  /** Gives the app a persistent volume. */
  readonly hasVolume?: boolean;
  /** Routes `demo.test` to the app, and `notes.test` to a second one with a persistent volume. Needs both add-ons. */
  readonly hasRoutes?: boolean;
}

const {
  release,
  hasVolume = false,
  hasRoutes = false,
  ...args
} = JSON.parse(readFileSync(process.env["TEST_SETTINGS"] ?? "", "utf8")) as Settings;
const cluster = new BareMetalCluster("ha", { ...args, extraImages: ["demo", ...(args.extraImages ?? [])] });

if (release !== undefined) {
  new Workload("demo", {
    clusters: [cluster],
    app: (chart) => {
      const demo = {
        image: "keelson.dev/demo:1",
        port: 8080,
        health: { ready: "/readyz", live: "/healthz" },
      } as const;
      const volumes = { data: { path: "/data", size: "1Gi" } } as const;
      const web = new WebService(chart, "demo", {
        ...demo,
        expose: { nodePort: 30080 },
        access: { to: [] },
        env: { VERSION: release },
        ...(hasVolume && { replicas: 1, volumes }),
      });
      if (!hasRoutes) return;
      new Route(chart, "front", { host: "demo.test", to: web });
      const notes = new WebService(chart, "notes", { ...demo, replicas: 1, volumes });
      new Route(chart, "notes-front", { host: "notes.test", to: notes });
    },
  });
}

export const { kubeconfig, gatewayAddress } = cluster;
