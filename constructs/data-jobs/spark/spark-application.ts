import type { Manifest } from "../../core/manifest.ts";
import type { Context } from "../../workloads/base/recipe.ts";
import { podLabels } from "../../workloads/pod/pod-template.ts";
import { optionsOf, uriOf } from "../options.ts";
import { amountsOf, dataPodOf, sizeOf } from "../pods.ts";
import type { SparkJobProps } from "./props.ts";
import { checkedImage } from "../../workloads/pod/check-image.ts";

/**
 * Renders the SparkApplication. Everything about its pods is in pod templates: the resource's other pod fields are
 * applied by a webhook, and are lost without a trace if that does not run.
 */
export function sparkApplicationOf(
  context: Context,
  props: SparkJobProps,
): Manifest & { readonly spec: object } {
  const { draft, identity } = context;
  const { image, main, mainClass, args, metrics = false } = props;
  const executors = draft.withDefault(
    "executors",
    props.executors,
    2,
    "the job goes on while one is replaced",
  );
  const why = "a persistent failure is reported instead of retried forever";
  return {
    apiVersion: "sparkoperator.k8s.io/v1beta2",
    kind: "SparkApplication",
    metadata: { name: identity.name, labels: podLabels(identity, props) },
    spec: {
      type: languageOf(main),
      mode: "cluster",
      // Required, but the operator only checks that it is recent enough for pod templates.
      sparkVersion: "4.2.1",
      image: checkedImage(context.draft, "image", image),
      mainApplicationFile: uriOf(main),
      ...(mainClass !== undefined && { mainClass }),
      ...(args !== undefined && { arguments: args }),
      sparkConf: {
        // The default is in the home directory, which is read-only.
        "spark.jars.ivy": "/tmp/.ivy2",
        ...(metrics && { "spark.ui.prometheus.enabled": "true" }),
        ...optionsOf(props),
      },
      restartPolicy: restartPolicyOf(draft.withDefault("retries", props.retries, 3, why)),
      driver: roleOf(context, props, "driver"),
      executor: { instances: executors, ...roleOf(context, props, "executor") },
    },
  };
}

/** The type of a job, by the name of its main file. Scala stands for any JAR. */
export function languageOf(main: string): "Python" | "R" | "Scala" {
  if (main.endsWith(".py")) return "Python";
  return /\.r$/i.test(main) ? "R" : "Scala";
}

function restartPolicyOf(retries: number | "always"): object {
  const intervals = { onFailureRetryInterval: 10, onSubmissionFailureRetryInterval: 10 };
  if (retries === "always") return { type: "Always", ...intervals };
  // A failed submission has run nothing, so it is always safe to repeat.
  return { type: "OnFailure", onFailureRetries: retries, onSubmissionFailureRetries: 3, ...intervals };
}

function roleOf(context: Context, props: SparkJobProps, role: "driver" | "executor"): object {
  const isDriver = role === "driver";
  const size = sizeOf(context.draft, `${role}Size`, props[`${role}Size`], !isDriver);
  const { cores, mebibytes } = amountsOf(size);
  // Spark's own rule, solved for the pod's total: 10 % on top of the heap, or 40 % where Python or R runs next to it.
  const factor = languageOf(props.main) === "Scala" ? 0.1 : 0.4;
  const overhead = Math.max(384, Math.round((mebibytes * factor) / (1 + factor)));
  return {
    cores: Math.ceil(cores),
    coreRequest: `${Math.round(cores * 1000)}m`,
    memory: `${mebibytes - overhead}m`,
    memoryOverhead: `${overhead}m`,
    serviceAccount: context.identity.name,
    template: dataPodOf(context, props, {
      path: `sparkApplication.spec.${role}.template.spec`,
      size,
      // Spark downloads the job's files into the working directory.
      container: { name: `spark-kubernetes-${role}`, workingDir: "/tmp" },
      hasToken: isDriver || props.rights !== undefined,
      hasMetrics: isDriver,
    }),
  };
}
