import type { Chart } from "cdk8s";
import { Config, type Right, type WebServiceProps } from "../../constructs/index.ts";
import type { PlatformContext } from "../add-on.ts";
import { smallContainer } from "../presets.ts";
import { loaderFiles, type LoaderTask } from "./loader-script.ts";

/** The folder in which the loader keeps the content of the applications' ConfigMaps. */
export const loadedFolder = "/loaded";

/** Kubernetes cannot limit a permission to objects with a label. */
export const listConfigMaps: Right = { verbs: ["list"], resources: ["configmaps"], scope: "cluster" };

/** The arguments of the proxy through which the loader reads ConfigMaps. It listens only on the pod's loopback address. */
export function proxyArgs(port: number): readonly string[] {
  return ["proxy", `--port=${port}`, "--accept-paths=^/api/v1/configmaps$"];
}

const proxyPort = 8001;

/**
 * Adds the containers that copy labelled ConfigMaps from all namespaces into `loadedFolder`. The script needs a shell and
 * vmalert, which the kubectl image lacks, and BusyBox cannot verify the API server's certificate, so there are two. They
 * have no probes, because the pod must keep working without them.
 */
export function withLoader(
  chart: Chart,
  task: LoaderTask,
  context: PlatformContext,
  files: NonNullable<WebServiceProps["files"]>,
): Pick<WebServiceProps, "containers" | "shared" | "files"> {
  const data = loaderFiles(task, { folder: loadedFolder, api: `http://127.0.0.1:${proxyPort}` });
  return {
    containers: {
      loader: { ...smallContainer(context.image("vmalert"), "64Mi"), command: ["sh", "/etc/loader/load.sh"] },
      "api-proxy": { ...smallContainer(context.image("kubectl"), "64Mi"), args: proxyArgs(proxyPort) },
    },
    shared: [loadedFolder],
    files: { ...files, "/etc/loader": new Config(chart, `${task.kind}-loader`, { data }) },
  };
}
