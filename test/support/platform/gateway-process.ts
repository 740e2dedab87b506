import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Profile } from "../../../clusters/profile.ts";
import { render } from "../../../constructs/testing/index.ts";
import { listAt, type Part, partAt, textAt } from "../../../constructs/values/manifest-fields.ts";
import { applyObjects } from "../../../internal/kube/apply.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { parseCrds } from "../../../platform/crds.ts";
import type { GatewayOptions } from "../../../platform/gateway/options.ts";
import { crds } from "../../../platform/gateway/traefik-crds.ts";
import { planAddOns } from "../../../platform/plan.ts";
import { extraImageRecipe } from "../../../internal/toolchain/image-recipes.ts";
import { resolveArtifact } from "../../../internal/toolchain/resolve.ts";
import { settings } from "../../../internal/toolchain/settings.ts";
import { smallCluster } from "../../platform/cluster.ts";
import { kubeconfigFor } from "../kube/api-server.ts";
import type { RealApiServer } from "../kube/real-api-server.ts";

/** The gateway add-on's Traefik as a process on the loopback interface, with only the ports of `gateway.services`. */
export interface GatewayProcess {
  /** The URL that stands for a service's port. */
  readonly urlOf: (service: string) => string;
  readonly log: () => string;
  readonly stop: () => Promise<void>;
}

/** Installs Traefik's CRDs, and starts it with the add-on's flags for these ports and for the CRD provider. */
export async function startGatewayProcess(
  server: RealApiServer,
  services: Readonly<Record<string, number>>,
): Promise<GatewayProcess> {
  await applyObjects(server.client, parseCrds(crds) as unknown as KubeObject[], {
    fieldManager: "keelson-test",
  });
  const [plan] = planAddOns({ gateway: { definitions: false, services } }, smallCluster);
  const deployment = render(plan!.render, { namespace: "keelson-gateway" }).get("Deployment");
  const all = listAt(deployment, "spec", "template", "spec", "containers")[0]?.["args"] as readonly string[];
  const local = new Map<number | undefined, string>();
  for (const port of Object.values(services)) local.set(port, `127.0.0.1:${await freePort()}`);
  const args = all
    .filter((arg) =>
      /^--(entrypoints\.internal-|providers\.(kubernetescrd|providersthrottle)|global\.|log\.)/.test(arg),
    )
    .map((arg) => arg.replace(/=:(\d+)$/, (_, port) => `=${String(local.get(Number(port)))}`));
  const running = await runTraefik(args, server.kubeconfigPath);
  return { ...running, urlOf: (service) => `http://${String(local.get(services[service]))}` };
}

/**
 * Applies all objects of the add-on, and starts its Traefik with all of its flags and with its ServiceAccount's token. It
 * listens on the pod's ports of one loopback address, which needs root.
 */
export async function startWholeGateway(
  server: RealApiServer,
  gateway: GatewayOptions,
  address: string,
): Promise<Omit<GatewayProcess, "urlOf"> & { readonly profile: Profile; readonly container: Part }> {
  const namespace = "keelson-gateway";
  const [plan] = planAddOns({ gateway }, { ...smallCluster, byOrigin: ({ build }) => build });
  const app = render(plan!.render, { namespace });
  const objects = [{ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } }, ...app.objects];
  await applyObjects(server.client, objects, { fieldManager: "keelson-test" });

  const pod = partAt(
    app.get(gateway.hostPorts === true ? "DaemonSet" : "Deployment"),
    "spec",
    "template",
    "spec",
  );
  const [container = {}] = listAt(pod, "containers");
  const folder = await mkdtemp(join(tmpdir(), "keelson-gateway-"));
  const [kubeconfig, defaults] = [join(folder, "kubeconfig"), join(folder, "defaults.yaml")];
  await writeFile(kubeconfig, await kubeconfigOf(server, namespace, String(pod["serviceAccountName"])));
  await writeFile(defaults, textAt(app.get("ConfigMap"), "data", "defaults.yaml"));
  const valueOf = (key: string): string =>
    String(listAt(container, "env").find(({ name }) => name === key)?.["value"]);
  const args = (container["args"] as readonly string[]).map((arg) =>
    arg
      .replace(".address=:", `.address=${address}:`)
      .replace("/etc/gateway/defaults.yaml", defaults)
      .replaceAll(/\$\((\w+)\)/g, (_, key: string) => valueOf(key)),
  );
  const { log, stop } = await runTraefik(args, kubeconfig);
  const profile = { kubernetes: "1.35", ...plan!.profile } as const;
  return { log, profile, container, stop: () => stop().then(() => rm(folder, { recursive: true })) };
}

/** A kubeconfig with the token of an existing ServiceAccount. */
export async function kubeconfigOf(
  server: RealApiServer,
  namespace: string,
  account: string,
): Promise<string> {
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`;
  const body = { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec: {} };
  const token = textAt(await server.client.request({ method: "POST", path, body }), "status", "token");
  return kubeconfigFor(server.access.url, server.access.certificate, token);
}

async function runTraefik(
  args: readonly string[],
  kubeconfig: string,
): Promise<Omit<GatewayProcess, "urlOf">> {
  const { directory } = await resolveArtifact(extraImageRecipe("traefik").artifact, settings());
  const child = spawn(join(directory, "traefik"), args, { env: { KUBECONFIG: kubeconfig } });
  const exited = once(child, "exit");
  let log = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (log += String(data)));
  return {
    log: () => log,
    stop: async () => {
      child.kill("SIGKILL");
      await exited;
    },
  };
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}
