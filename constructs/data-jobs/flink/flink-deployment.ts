import type { Manifest } from "../../core/manifest.ts";
import type { Context } from "../../workloads/base/recipe.ts";
import { podLabels } from "../../workloads/pod/pod-template.ts";
import { optionsOf, uriOf } from "../options.ts";
import { amountsOf, dataPodOf, type JvmSize, sizeOf } from "../pods.ts";
import type { FlinkJobProps } from "./props.ts";
import { stateOptions } from "./state.ts";
import { checkedImage } from "../../workloads/pod/check-image.ts";
import { sharedDirectories } from "../../workloads/pod/scratch.ts";

/** The default port of Flink's Prometheus reporter. */
export const metricsPort = 9249;

/** Renders the FlinkDeployment, in the operator's native mode. */
export function flinkDeploymentOf(
  context: Context,
  props: FlinkJobProps,
): Manifest & { readonly spec: object } {
  const { draft, identity } = context;
  const { image, version, state, metrics = false } = props;
  const jobManager = sizeOf(draft, "jobManagerSize", props.jobManagerSize, false);
  const taskManager = sizeOf(draft, "taskManagerSize", props.taskManagerSize, true);
  const slots = draft.withDefault("slots", props.slots, 1, "a failing task takes no others with it");
  return {
    apiVersion: "flink.apache.org/v1beta1",
    kind: "FlinkDeployment",
    metadata: { name: identity.name, labels: podLabels(identity, props) },
    spec: {
      image: checkedImage(context.draft, "image", image),
      flinkVersion: `v${version.replace(".", "_")}`,
      serviceAccount: identity.name,
      flinkConfiguration: {
        "taskmanager.numberOfTaskSlots": String(slots),
        "kubernetes.jobmanager.cpu.limit-factor": limitFactor(jobManager),
        "kubernetes.taskmanager.cpu.limit-factor": limitFactor(taskManager),
        // Some releases create this folder at every start, and the default is on the read-only root (FLINK-35833).
        "user.artifacts.base-dir": "/tmp/artifacts",
        // Without checkpoints, Flink would fail the job for good when it loses a TaskManager.
        ...(state ? stateOptions(draft, state) : { "restart-strategy.type": "exponential-delay" }),
        ...(metrics && {
          "metrics.reporter.prom.factory.class":
            "org.apache.flink.metrics.prometheus.PrometheusReporterFactory",
          "metrics.reporter.prom.port": String(metricsPort),
        }),
        ...optionsOf(props),
      },
      jobManager: roleOf(context, props, "jobManager", jobManager),
      taskManager: roleOf(context, props, "taskManager", taskManager),
      job: jobOf(context, props),
    },
  };
}

function jobOf({ draft }: Context, props: FlinkJobProps): object {
  const { jar, mainClass, args, state, restoreFrom, suspend = false } = props;
  const upgrade = state === undefined ? "stateless" : "savepoint";
  return {
    jarURI: uriOf(jar),
    ...(mainClass !== undefined && { entryClass: mainClass }),
    ...(args !== undefined && { args }),
    parallelism: draft.withDefault("parallelism", props.parallelism, 1, "the smallest job"),
    upgradeMode: draft.withDefault("upgrade", props.upgrade, upgrade, "keeps the job's state if it has any"),
    state: suspend ? "suspended" : "running",
    ...(restoreFrom !== undefined && { initialSavepointPath: restoreFrom }),
  };
}

/** Flink always limits CPU, by default to the request. A JVM with a fraction of a core takes minutes to start. */
function limitFactor(size: JvmSize): string {
  return String(Math.ceil(2 / amountsOf(size).cores));
}

const logFolder = "/opt/flink/log";

function roleOf(context: Context, props: FlinkJobProps, role: string, size: JvmSize): object {
  const { cores, mebibytes } = amountsOf(size);
  // Flink's web interface shows the log files, which it writes next to the console.
  const hasLogs = sharedDirectories(props).some(({ path }) => path === logFolder);
  const shared = [...(props.shared ?? []), ...(hasLogs ? [] : ([logFolder] as const))];
  return {
    resource: { cpu: cores, memory: `${mebibytes}m` },
    podTemplate: dataPodOf(
      context,
      { ...props, shared },
      {
        path: `flinkDeployment.spec.${role}.podTemplate.spec`,
        size,
        container: { name: "flink-main-container" },
        // TaskManagers find the leading JobManager in a ConfigMap.
        hasToken: role === "jobManager" || props.state !== undefined || props.rights !== undefined,
        hasMetrics: true,
        unlimited: logFolder,
      },
    ),
  };
}
