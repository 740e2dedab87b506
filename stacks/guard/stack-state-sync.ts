import { spawnSync } from "node:child_process";
import { createRequire } from "node:module";
import type { Client } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";
import { KeelsonError } from "../../errors.ts";
import { parseUrn, type StoredResource } from "./stack-state.ts";

/** Prints the stack's resources, with the outputs of one type only, so that no secret leaves the child process. */
const script = `
const [sdk, type, ...stackNames] = process.argv.slice(1);
const { runtime } = require(sdk);
const read = ([stackName, ...others]) =>
  runtime.invoke("pulumi:pulumi:readStackResourceOutputs", { stackName })
    .catch((error) => (others.length > 0 ? read(others) : Promise.reject(error)));
read(stackNames).then(
  (found) => {
    const all = Object.entries(found?.outputs ?? {}).map(([urn, each]) => [urn, each.type === type ? each.outputs : {}]);
    process.stdout.write(JSON.stringify(all), () => process.exit(0));
  },
  (error) => process.stderr.write(error.message, () => process.exit(1)),
);`;

const timeoutMs = 120_000;

/**
 * Like `readStackState`, for a constructor that must know the state before it declares its children. Pulumi's SDK has no
 * synchronous call, so a child process asks the engine. Only resources of `type` have their outputs. Under mocks, the
 * state is empty.
 *
 * @throws KeelsonError KEELSON_COMMAND_FAILED
 */
export function readStackStateSync(type: string): readonly StoredResource[] {
  if (pulumi.runtime.getEngine() === undefined) return [];
  const [organization, stack] = [pulumi.getOrganization(), pulumi.getStack()];
  // A self-managed backend in the layout from before project-scoped stacks knows a stack by its bare name only.
  const names = [
    `${organization}/${pulumi.getProject()}/${stack}`,
    ...(organization === "organization" ? [stack] : []),
  ];
  const sdk = createRequire(import.meta.url).resolve("@pulumi/pulumi");
  // An inline program of the Automation API does not have the address in its environment.
  const monitor = (pulumi.runtime.getMonitor() as unknown as Client).getChannel().getTarget();
  const { status, stdout, stderr, error } = spawnSync(
    process.execPath,
    ["--input-type=commonjs", "--eval", script, sdk, type, ...names],
    {
      env: { ...process.env, PULUMI_NODEJS_MONITOR: monitor },
      encoding: "utf8",
      timeout: timeoutMs,
      maxBuffer: Infinity,
    },
  );
  if (status !== 0) {
    throw new KeelsonError(
      "KEELSON_COMMAND_FAILED",
      `Cannot read the state of stack "${stack}": ${error?.message ?? stderr.trim()}`,
      { fix: "Check that `pulumi stack export` works, then run the same command again" },
    );
  }
  const found = JSON.parse(stdout) as [string, StoredResource["outputs"] | undefined][];
  return found.map(([urn, outputs]) => ({ ...parseUrn(urn), outputs: outputs ?? {} }));
}
