import { KubeApi } from "../../internal/kube/api.ts";
import { ConfigMap } from "../../internal/kube/model/kinds.ts";
import type { Labels } from "../../internal/kube/model/object.ts";
import type { Resources } from "../../internal/kube/model/scheduling-pod.ts";
import { applyObjects } from "../../internal/kube/apply.ts";
import type { KubeClient } from "../../internal/kube/client.ts";
import { isRecord } from "../../internal/validation/is-record.ts";
import { tryParseJson } from "../../internal/validation/try-parse-json.ts";
import type { Timing } from "./decide.ts";

/** What one run of the autoscaler leaves for the next, in a ConfigMap. Losing it only delays decisions. */
export interface Memory {
  readonly unneededSince: Timing["unneededSince"];
  /** The last node that was seen of each pool, which tells what a pool at zero would get. */
  readonly samples: Readonly<Record<string, Sample>>;
}

export interface Sample {
  /** The machine type. */
  readonly size: string;
  readonly labels: Labels;
  readonly allocatable: Resources;
}

const metadata = { name: "keelson-autoscale", namespace: "kube-system" };

export async function readMemory(client: KubeClient, signal: AbortSignal): Promise<Memory> {
  const { data = {} } = (await new KubeApi(client, signal).get(ConfigMap, metadata)) ?? {};
  return { unneededSince: parse(data["unneededSince"]), samples: parse(data["samples"]) };
}

export function writeMemory(
  client: KubeClient,
  { unneededSince, samples }: Memory,
  signal: AbortSignal,
): Promise<void> {
  const data = { unneededSince: JSON.stringify(unneededSince), samples: JSON.stringify(samples) };
  const configMap = { apiVersion: "v1", kind: "ConfigMap", metadata, data };
  return applyObjects(client, [configMap], { fieldManager: "keelson-autoscale", signal });
}

function parse<Value>(text = "{}"): Readonly<Record<string, Value>> {
  const parsed = tryParseJson(text);
  return isRecord(parsed) ? (parsed as Record<string, Value>) : {};
}
