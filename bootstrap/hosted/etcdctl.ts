import { randomBytes } from "node:crypto";
import { KeelsonError } from "../../internal/errors.ts";
import { Pod, StatefulSet } from "../../internal/kube/model/kinds.ts";
import { getIn, type HostedNamespace, type HostedRequest, hostApi } from "./context.ts";
import { etcdctlVariables } from "./etcd.ts";
import { containerOf, filesMount, metadataOf, podTemplate, resourcesOf } from "./pod.ts";
import { diagnose } from "./roll-out.ts";

const name = "etcdctl";

/**
 * Runs etcdctl in a pod of its own, which works on any host cluster. The output passes through the pod's log, so it must hold
 * no stored value.
 *
 * @param endpoints - The members' URLs.
 * @param harmless - Matches etcdctl's output for a failure that counts as success.
 * @throws KeelsonError KEELSON_COMMAND_FAILED with the last line of the output
 */
export async function etcdctl(
  place: HostedNamespace,
  request: HostedRequest,
  endpoints: readonly string[],
  words: readonly string[],
  harmless?: RegExp,
): Promise<string> {
  const { namespace, operation } = place;
  const api = hostApi(place);
  const member = (await getIn(place, StatefulSet, "etcd"))?.spec.template.spec;
  const cannot = `Cannot run \`etcdctl ${words.join(" ")}\` for cluster "${place.name}"`;
  if (api === undefined || member === undefined)
    throw new KeelsonError("KEELSON_COMMAND_FAILED", `${cannot}: etcd does not run`);
  const flags = [`--endpoints=${endpoints.join()}`, "--dial-timeout=20s", "--command-timeout=300s"];
  const container = {
    ...containerOf(name, member.containers?.[0]?.image ?? "", ["/usr/local/bin/etcdctl", ...flags, ...words]),
    env: etcdctlVariables,
    resources: resourcesOf({ cpu: "10m", memory: "32Mi" }),
    volumeMounts: [filesMount()],
  };
  const own = { restartPolicy: "Never", terminationGracePeriodSeconds: 1, containers: [container] };
  const { spec } = podTemplate(name, request, { ...own, volumes: member.volumes });
  const ref = { namespace, name: `${name}-${randomBytes(4).toString("hex")}` };
  await api.createOwn(Pod, { metadata: metadataOf(name, namespace, ref.name), spec });
  const phase = await api.waitFor(Pod, ref, {
    what: `pod ${namespace}/${ref.name} to run \`etcdctl ${words.join(" ")}\``,
    deadlineMs: 420_000,
    longestPauseMs: 250,
    until: (pod) => ["Succeeded", "Failed"].find((each) => each === pod?.status?.phase),
    diagnose: () => diagnose(place, name),
    onWaiting: (why) => {
      operation.log(place.name, why);
    },
  });
  const output = await api.logs(ref, name, 50);
  await api.delete(Pod, ref);
  if (phase === "Succeeded" || harmless?.test(output) === true) return output;
  throw new KeelsonError("KEELSON_COMMAND_FAILED", `${cannot}: ${output.trim().split("\n").at(-1) ?? ""}`);
}
