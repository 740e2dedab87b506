import * as pulumi from "@pulumi/pulumi";
import { assertQuorumSurvives } from "../../provider/hosts/etcd-machines.ts";
import { promiseOf } from "../../pulumi-internals/promise-of.ts";
import { stateBeforeRun } from "../../sdk/stack-facts.ts";

/**
 * Fails the program, and so prevents the run's deletions, if Pulumi replaces the machines that a running control plane
 * needs. The cloud's provider does that without asking keelson, but the machines' IDs show it.
 */
export async function refuseReplacedMembers(
  cluster: string,
  machines: readonly pulumi.CustomResource[],
  otherHosts = 0,
): Promise<void> {
  const state = await stateBeforeRun();
  const hasStarted = state.some(
    ({ type, name, outputs }) =>
      type === "keelson:index:ControlPlane" && name === cluster && outputs["kubeconfig"] !== undefined,
  );
  if (!hasStarted) return;
  // Pulumi itself reports a machine that fails.
  const outcomes = await Promise.allSettled(
    machines.map(async ({ urn, id }) => ({ urn: await promiseOf(urn), id: await promiseOf(id) })),
  );
  const members = outcomes.flatMap((outcome) => {
    if (outcome.status === "rejected") return [];
    const { urn, id } = outcome.value;
    const stored = state.find((each) => each.urn === urn);
    const isReplaced = id === undefined ? pulumi.runtime.isDryRun() : id !== (stored?.outputs["id"] ?? id);
    return stored === undefined ? [] : [{ isReplaced }];
  });
  assertQuorumSurvives(
    { cluster, count: members.length + otherHosts },
    members.filter(({ isReplaced }) => isReplaced).length,
  );
}
