// What a drain or a node's removal tells of the etcd of a hosted cluster.
import { etcdMembersAnnotation } from "../names/platform-constants.ts";
import type { KubeObject } from "./model/object.ts";

/** The number of members of the hosted etcd that a pod or a claim belongs to; undefined for any other. Pure. */
export function etcdMembersOf({ metadata }: KubeObject): number | undefined {
  const members = metadata.annotations?.[etcdMembersAnnotation];
  return members === undefined ? undefined : Number(members);
}

/** How to move a member off a node that has its volume. Pure. */
export function moveMemberAdvice(members: number, node: string, claim: string): string {
  const release = `\`kubectl cordon ${node}\` and \`kubectl delete pvc --wait=false -n ${claim.replace("/", " ")}\``;
  return members > 1
    ? `It belongs to a hosted cluster's etcd. Keep the host in the program, run ${release}, and let \`pulumi up\` replace the member`
    : `It is the only copy of a hosted cluster's etcd. Keep the host in the program, take a snapshot of that cluster, run ${release}, and restore the snapshot`;
}
