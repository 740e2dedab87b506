import { maintenanceAnnotation } from "../../bootstrap/api/node-settings.ts";
import { listNodes } from "../../bootstrap/drain/nodes.ts";
import type { Operation, ReachableHost } from "../../bootstrap/index.ts";
import { readBootState } from "../../bootstrap/maintenance/boot-state.ts";
import { recordOf } from "../../bootstrap/maintenance/node-record.ts";
import type { Problem } from "../../internal/errors.ts";
import type { KubeClient } from "../../internal/kube/client.ts";
import { checkEachHost } from "./each-host.ts";

/** Reports the hosts that need a reboot to run what they have installed. */
export function checkReboots(
  operation: Pick<Operation, "pool" | "signal">,
  cluster: string,
  hosts: readonly ReachableHost[],
): Promise<readonly Problem[]> {
  return checkEachHost(operation, "check for pending reboots", hosts, async (name, runner) => {
    const { rebootReasons } = await readBootState(runner, operation.signal);
    const message = `a reboot is pending: ${rebootReasons.join("; ")}`;
    const fix = `Run \`keelson reboot ${cluster} --host ${name}\`, or \`keelson patch ${cluster}\` for all hosts`;
    return rebootReasons.length === 0 ? [] : [{ code: "KEELSON_REBOOT_PENDING", where: name, message, fix }];
  });
}

/** Reports the nodes that `keelson patch` or `keelson reboot` has not finished. */
export async function checkMaintenance(
  client: KubeClient,
  cluster: string,
  signal: AbortSignal,
): Promise<readonly Problem[]> {
  return [...(await listNodes(client, signal))].flatMap(([where, node]): readonly Problem[] => {
    const command = recordOf(where, node)?.command;
    if (command === undefined) return [];
    const message = `\`keelson ${command}\` is working on this node, or has stopped at it`;
    const fix = `If it has stopped, run it again for cluster "${cluster}". To give up, run \`kubectl annotate node ${where} ${maintenanceAnnotation}-\` and \`pulumi up --refresh\``;
    return [{ code: "KEELSON_NODE_NOT_READY", where, message, fix }];
  });
}
