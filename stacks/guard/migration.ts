// `keelson migrate` runs a preview to learn which sets the program declares. An update ignores its request.
import { appendFileSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import type { AppliedSetInputs } from "../provider/apps/set-properties.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { scopeBelow } from "../pulumi-internals/urn.ts";

/** Holds a `MigrationRequest` as JSON. */
export const migrationVariable = "KEELSON_MIGRATE";

export interface MigrationRequest {
  /** The Workloads that get the project's default engine, whatever the state has. */
  readonly workloads: readonly string[];
  /** A private file that receives one `DeclaredSet` per line. */
  readonly file: string;
}

/** The inputs of a set, as far as a preview knows them, and the scope of its URN. */
export type DeclaredSet = AppliedSetInputs & { readonly scope: string };

/** Undefined unless this run is the preview of `keelson migrate`. */
export function migrationRequest(): MigrationRequest | undefined {
  const request = process.env[migrationVariable];
  return request && pulumi.runtime.isDryRun() ? (JSON.parse(request) as MigrationRequest) : undefined;
}

/** Tells `keelson migrate` about a set, if it has asked. */
export async function reportSet(workload: pulumi.Resource, inputs: object): Promise<void> {
  const request = migrationRequest();
  if (request === undefined) return;
  const known: Record<string, unknown> = { scope: scopeBelow((await promiseOf(workload.urn)) ?? "") };
  for (const [name, value] of Object.entries(inputs)) known[name] = await promiseOf(pulumi.output(value));
  appendFileSync(request.file, `${JSON.stringify(known)}\n`);
}
