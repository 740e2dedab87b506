/**
 * Renders a chart against a stand-in for a cluster, so that `lookup` works. Helm never gets a cluster's credentials, and
 * all renders of a chart see the same answers.
 *
 * Helm reads `.Capabilities` from aggregated discovery, which describes the profile here. Only `lookup` uses the older
 * discovery of one API, so its requests can be told from the others.
 */
import { join } from "node:path";
import { KeelsonError } from "../../../internal/errors.ts";
import { catalogueOf } from "../../core/catalogue/catalogue.ts";
import type { ApiAnswer } from "./engine.ts";
import type { Render } from "./renders.ts";
import type { HelmCommand } from "./run-helm.ts";

/** What the stand-in tells helm. */
export interface StandIn {
  readonly kubernetes: string;
  readonly apiVersions: readonly string[];
  /** The answers to `lookup`, by path. */
  readonly answers: ReadonlyMap<string, ApiAnswer>;
}

/** Directs a command at the stand-in. `folder` is its temporary folder. */
export function against(standIn: StandIn, command: HelmCommand, folder: string): HelmCommand {
  const { kubernetes, apiVersions, answers } = standIn;
  const [major, minor] = kubernetes.split(".");
  const version = { status: 200, body: { major, minor, gitVersion: `v${kubernetes}.0` } };
  const kubeconfig = join(folder, "kubeconfig");
  // The user's own settings could name a real cluster or database.
  const flags = [`--kubeconfig=${kubeconfig}`, "--kube-context=stand-in"];
  return {
    ...command,
    args: [...command.args, "--dry-run=server", "--disable-openapi-validation", ...flags],
    env: { HELM_DRIVER: "secret", KUBECACHEDIR: folder },
    served: {
      kubeconfig,
      answers: new Map([...answers, ["/version", version]]),
      discovery: aggregatedDiscovery(apiVersions),
    },
  };
}

/** Whether a request comes from `lookup`, rather than from helm itself. */
export function isLookup(path: string): boolean {
  return path !== "/version" && !path.includes(`/${unread}`);
}

/** The kinds that helm has rendered but could not find in discovery, as entries of `apiVersions`. */
export function unmappedKinds({ output }: Render): readonly string[] {
  const matches = KeelsonError.is(output)
    ? output.message.matchAll(/no matches for kind "(\w+)" in version "([-./\w]+)"/gu)
    : [];
  return [...matches].map(([, kind = "", apiVersion = ""]) => `${apiVersion}/${kind}`);
}

/**
 * The discovery of each API, as `lookup` requests it. Outside the core API, a resource is named like its kind, so that
 * paths show the kind.
 */
export function discoveryOf({
  kubernetes,
  apiVersions,
}: Omit<StandIn, "answers">): ReadonlyMap<string, ApiAnswer> {
  return new Map(
    [...kindsByApi(apiVersions)].map(([groupVersion, kinds]) => {
      const resources =
        groupVersion === "v1"
          ? coreResources(kubernetes)
          : kinds.map((kind) => ({ name: kind, kind, namespaced: true }));
      const path = `/${groupVersion.includes("/") ? "apis" : "api"}/${groupVersion}`;
      return [path, { status: 200, body: { kind: "APIResourceList", groupVersion, resources } }];
    }),
  );
}

/** The resources of the core API, which are the same in every cluster. */
export function coreResources(
  kubernetes: string,
): readonly { name: string; kind: string; namespaced: boolean }[] {
  const catalogue = catalogueOf(kubernetes);
  const declarable = catalogue.kinds
    .flatMap((line) => (line.startsWith("v1 ") ? (catalogue.find("v1", line.slice(3)) ?? []) : []))
    .map(({ kind, namespaced }) => ({ name: kind.toLowerCase().replace(/s?$/u, "s"), kind, namespaced }));
  return [...declarable, { name: "componentstatuses", kind: "ComponentStatus", namespaced: false }];
}

/** The prefix of the resources in which helm checks that the rendered objects are new. They are never found. */
const unread = "keelson-unread-";

function kindsByApi(apiVersions: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const byApi = Map.groupBy(new Set(apiVersions), (each) => each.replace(/\/[A-Z]\w*$/u, ""));
  return new Map(
    [...byApi].map(([api, all]) => [api, all.flatMap((each) => each.slice(api.length + 1) || [])]),
  );
}

function aggregatedDiscovery(apiVersions: readonly string[]): ReadonlyMap<string, object> {
  const versions = [...kindsByApi(apiVersions)].map(([api, kinds]) => {
    const [group, version] = [api.slice(0, Math.max(0, api.indexOf("/"))), api.slice(api.indexOf("/") + 1)];
    const resources = kinds.map((kind) => ({
      resource: unread + kind.toLowerCase(),
      responseKind: { group, version, kind },
      scope: "Namespaced",
      verbs: ["get"],
    }));
    return { group, served: { version, resources } };
  });
  const items = [...Map.groupBy(versions, ({ group }) => group)].map(([name, all]) => ({
    metadata: { name },
    versions: all.map(({ served }) => served),
  }));
  const list = (isCore: boolean): object => ({
    apiVersion: "apidiscovery.k8s.io/v2",
    kind: "APIGroupDiscoveryList",
    items: items.filter(({ metadata }) => (metadata.name === "") === isCore),
  });
  return new Map([
    ["/api", list(true)],
    ["/apis", list(false)],
  ]);
}
