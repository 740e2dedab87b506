import { readFileSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { pickDefined } from "../../internal/validation/pick-defined.ts";
import type { Identity } from "../../clusters/identity.ts";
import { type ClusterHostsArgs, ClusterIdentity, type ControlPlaneArgs } from "../sdk/resources.ts";
import { recoveredCluster } from "./restore.ts";

/** The environment variable in which `keelson adopt` passes an `AdoptionRequest` to the program, as JSON. */
export const adoptVariable = "KEELSON_ADOPT";

/** Names the running cluster that the stack adopts in this run. */
export interface AdoptionRequest {
  /** The cluster's name in the program. */
  readonly cluster: string;
  /** A file with the cluster's identity. Only its owner can read it, and it is deleted when the run ends. */
  readonly file: string;
}

/**
 * The secret identity of the cluster that this run adopts. It comes from the environment, so the next run does not see
 * it.
 */
function adoptedIdentity(
  cluster: string,
  text = process.env[adoptVariable] ?? "",
): pulumi.Output<Identity> | undefined {
  if (text === "") return undefined;
  const request = JSON.parse(text) as AdoptionRequest;
  if (request.cluster !== cluster) return undefined;
  return pulumi.secret(JSON.parse(readFileSync(request.file, "utf8")) as Identity);
}

/** Declares the cluster's CAs and keys: new ones, or those that this run adopts or recovers. */
export function declareIdentity(
  parent: pulumi.ComponentResource,
  target: Pick<ClusterHostsArgs, "cluster" | "hosts">,
  {
    keyGeneration,
    secretGeneration,
    restore,
  }: Pick<ControlPlaneArgs, "keyGeneration" | "secretGeneration" | "restore">,
): ClusterIdentity {
  const { name, controlPlane } = target.cluster;
  const adopted = adoptedIdentity(name);
  const recover = restore?.recoversIdentity === true && {
    ...target,
    ...pickDefined(restore, ["snapshot", "recoveryKey"]),
  };
  const besideRecovery = recover ? undefined : recoveredCluster();
  const args = {
    name,
    ...(keyGeneration !== undefined && { generation: keyGeneration }),
    ...(secretGeneration !== undefined && { secretGeneration }),
    ...(controlPlane?.backup !== undefined && { recoverable: true }),
    ...(adopted && { adopted }),
    ...(recover && { recover }),
    ...(besideRecovery !== undefined && { besideRecovery }),
  };
  return new ClusterIdentity(name, args, { parent });
}
