import type { HostFacts } from "../../clusters/facts.ts";
import type { Runner } from "../../remote/runner.ts";
import { waitFor } from "../../remote/wait.ts";
import { command } from "../../remote/quote.ts";
import type { Operation } from "../host/operation.ts";
import { controlPlaneJoinUnit } from "../phases/join-control-plane.ts";
import { stopUnits, unitPrefix } from "../host/unit.ts";
import { components } from "../../clusters/settings/control-plane.ts";

/** What is on trial would go back to its former version, only to be changed once more. */
const trials = [
  "kubelet-settings",
  ...["etcd", ...Object.values(components)].map((name) => `static-pod-${name}`),
];

/** A package manager or a join to etcd that is stopped halfway has to be mended afterwards: it may finish instead. */
const finishing = new Set(
  ["packages", controlPlaneJoinUnit, ...trials].map((name) => `${unitPrefix}${name}.service`),
);

/**
 * Ends what a killed run left running on the host; the lock is ours, so nobody is served by it.
 *
 * @returns whether there was something, so that the host must be read again
 */
export async function settleUnits(
  runner: Runner,
  { running }: HostFacts,
  { signal, log }: Pick<Operation, "signal" | "log">,
): Promise<boolean> {
  if (running.length === 0) return false;
  log(runner.host, `an earlier run left ${running.join(", ")} behind`);
  await stopUnits(
    { runner },
    running.filter((unit) => !finishing.has(unit)),
  );
  const waited = running.filter((unit) => finishing.has(unit));
  if (waited.length > 0) {
    await waitFor({
      what: `${waited.join(", ")} of an earlier run to end on "${runner.host}"`,
      deadlineMs: 300_000,
      signal,
      probe: async () => {
        const { exitCode } = await runner.run(command`systemctl is-active --quiet ${waited}`, {
          signal,
          okCodes: [0, 1, 3, 4],
        });
        return exitCode === 0 ? undefined : true;
      },
    });
  }
  return true;
}
